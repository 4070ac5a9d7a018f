// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
	"time"
)

const (
	// settleBefore separates the measurement from the work of creating resources and connections.
	settleBefore = 300 * time.Millisecond
	// settleAfter lets the server process the last acknowledgements. It counts for CPU time, but not for the rate.
	settleAfter = 200 * time.Millisecond
)

// A result has its rate and CPU times per delivery, or per message if the load only publishes.
type result struct {
	Count       int     `json:"count"`
	Duplicates  int     `json:"duplicates"`
	Rate        float64 `json:"rate"`
	ServerCPUUs float64 `json:"cpu_us"`
	DriverCPUUs float64 `json:"driver_cpu_us"`
	ResidentMB  float64 `json:"resident_mb"`
	// From the start of the publish call to the delivery; only if one run does both.
	P50Ms *float64 `json:"p50_ms,omitempty"`
	P99Ms *float64 `json:"p99_ms,omitempty"`
	// What the server has read from the disk; only for a drain.
	DiskReadMB *float64 `json:"disk_read_mb,omitempty"`
}

// A load is one run of the driver.
type load struct {
	options
	fail       func(error)
	bodies     *bodySource
	deliveries *tally
	confirmed  atomic.Int64
	published  chan struct{} // closed when all messages are confirmed
}

func newLoad(o options, fail func(error)) *load {
	bodies := newBodySource()
	return &load{options: o, fail: fail, bodies: bodies, deliveries: newTally(o, bodies.epoch),
		published: make(chan struct{})}
}

func (l *load) progress() string {
	count, _ := l.deliveries.counts()
	return fmt.Sprintf("%d of %d messages confirmed and %d of %d delivered",
		l.confirmed.Load(), l.messages, count, l.messages*l.subscriptions)
}

func (l *load) run(ctx context.Context) (result, error) {
	b, err := l.prepare(ctx)
	if err != nil {
		return result{}, err
	}
	time.Sleep(settleBefore)
	before, err := l.measureUsage()
	if err != nil {
		return result{}, err
	}
	elapsed, err := l.transfer(ctx, b)
	if err != nil {
		return result{}, err
	}
	time.Sleep(settleAfter)
	after, err := l.measureUsage()
	if err != nil {
		return result{}, err
	}
	return l.summarize(elapsed, before, after), nil
}

func (l *load) prepare(ctx context.Context) (broker, error) {
	b, err := brokerKinds[l.broker].connect(ctx, l.options)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", l.address, err)
	}
	if l.phase != phaseDrain {
		if err := b.create(ctx); err != nil {
			return nil, fmt.Errorf("create %s: %w", l.name, err)
		}
	}
	if l.phase == phaseBoth {
		return b, l.subscribeAll(ctx, b)
	}
	return b, nil
}

// transfer returns the time until the last confirmation or the last delivery, whichever is later.
func (l *load) transfer(ctx context.Context, b broker) (time.Duration, error) {
	begin := time.Now()
	if l.phase == phaseDrain {
		if err := l.subscribeAll(ctx, b); err != nil {
			return 0, err
		}
	} else {
		if l.rate > 0 {
			l.publishAtRate(ctx, b)
		} else {
			l.publishFromCallers(ctx, b)
		}
		<-l.published
	}
	if l.phase != phaseFill {
		<-l.deliveries.complete
	}
	return time.Since(begin), nil
}

func (l *load) subscribeAll(ctx context.Context, b broker) error {
	for index := range l.subscriptions {
		fail := func(err error) { l.fail(fmt.Errorf("subscription %d: %w", index, err)) }
		deliver := func(body []byte) {
			if err := l.deliveries.add(index, body); err != nil {
				fail(err)
			}
		}
		if err := b.subscribe(ctx, index, subscriber{deliver, fail}); err != nil {
			return fmt.Errorf("subscription %d: %w", index, err)
		}
	}
	return nil
}

func (l *load) publishAtRate(ctx context.Context, b broker) {
	begin, interval := time.Now(), time.Second/time.Duration(l.rate)
	for call := 0; call*l.batch < l.messages; call++ {
		time.Sleep(time.Until(begin.Add(time.Duration(call) * interval)))
		go l.publish(ctx, b, 0, l.nextBodies(call*l.batch, 0))
	}
}

// publishFromCallers gives each key to one caller, so that the serial numbers of a key are published in order.
func (l *load) publishFromCallers(ctx context.Context, b broker) {
	var taken atomic.Int64
	for caller := range l.callers {
		go func() {
			for key := caller; ; key += l.callers {
				first := int(taken.Add(int64(l.batch))) - l.batch
				if first >= l.messages {
					return
				}
				if key >= l.keys {
					key = caller
				}
				l.publish(ctx, b, key, l.nextBodies(first, key))
			}
		}()
	}
}

func (l *load) nextBodies(first, key int) [][]byte {
	bodies := make([][]byte, min(l.batch, l.messages-first))
	for i := range bodies {
		bodies[i] = l.bodies.body(first+i, key)
	}
	return bodies
}

func (l *load) publish(ctx context.Context, b broker, key int, bodies [][]byte) {
	keyText := ""
	if l.keys > 0 {
		keyText = strconv.Itoa(key)
	}
	if err := b.publish(ctx, keyText, bodies); err != nil {
		l.fail(fmt.Errorf("publish: %w", err))
	} else if l.confirmed.Add(int64(len(bodies))) == int64(l.messages) {
		close(l.published)
	}
}

// A snapshot is the usage of both sides at one time.
type snapshot struct {
	server usage
	// Reading the server's usage costs the driver CPU time, which does not belong to the load.
	driverCPUAtStart, driverCPUAtEnd time.Duration
}

func (l *load) measureUsage() (s snapshot, err error) {
	if s.driverCPUAtStart, err = cpuClock(os.Getpid()); err != nil {
		return s, err
	}
	if s.server, err = usageOf(l.pids, l.phase == phaseDrain); err != nil {
		return s, fmt.Errorf("measure the server: %w", err)
	}
	s.driverCPUAtEnd, err = cpuClock(os.Getpid())
	return s, err
}

func (l *load) summarize(elapsed time.Duration, before, after snapshot) result {
	r := result{ResidentMB: float64(after.server.residentBytes) / (1 << 20)}
	r.Count, r.Duplicates = l.deliveries.counts()
	switch l.phase {
	case phaseBoth:
		r.P50Ms = new(l.deliveries.latency(50).Seconds() * 1e3)
		r.P99Ms = new(l.deliveries.latency(99).Seconds() * 1e3)
	case phaseFill:
		r.Count = l.messages
	case phaseDrain:
		r.DiskReadMB = new(float64(after.server.diskReadBytes-before.server.diskReadBytes) / (1 << 20))
	}
	count := float64(r.Count)
	r.Rate = count / elapsed.Seconds()
	r.ServerCPUUs = (after.server.cpu - before.server.cpu).Seconds() * 1e6 / count
	r.DriverCPUUs = (after.driverCPUAtStart - before.driverCPUAtEnd).Seconds() * 1e6 / count
	return r
}
