// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// A tally records deliveries. A duplicate does not count in place of a missing message.
type tally struct {
	messages, keys int
	epoch          time.Time
	complete       chan struct{} // closed when each subscription has received each message

	mutex      sync.Mutex
	seen       []bool // by subscription and serial number
	lastSerial []int  // by subscription and key
	latencies  []time.Duration
	duplicates int
}

func newTally(o options, epoch time.Time) *tally {
	total := o.subscriptions * o.messages
	return &tally{messages: o.messages, keys: o.keys, epoch: epoch, complete: make(chan struct{}),
		seen: make([]bool, total), lastSerial: make([]int, o.subscriptions*o.keys),
		latencies: make([]time.Duration, 0, total)}
}

// add returns an error for a message that was not published, or that is out of order.
func (t *tally) add(subscription int, body []byte) error {
	now := time.Since(t.epoch)
	h, err := parseHeader(body)
	if err != nil {
		return err
	}
	if h.serial >= t.messages || (t.keys > 0 && h.key >= t.keys) {
		return fmt.Errorf("received message %d with key %d, which is not part of this load", h.serial, h.key)
	}
	t.mutex.Lock()
	defer t.mutex.Unlock()
	seen := &t.seen[subscription*t.messages+h.serial]
	if *seen {
		t.duplicates++
		return nil
	}
	*seen = true
	if t.keys > 0 {
		last := &t.lastSerial[subscription*t.keys+h.key]
		if h.serial < *last {
			return fmt.Errorf("key %d: received message %d after message %d", h.key, h.serial, *last)
		}
		*last = h.serial
	}
	t.latencies = append(t.latencies, now-h.created)
	if len(t.latencies) == len(t.seen) {
		close(t.complete)
	}
	return nil
}

func (t *tally) counts() (delivered, duplicates int) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return len(t.latencies), t.duplicates
}

// latency requires at least one delivery.
func (t *tally) latency(percentile int) time.Duration {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	slices.Sort(t.latencies)
	return t.latencies[len(t.latencies)*percentile/100]
}
