// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"

	"cloud.google.com/go/pubsub/v2/apiv1/pubsubpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

// pubSub uses Sluice through the generated stubs, with one connection to publish and one for each StreamingPull.
type pubSub struct {
	options
	connection *grpc.ClientConn
	publisher  pubsubpb.PublisherClient
	topic      string
}

func dialSluice(address string) (*grpc.ClientConn, error) {
	return grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64<<20)))
}

func connectPubSub(_ context.Context, o options) (broker, error) {
	connection, err := dialSluice(o.address)
	if err != nil {
		return nil, err
	}
	return &pubSub{o, connection, pubsubpb.NewPublisherClient(connection), "projects/bench/topics/" + o.name}, nil
}

func (p *pubSub) subscription(index int) string {
	return "projects/bench/subscriptions/" + p.subscriptionName(index)
}

func (p *pubSub) create(ctx context.Context) error {
	if _, err := p.publisher.CreateTopic(ctx, &pubsubpb.Topic{Name: p.topic}); err != nil {
		return err
	}
	client := pubsubpb.NewSubscriberClient(p.connection)
	for index := range p.subscriptions {
		_, err := client.CreateSubscription(ctx, &pubsubpb.Subscription{Name: p.subscription(index), Topic: p.topic,
			EnableMessageOrdering: p.keys > 0, EnableExactlyOnceDelivery: p.confirmAcks})
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *pubSub) publish(ctx context.Context, key string, bodies [][]byte) error {
	request := &pubsubpb.PublishRequest{Topic: p.topic, Messages: make([]*pubsubpb.PubsubMessage, len(bodies))}
	for i, body := range bodies {
		request.Messages[i] = &pubsubpb.PubsubMessage{Data: body, OrderingKey: key}
	}
	_, err := p.publisher.Publish(ctx, request)
	return err
}

func (p *pubSub) subscribe(ctx context.Context, index int, to subscriber) error {
	connection, err := dialSluice(p.address)
	if err != nil {
		return err
	}
	client, name := pubsubpb.NewSubscriberClient(connection), p.subscription(index)
	stream, err := client.StreamingPull(ctx)
	if err != nil {
		return err
	}
	err = stream.Send(&pubsubpb.StreamingPullRequest{Subscription: name, StreamAckDeadlineSeconds: 60,
		MaxOutstandingMessages: outstandingMax})
	if err != nil {
		return err
	}
	to.background(func() error {
		for {
			response, err := stream.Recv()
			if err != nil {
				return fmt.Errorf("receive: %w", err)
			}
			messages := response.ReceivedMessages
			if len(messages) == 0 {
				continue // a request without acknowledgements would be a keepalive
			}
			if p.confirmAcks {
				to.background(func() error { return acknowledgeAndDeliver(ctx, client, name, messages, to) })
				continue
			}
			deliverAll(messages, to)
			// If the stream has failed, the next Recv returns the reason.
			_ = stream.Send(&pubsubpb.StreamingPullRequest{AckIds: ackIDs(messages)})
		}
	})
	return nil
}

// acknowledgeAndDeliver uses the unary call, as Google's clients do for exactly-once delivery.
func acknowledgeAndDeliver(ctx context.Context, client pubsubpb.SubscriberClient, subscription string,
	messages []*pubsubpb.ReceivedMessage, to subscriber) error {
	request := &pubsubpb.AcknowledgeRequest{Subscription: subscription, AckIds: ackIDs(messages)}
	if _, err := client.Acknowledge(ctx, request); err != nil {
		return fmt.Errorf("acknowledge: %w", err)
	}
	deliverAll(messages, to)
	return nil
}

func deliverAll(messages []*pubsubpb.ReceivedMessage, to subscriber) {
	for _, message := range messages {
		to.deliver(message.GetMessage().GetData())
	}
}

func ackIDs(messages []*pubsubpb.ReceivedMessage) []string {
	ids := make([]string, len(messages))
	for i, message := range messages {
		ids[i] = message.AckId
	}
	return ids
}
