// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"strconv"
)

// outstandingMax limits the unacknowledged messages of a subscription, where the server has such a limit.
const outstandingMax = 5000

// A broker is the client of one server. Its connections stay open until the process exits.
type broker interface {
	// create creates the topic and its subscriptions, or their equivalents.
	create(ctx context.Context) error
	// publish returns when the server has confirmed all bodies. The key is empty unless the load is ordered.
	// It is called concurrently.
	publish(ctx context.Context, key string, bodies [][]byte) error
	// subscribe starts to receive and acknowledge the messages of one subscription in the background.
	subscribe(ctx context.Context, index int, to subscriber) error
}

// A subscriber takes the results of a subscription. Its functions may be called concurrently.
type subscriber struct {
	// deliver is called before the acknowledgement is sent, or with -confirm-acks after it is confirmed.
	deliver func(body []byte)
	fail    func(error)
}

// background runs a function concurrently. An error ends the load.
func (s subscriber) background(f func() error) {
	go func() {
		if err := f(); err != nil {
			s.fail(err)
		}
	}()
}

var brokerKinds = map[string]struct {
	connect     func(context.Context, options) (broker, error)
	hasFeatures bool // several subscriptions, ordering keys, confirmed acknowledgements and backlogs
}{
	"sluice":   {connectPubSub, true},
	"valkey":   {connectValkey, true},
	"nats":     {connectNATS, true},
	"rabbitmq": {connectRabbitMQ, false},
}

func (o options) subscriptionName(index int) string {
	return o.name + "-" + strconv.Itoa(index)
}
