// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"

	amqp "github.com/rabbitmq/amqp091-go"
)

const rabbitMQPrefetch = 2000 // the most that a quorum queue gives to a consumer

// rabbitMQ uses a quorum queue with persistent messages and publisher confirms.
type rabbitMQ struct {
	options
	publisher *amqp.Channel
}

func dialRabbitMQ(address string) (*amqp.Channel, error) {
	connection, err := amqp.Dial("amqp://" + address)
	if err != nil {
		return nil, err
	}
	return connection.Channel()
}

func connectRabbitMQ(_ context.Context, o options) (broker, error) {
	publisher, err := dialRabbitMQ(o.address)
	if err != nil {
		return nil, err
	}
	return &rabbitMQ{o, publisher}, publisher.Confirm(false)
}

func (r *rabbitMQ) create(context.Context) error {
	const durable = true
	_, err := r.publisher.QueueDeclare(r.name, durable, false, false, false, amqp.Table{"x-queue-type": "quorum"})
	return err
}

func (r *rabbitMQ) publish(_ context.Context, _ string, bodies [][]byte) (err error) {
	confirmations := make([]*amqp.DeferredConfirmation, len(bodies))
	for i, body := range bodies {
		message := amqp.Publishing{Body: body, DeliveryMode: amqp.Persistent}
		if confirmations[i], err = r.publisher.PublishWithDeferredConfirm("", r.name, false, false, message); err != nil {
			return err
		}
	}
	for _, confirmation := range confirmations {
		if !confirmation.Wait() {
			return errors.New("the server did not confirm a message")
		}
	}
	return nil
}

func (r *rabbitMQ) subscribe(_ context.Context, _ int, to subscriber) error {
	channel, err := dialRabbitMQ(r.address)
	if err != nil {
		return err
	}
	if err := channel.Qos(rabbitMQPrefetch, 0, false); err != nil {
		return err
	}
	deliveries, err := channel.Consume(r.name, "", false, false, false, false, nil)
	if err != nil {
		return err
	}
	to.background(func() error {
		for delivery := range deliveries {
			to.deliver(delivery.Body)
			if err := delivery.Ack(false); err != nil {
				return fmt.Errorf("acknowledge: %w", err)
			}
		}
		return errors.New("the server closed the channel")
	})
	return nil
}
