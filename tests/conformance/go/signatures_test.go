// SPDX-License-Identifier: Apache-2.0

package conformance

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

// The reference verifier judges first attempts and late retries during a rotation.
func TestSignatures(t *testing.T) {
	if binary := os.Getenv("SLUICE_SHARD_BINARY"); binary != "" {
		t.Setenv(binaryNamed, binary) // the stand-in for shards has neither commands nor virtual time
	}
	sluice := func(arguments ...string) string {
		t.Helper()
		command := exec.Command(os.Getenv(binaryNamed), arguments...)
		command.Env = append(os.Environ(), "SLUICE_SERVER="+address)
		output, err := command.Output()
		must(t, err)
		return strings.TrimSpace(string(output))
	}
	folder := t.TempDir()
	oldFile, file := filepath.Join(folder, "old"), filepath.Join(folder, "secrets")
	old := sluice("secret", "create")
	must(t, os.WriteFile(oldFile, []byte("hooks * "+old), 0o600))
	must(t, os.WriteFile(file, []byte("hooks * "+sluice("secret", "create")+" "+old), 0o600))

	defer func(shared string) { address = shared }(address)
	address = "127.0.0.1:0"
	t.Setenv("SLUICE_DISPATCH_SIGNING_SECRETS", file)
	t.Setenv("SLUICE_VIRTUAL_TIME", "true")
	own := server{folder: folder}
	own.start()
	defer own.stop()

	receiver := newTarget(t, http.StatusConflict)
	sluice("queues", "create", "hooks")
	for _, body := range []string{`{"n":1}`, ""} {
		task := sluice("tasks", "create", "hooks", receiver.URL, "--body-raw", body, "--header", "Sluice-Sign: hooks/a")
		waitUntil(t, "the first failure", func() bool { return strings.Contains(sluice("explain", task), "BACKOFF") })
	}
	response, err := http.Post("http://"+address+"/admin/v1/time:advance", "application/json", strings.NewReader(`{"by": "3600s"}`))
	must(t, err)
	response.Body.Close()
	waitUntil(t, "the retries", func() bool { return len(receiver.arrived()) == 4 })

	for source, isValid := range map[[2]string]bool{{file, "hooks/a"}: true, {oldFile, "hooks/a"}: true, {file, "hooks/b"}: false} {
		verifier, err := standardwebhooks.NewWebhook(sluice("secret", "derive", source[0], source[1]))
		must(t, err)
		for _, each := range receiver.arrived() {
			if err := verifier.Verify([]byte(each.body), each.request.Header); (err == nil) != isValid {
				t.Errorf("the secret of %v with the body %q: %v", source, each.body, err)
			}
		}
	}
}
