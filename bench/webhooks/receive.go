// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto/tls"
	"encoding/json"
	"flag"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// latencies collects the milliseconds from the time in a request's query to its arrival.
type latencies struct {
	sync.Mutex
	all []int64
}

func (l *latencies) add(request *http.Request) {
	if request.URL.RawQuery == "" {
		return
	}
	l.Lock()
	defer l.Unlock()
	l.all = append(l.all, time.Now().UnixMilli()-must(strconv.ParseInt(request.URL.RawQuery, 10, 64)))
}

// p99 leaves out the given percentage of the earliest requests.
func (l *latencies) p99(skipPercent int) int64 {
	l.Lock()
	defer l.Unlock()
	if len(l.all) == 0 {
		return 0
	}
	sorted := slices.Clone(l.all[len(l.all)*skipPercent/100:])
	slices.Sort(sorted)
	return sorted[len(sorted)*99/100]
}

// receive serves HTTPS on loopback ports and prints them. It then reads a number from standard input, waits for
// that many requests, prints what it has counted, and exits.
func receive(arguments []string) {
	flags := flag.NewFlagSet("receive", flag.ExitOnError)
	hosts := flags.Int("hosts", 1, "number of servers")
	certificate := flags.String("cert", "", "PEM file of the servers' certificate")
	key := flags.String("key", "", "PEM file of its key")
	closes := flags.Bool("close", false, "close each connection after one response")
	resumes := flags.Bool("resume", true, "let clients resume TLS sessions")
	timeout := flags.Duration("timeout", 20*time.Second, "how long to wait for the requests")
	delay := flags.Duration("delay", 0, "how long each response takes")
	status := flags.Int("status", http.StatusOK, "status of each response")
	refuses := flags.Bool("refuse", false, "refuse all connections")
	must(0, flags.Parse(arguments))

	var requests, connections, resumed atomic.Int64
	var arrivals latencies
	config := &tls.Config{
		Certificates:           []tls.Certificate{must(tls.LoadX509KeyPair(*certificate, *key))},
		SessionTicketsDisabled: !*resumes,
		VerifyConnection: func(state tls.ConnectionState) error {
			connections.Add(1)
			if state.DidResume {
				resumed.Add(1)
			}
			return nil
		},
	}
	server := &http.Server{
		ErrorLog: log.New(io.Discard, "", 0),
		Handler: http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
			if _, err := io.Copy(io.Discard, request.Body); err == nil {
				arrivals.add(request)
				time.Sleep(*delay)
				response.WriteHeader(*status)
				requests.Add(1)
			}
		}),
	}
	server.SetKeepAlivesEnabled(!*closes)
	var ports []int
	for range *hosts {
		// Each copy of the configuration generates its own keys for session tickets.
		listener := must(tls.Listen("tcp", "127.0.0.1:0", config.Clone()))
		ports = append(ports, listener.Addr().(*net.TCPAddr).Port)
		if *refuses {
			must(0, listener.Close())
			continue
		}
		go func() { log.Fatal(server.Serve(listener)) }()
	}
	output := json.NewEncoder(os.Stdout)
	must(0, output.Encode(ports))

	var expected int64
	must(0, json.NewDecoder(os.Stdin).Decode(&expected))
	for begin := time.Now(); requests.Load() < expected && time.Since(begin) < *timeout; {
		time.Sleep(5 * time.Millisecond)
	}
	must(0, output.Encode(map[string]int64{
		"count": requests.Load(), "connections": connections.Load(), "resumed": resumed.Load(),
		"p99_ms": arrivals.p99(0), "warm_p99_ms": arrivals.p99(10)}))
}
