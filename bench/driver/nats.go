// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const natsPullMax = 2000 // messages that a consumer requests ahead

// jetStream uses a stream in files with a durable pull consumer for each subscription. An ordering key is a subject.
type jetStream struct {
	options
	publisher jetstream.JetStream
}

func dialNATS(o options) (jetstream.JetStream, error) {
	connection, err := nats.Connect(o.address, nats.NoReconnect(), nats.Timeout(o.timeout))
	if err != nil {
		return nil, err
	}
	return jetstream.New(connection, jetstream.WithDefaultTimeout(o.timeout))
}

func connectNATS(_ context.Context, o options) (broker, error) {
	publisher, err := dialNATS(o)
	return &jetStream{o, publisher}, err
}

func (j *jetStream) create(ctx context.Context) error {
	subject := j.name
	if j.keys > 0 {
		subject += ".*"
	}
	stream, err := j.publisher.CreateStream(ctx, jetstream.StreamConfig{Name: j.name, Subjects: []string{subject}})
	if err != nil {
		return err
	}
	for index := range j.subscriptions {
		_, err := stream.CreateConsumer(ctx, jetstream.ConsumerConfig{Durable: j.subscriptionName(index),
			AckPolicy: jetstream.AckExplicitPolicy, MaxAckPending: outstandingMax})
		if err != nil {
			return err
		}
	}
	return nil
}

func (j *jetStream) publish(_ context.Context, key string, bodies [][]byte) (err error) {
	subject := j.name
	if key != "" {
		subject += "." + key
	}
	confirmations := make([]jetstream.PubAckFuture, len(bodies))
	for i, body := range bodies {
		if confirmations[i], err = j.publisher.PublishAsync(subject, body); err != nil {
			return err
		}
	}
	for _, confirmation := range confirmations {
		select {
		case <-confirmation.Ok():
		case err := <-confirmation.Err():
			return err
		}
	}
	return nil
}

func (j *jetStream) subscribe(ctx context.Context, index int, to subscriber) error {
	client, err := dialNATS(j.options)
	if err != nil {
		return err
	}
	consumer, err := client.Consumer(ctx, j.name, j.subscriptionName(index))
	if err != nil {
		return err
	}
	handle := func(message jetstream.Msg) {
		to.deliver(message.Data())
		if err := message.Ack(); err != nil {
			to.fail(fmt.Errorf("acknowledge: %w", err))
		}
	}
	if j.confirmAcks {
		handle = func(message jetstream.Msg) {
			to.background(func() error {
				if err := message.DoubleAck(ctx); err != nil {
					return fmt.Errorf("acknowledge: %w", err)
				}
				to.deliver(message.Data())
				return nil
			})
		}
	}
	_, err = consumer.Consume(handle, jetstream.PullMaxMessages(natsPullMax),
		jetstream.ConsumeErrHandler(func(_ jetstream.ConsumeContext, err error) { to.fail(err) }))
	return err
}
