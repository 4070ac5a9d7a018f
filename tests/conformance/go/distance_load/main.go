// SPDX-License-Identifier: Apache-2.0

// Does the work of `sluice publish -` and `sluice consume` with Google's client and its default settings, for
// bench/distance.py.
//
//	distance_load PROJECT publish TOPIC          publishes each line of standard input
//	distance_load PROJECT consume SUBSCRIPTION   prints an empty line for each message, until it is killed
//
// PUBSUB_EMULATOR_HOST names the service.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"

	"cloud.google.com/go/pubsub/v2"
)

func publish(ctx context.Context, publisher *pubsub.Publisher) error {
	var results []*pubsub.PublishResult
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		results = append(results, publisher.Publish(ctx, &pubsub.Message{Data: []byte(lines.Text())}))
	}
	publisher.Flush()
	for _, result := range results {
		if _, err := result.Get(ctx); err != nil {
			return err
		}
	}
	return lines.Err()
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: distance_load PROJECT publish|consume NAME")
	}
	ctx := context.Background()
	client, err := pubsub.NewClient(ctx, os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	if os.Args[2] == "publish" {
		err = publish(ctx, client.Publisher(os.Args[3]))
	} else {
		err = client.Subscriber(os.Args[3]).Receive(ctx, func(_ context.Context, message *pubsub.Message) {
			message.Ack()
			fmt.Println()
		})
	}
	if err != nil {
		log.Fatal(err)
	}
}
