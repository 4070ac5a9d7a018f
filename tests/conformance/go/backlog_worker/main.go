// SPDX-License-Identifier: Apache-2.0

//go:build soak

// The worker of ../../backlog/backlog_test.py with either version of Google's Go client. The tag keeps the other tests
// from compiling v1.
//
//	backlog_worker v1|v2 SUBSCRIPTION SECONDS HURRY
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	v1 "cloud.google.com/go/pubsub"
	v2 "cloud.google.com/go/pubsub/v2"
)

func receive(ctx context.Context, version, subscription string, handle func(context.Context, *v2.Message)) error {
	if version == "v1" {
		client, err := v1.NewClient(ctx, "p")
		if err != nil {
			return err
		}
		return client.Subscription(subscription).Receive(ctx, handle)
	}
	client, err := v2.NewClient(ctx, "p")
	if err != nil {
		return err
	}
	return client.Subscriber(subscription).Receive(ctx, handle)
}

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: backlog_worker v1|v2 SUBSCRIPTION SECONDS HURRY")
	}
	duration, err := time.ParseDuration(os.Args[3] + "s")
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(receive(context.Background(), os.Args[1], os.Args[2], func(_ context.Context, message *v2.Message) {
		fmt.Println(string(message.Data))
		if _, err := os.Stat(os.Args[4]); err != nil {
			time.Sleep(duration)
		}
		message.Ack()
	}))
}
