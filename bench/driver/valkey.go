// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"strconv"

	"github.com/redis/go-redis/v9"
)

const valkeyReadMax = 1000 // entries per XREADGROUP

// valkey uses a stream with a consumer group for each subscription.
type valkey struct {
	options
	client *redis.Client
}

func connectValkey(ctx context.Context, o options) (broker, error) {
	// A consumer occupies a connection while it waits.
	client := redis.NewClient(&redis.Options{Addr: o.address, PoolSize: 80 + 2*(o.subscriptions-1),
		ReadTimeout: o.timeout, MaxRetries: -1})
	return &valkey{o, client}, client.Ping(ctx).Err()
}

func (v *valkey) create(ctx context.Context) error {
	for index := range v.subscriptions {
		if err := v.client.XGroupCreateMkStream(ctx, v.name, v.subscriptionName(index), "$").Err(); err != nil {
			return err
		}
	}
	return nil
}

func (v *valkey) publish(ctx context.Context, key string, bodies [][]byte) error {
	pipeline := v.client.Pipeline()
	for _, body := range bodies {
		values := []any{"d", body}
		if key != "" {
			values = append(values, "k", key)
		}
		pipeline.XAdd(ctx, &redis.XAddArgs{Stream: v.name, Values: values})
	}
	_, err := pipeline.Exec(ctx)
	return err
}

func (v *valkey) subscribe(ctx context.Context, index int, to subscriber) error {
	consumers := 2 // one reads while the other waits for its XACK
	if v.keys > 0 {
		consumers = 1 // a group keeps no order between its consumers
	}
	for consumer := range consumers {
		to.background(func() error { return v.consume(ctx, v.subscriptionName(index), strconv.Itoa(consumer), to) })
	}
	return nil
}

func (v *valkey) consume(ctx context.Context, group, consumer string, to subscriber) error {
	read := &redis.XReadGroupArgs{Group: group, Consumer: consumer, Streams: []string{v.name, ">"}, Count: valkeyReadMax}
	deliver := func(entries []redis.XMessage) {
		for _, entry := range entries {
			body, _ := entry.Values["d"].(string) // a missing body is reported as one of the wrong size
			to.deliver([]byte(body))
		}
	}
	for {
		streams, err := v.client.XReadGroup(ctx, read).Result()
		if err != nil {
			return fmt.Errorf("XREADGROUP: %w", err)
		}
		for _, stream := range streams {
			if !v.confirmAcks {
				deliver(stream.Messages)
			}
			ids := make([]string, len(stream.Messages))
			for i, entry := range stream.Messages {
				ids[i] = entry.ID
			}
			if err := v.client.XAck(ctx, v.name, group, ids...).Err(); err != nil {
				return fmt.Errorf("XACK: %w", err)
			}
			if v.confirmAcks {
				deliver(stream.Messages)
			}
		}
	}
}
