// SPDX-License-Identifier: Apache-2.0

// Measures the whole job beside River: accept a webhook durably, sign it, send it over HTTPS to one of 200 hosts on loopback,
// and record the outcome. Prints the result as JSON. bench/river.py starts the servers.
//
//	river-driver sluice|river single|batch|paced ADDRESS
//	river-driver certificate
//
// River's workers run in a child process, `river-driver workers ADDRESS`, so that their CPU time can be told from that of
// the callers and receivers.
package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	tasks "cloud.google.com/go/cloudtasks/apiv2beta3/cloudtaskspb"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

const hosts, inFlight = 200, 1000

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

type hook struct{ URL, Customer, Body string }

func (hook) Kind() string { return "hook" }

func sluice(address string) func([]hook) {
	client := tasks.NewCloudTasksClient(must(grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))))
	queue := "projects/p/locations/l/queues/q"
	must(client.CreateQueue(ctx, &tasks.CreateQueueRequest{Parent: "projects/p/locations/l", Queue: &tasks.Queue{Name: queue,
		RateLimits: &tasks.RateLimits{MaxDispatchesPerSecond: 1e6, MaxConcurrentDispatches: inFlight}}}))
	return func(hooks []hook) {
		var requests []*tasks.CreateTaskRequest
		for _, h := range hooks {
			requests = append(requests, &tasks.CreateTaskRequest{Parent: queue, Task: &tasks.Task{PayloadType: &tasks.Task_HttpRequest{
				HttpRequest: &tasks.HttpRequest{Url: h.URL, Body: []byte(h.Body),
					Headers: map[string]string{"Sluice-Key": h.Customer, "Sluice-Sign": "hooks/" + h.Customer}}}}})
		}
		if len(requests) == 1 {
			must(client.CreateTask(ctx, requests[0]))
		} else {
			must(client.BatchCreateTasks(ctx, &tasks.BatchCreateTasksRequest{Parent: queue, Requests: requests}))
		}
	}
}

var quiet = slog.New(slog.DiscardHandler)

// The fetch intervals are much shorter than River's defaults, which favours River.
const fetchCooldown, fetchPollInterval = 2 * time.Millisecond, 20 * time.Millisecond

func riverDatabase(address string) *riverpgxv5.Driver {
	return riverpgxv5.New(must(pgxpool.New(ctx, address+"&pool_max_conns=32")))
}

// runWorkers prints a line when the workers have started, and returns at the end of its input.
func runWorkers(address string) {
	web := httptest.NewTLSServer(nil).Client() // all test servers have the same certificate
	web.Transport.(*http.Transport).MaxIdleConnsPerHost = 100
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(func(_ context.Context, job *river.Job[hook]) error {
		mac := hmac.New(sha256.New, []byte(job.Args.Customer))
		fmt.Fprintf(mac, "%d.%d.%s", job.ID, time.Now().Unix(), job.Args.Body)
		request := must(http.NewRequest("POST", job.Args.URL, strings.NewReader(job.Args.Body)))
		request.Header.Set("webhook-signature", "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
		response, err := web.Do(request)
		if err != nil {
			return err
		}
		return response.Body.Close()
	}))
	client := must(river.NewClient(riverDatabase(address), &river.Config{Workers: workers, Logger: quiet, FetchCooldown: fetchCooldown,
		FetchPollInterval: fetchPollInterval, Queues: map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: inFlight}}}))
	must(0, client.Start(ctx))
	fmt.Println("started")
	must(io.Copy(io.Discard, os.Stdin))
	must(0, client.Stop(ctx))
}

// startWorkers returns a function that ends the workers, and returns the CPU time that they have used.
func startWorkers(address string) func() time.Duration {
	must(must(rivermigrate.New(riverDatabase(address), &rivermigrate.Config{Logger: quiet})).Migrate(ctx, rivermigrate.DirectionUp, nil))
	child := exec.Command(must(os.Executable()), "workers", address)
	child.Stderr = os.Stderr
	input, output := must(child.StdinPipe()), must(child.StdoutPipe())
	must(0, child.Start())
	must(bufio.NewReader(output).ReadString('\n'))
	return func() time.Duration {
		must(0, input.Close())
		must(0, child.Wait())
		return child.ProcessState.UserTime() + child.ProcessState.SystemTime()
	}
}

