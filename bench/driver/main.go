// SPDX-License-Identifier: Apache-2.0

// The driver puts one load on one server, for bench/run. It publishes random bodies of 1 KiB, receives and
// acknowledges them, and prints the result as one line of JSON. The flag -help lists the options.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"strconv"
	"time"
)

// The phases of a load. A backlog is filled by one run of the driver and drained by another.
const (
	phaseBoth  = "both"
	phaseFill  = "fill"
	phaseDrain = "drain"
)

type options struct {
	broker        string
	address       string
	pids          []int
	name          string
	phase         string
	messages      int
	rate          int
	callers       int
	batch         int
	subscriptions int
	keys          int
	confirmAcks   bool
	timeout       time.Duration
}

func parseOptions() (options, error) {
	var o options
	flag.StringVar(&o.broker, "broker", "", "sluice, valkey, nats or rabbitmq")
	flag.StringVar(&o.address, "address", "", "HOST:PORT of the server")
	flag.Func("pid", "a process of the server, measured with its descendants; can be repeated", func(text string) error {
		pid, err := strconv.Atoi(text)
		o.pids = append(o.pids, pid)
		return err
	})
	flag.StringVar(&o.name, "name", "bench", "name of the topic, stream or queue")
	flag.StringVar(&o.phase, "phase", phaseBoth, "fill only publishes, drain only receives, both does both at once")
	flag.IntVar(&o.messages, "messages", 1000, "number of messages")
	flag.IntVar(&o.rate, "rate", 0, "calls per second, each started without waiting for earlier ones")
	flag.IntVar(&o.callers, "callers", 0, "number of callers, each with one call in flight")
	flag.IntVar(&o.batch, "batch", 1, "messages per call")
	flag.IntVar(&o.subscriptions, "subscriptions", 1, "number of subscriptions, each of which receives every message")
	flag.IntVar(&o.keys, "keys", 0, "number of ordering keys; the order within each is verified")
	flag.BoolVar(&o.confirmAcks, "confirm-acks", false, "count a delivery when its acknowledgement is confirmed")
	flag.DurationVar(&o.timeout, "timeout", 2*time.Minute, "limit for the whole run")
	flag.Parse()
	return o, o.validate()
}

func (o options) validate() error {
	kind, isKnown := brokerKinds[o.broker]
	switch {
	case flag.NArg() > 0:
		return fmt.Errorf("unexpected argument %q", flag.Arg(0))
	case !isKnown:
		return fmt.Errorf("unknown broker %q", o.broker)
	case o.address == "" || len(o.pids) == 0:
		return errors.New("-address and -pid are required")
	case o.phase != phaseBoth && o.phase != phaseFill && o.phase != phaseDrain:
		return fmt.Errorf("unknown phase %q", o.phase)
	case min(o.messages, o.batch, o.subscriptions) < 1 || o.timeout <= 0:
		return errors.New("-messages, -batch, -subscriptions and -timeout must be positive")
	case min(o.rate, o.callers, o.keys) < 0:
		return errors.New("-rate, -callers and -keys must not be negative")
	case o.phase == phaseDrain && (o.rate > 0 || o.callers > 0 || o.batch > 1):
		return errors.New("-phase drain does not publish, so it takes no -rate, -callers or -batch")
	case o.phase != phaseDrain && (o.rate > 0) == (o.callers > 0):
		return errors.New("exactly one of -rate and -callers is required")
	case o.keys > 0 && (o.callers == 0 || o.keys < o.callers):
		return errors.New("-keys requires -callers, and at least one key for each caller")
	case !kind.hasFeatures && (o.subscriptions > 1 || o.keys > 0 || o.confirmAcks || o.phase != phaseBoth):
		return fmt.Errorf("-subscriptions, -keys, -confirm-acks and -phase are not supported for %s", o.broker)
	}
	return nil
}

// runWithTimeout returns at the first failure or at the deadline. Calls in flight end with the process.
func runWithTimeout(o options) (result, error) {
	failed := make(chan error, 1)
	fail := func(err error) {
		select {
		case failed <- err:
		default:
		}
	}
	l := newLoad(o, fail)
	finished := make(chan result, 1)
	go func() {
		// Some clients spend time on each call to watch a context that can be cancelled.
		r, err := l.run(context.Background())
		if err != nil {
			fail(err)
			return
		}
		finished <- r
	}()
	select {
	case r := <-finished:
		if len(failed) > 0 {
			return result{}, <-failed
		}
		return r, nil
	case err := <-failed:
		return result{}, err
	case <-time.After(o.timeout):
		return result{}, fmt.Errorf("timeout after %v with %s", o.timeout, l.progress())
	}
}

func main() {
	log.SetFlags(0)
	log.SetPrefix("broker-driver: ")
	o, err := parseOptions()
	if err != nil {
		log.Print(err)
		os.Exit(2)
	}
	r, err := runWithTimeout(o)
	if err == nil {
		err = json.NewEncoder(os.Stdout).Encode(r)
	}
	if err != nil {
		log.Fatalf("%s: %v", o.broker, err)
	}
}
