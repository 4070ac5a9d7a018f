// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	inFlight  = 100
	bodyBytes = 1024
	// slowLookup is the same as in bench/slow_names.cc.
	slowLookup = 500 * time.Millisecond
)

// newClient returns a client for which every name is 127.0.0.1. It behaves as if it had a caching resolver: the
// first lookup of a name that begins with "slow" is delayed.
func newClient() *http.Client {
	var lookups sync.Map
	dial := func(_ context.Context, network, address string) (net.Conn, error) {
		host, port, _ := strings.Cut(address, ":")
		if strings.HasPrefix(host, "slow") {
			resolvedAt, _ := lookups.LoadOrStore(host, time.Now().Add(slowLookup))
			time.Sleep(time.Until(resolvedAt.(time.Time)))
		}
		return net.Dial(network, "127.0.0.1:"+port)
	}
	return &http.Client{Transport: &http.Transport{
		DialContext: dial, MaxIdleConnsPerHost: inFlight, TLSClientConfig: &tls.Config{}}}
}

func post(client *http.Client, url, token string, body []byte) {
	request := must(http.NewRequest(http.MethodPost, url, bytes.NewReader(body)))
	request.Header.Set("Content-Type", "application/json")
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response := must(client.Do(request))
	defer response.Body.Close()
	if text := must(io.ReadAll(response.Body)); response.StatusCode != http.StatusOK {
		log.Fatalf("%s: %s: %s", url, response.Status, text)
	}
}

// send posts each request to a random one of the URLs among its arguments, or creates a task that does so.
func send(arguments []string) {
	flags := flag.NewFlagSet("send", flag.ExitOnError)
	count := flags.Int64("count", 1000, "number of requests")
	queue := flags.String("queue", "", "URL of a queue in which to create tasks instead")
	token := flags.String("token", "", "bearer token for that queue")
	oidc := flags.Bool("oidc", false, "give each task an OIDC token for its own URL")
	rate := flags.Int64("rate", 0, "requests per second, each with its planned time as the query; 0: no limit")
	must(0, flags.Parse(arguments))

	client, body := newClient(), bytes.Repeat([]byte("x"), bodyBytes)
	begin := time.Now()
	sendOne := func(number int64) {
		url := fmt.Sprintf("%s/%d", flags.Arg(rand.Intn(flags.NArg())), number)
		if *rate > 0 {
			planned := begin.Add(time.Duration(number) * time.Second / time.Duration(*rate))
			time.Sleep(time.Until(planned))
			url += fmt.Sprintf("?%d", planned.UnixMilli())
		}
		if *queue == "" {
			post(client, url, "", body)
			return
		}
		request := map[string]any{"url": url, "body": body}
		if *oidc {
			request["oidcToken"] = map[string]string{"serviceAccountEmail": "bench@example.com"}
		}
		task := map[string]any{"task": map[string]any{"httpRequest": request}}
		post(client, *queue+"/tasks", *token, must(json.Marshal(task)))
	}
	var next atomic.Int64
	var callers sync.WaitGroup
	for range inFlight {
		callers.Add(1)
		go func() {
			defer callers.Done()
			for number := next.Add(1); number <= *count; number = next.Add(1) {
				sendOne(number)
			}
		}()
	}
	callers.Wait()
}