func riverQueue(address string) func([]hook) {
	client := must(river.NewClient(riverDatabase(address), &river.Config{Logger: quiet, FetchCooldown: fetchCooldown}))
	return func(hooks []hook) {
		if len(hooks) == 1 {
			must(client.Insert(ctx, hooks[0], nil))
			return
		}
		var jobs []river.InsertManyParams
		for _, h := range hooks {
			jobs = append(jobs, river.InsertManyParams{Args: h})
		}
		must(client.InsertManyFast(ctx, jobs))
	}
}

func main() {
	if os.Args[1] == "workers" {
		runWorkers(os.Args[2])
		return
	}
	var lock sync.Mutex
	var latencies []time.Duration
	var received, connections atomic.Int64
	var servers []*httptest.Server
	for range hosts {
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
			body, _ := io.ReadAll(request.Body)
			stamp, _, _ := bytes.Cut(body, []byte(" "))
			if request.Header.Get("webhook-signature") == "" {
				log.Fatal("a request is not signed")
			}
			lock.Lock()
			latencies = append(latencies, time.Since(time.Unix(0, must(strconv.ParseInt(string(stamp), 10, 64)))))
			lock.Unlock()
			received.Add(1)
		}))
		server.Config.ErrorLog = log.New(io.Discard, "", 0)
		server.Config.ConnContext = func(c context.Context, _ net.Conn) context.Context { connections.Add(1); return c }
		server.StartTLS()
		servers = append(servers, server)
	}
	if os.Args[1] == "certificate" {
		must(0, pem.Encode(os.Stdout, &pem.Block{Type: "CERTIFICATE", Bytes: servers[0].Certificate().Raw}))
		return
	}
	var enqueue func([]hook)
	stopWorkers := func() time.Duration { return 0 }
	if os.Args[1] == "sluice" {
		enqueue = sluice(os.Args[3])
	} else {
		stopWorkers = startWorkers(os.Args[3])
		enqueue = riverQueue(os.Args[3])
	}
	load := map[string]struct {
		callers, batch, count int64
		pause                 time.Duration
	}{"single": {64, 1, 40000, 0}, "batch": {8, 100, 100000, 0}, "paced": {1, 1, 1200, 8 * time.Millisecond}}[os.Args[2]]
	var next atomic.Int64
	var group sync.WaitGroup
	begin := time.Now()
	for range load.callers {
		group.Go(func() {
			noise := make([]byte, 752)
			for last := next.Add(load.batch); last <= load.count; last = next.Add(load.batch) {
				var hooks []hook
				for i := last - load.batch; i < last; i++ {
					rand.Read(noise)
					hooks = append(hooks, hook{servers[i%hosts].URL, fmt.Sprint("c", i%hosts),
						fmt.Sprint(time.Now().UnixNano(), " ", base64.StdEncoding.EncodeToString(noise))})
				}
				enqueue(hooks)
				time.Sleep(load.pause)
			}
		})
	}
	group.Wait()
	for received.Load() < load.count {
		if time.Since(begin) > 5*time.Minute {
			log.Fatalf("only %d of %d requests have arrived", received.Load(), load.count)
		}
		time.Sleep(2 * time.Millisecond)
	}
	rate := float64(received.Load()) / time.Since(begin).Seconds()
	workersTime := stopWorkers()
	lock.Lock()
	latencies = latencies[hosts:]
	slices.Sort(latencies)
	must(0, json.NewEncoder(os.Stdout).Encode(map[string]any{"count": received.Load(), "duplicates": received.Load() - load.count,
		"rate": rate, "p50_ms": latencies[len(latencies)/2].Seconds() * 1e3, "p99_ms": latencies[len(latencies)*99/100].Seconds() * 1e3,
		"connections": connections.Load(), "workers_cpu_s": workersTime.Seconds()}))
}
