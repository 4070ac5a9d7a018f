// SPDX-License-Identifier: Apache-2.0

// Tests Google's Go client for Pub/Sub with PUBSUB_EMULATOR_HOST.
package conformance

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"cloud.google.com/go/pubsub/v2"
	vkit "cloud.google.com/go/pubsub/v2/apiv1"
	"cloud.google.com/go/pubsub/v2/apiv1/pubsubpb"
	"google.golang.org/api/option"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"
)

type messaging struct {
	*pubsub.Client
	t                   *testing.T
	topic, subscription string
}

// newMessaging creates a topic and a subscription for the test.
func newMessaging(t *testing.T, settings *pubsubpb.Subscription) *messaging {
	t.Setenv("PUBSUB_EMULATOR_HOST", address)
	client, err := pubsub.NewClient(t.Context(), "go")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	id := strings.ReplaceAll(t.Name(), "/", "-")
	made := &messaging{client, t, "projects/go/topics/" + id, "projects/go/subscriptions/" + id}
	made.createTopic(&pubsubpb.Topic{Name: made.topic})
	settings.Name, settings.Topic = made.subscription, made.topic
	made.createSubscription(settings)
	return made
}

func (m *messaging) createTopic(topic *pubsubpb.Topic) {
	m.t.Helper()
	if _, err := m.TopicAdminClient.CreateTopic(m.t.Context(), topic); err != nil {
		m.t.Fatal(err)
	}
}

func (m *messaging) createSubscription(subscription *pubsubpb.Subscription) {
	m.t.Helper()
	if _, err := m.SubscriptionAdminClient.CreateSubscription(m.t.Context(), subscription); err != nil {
		m.t.Fatal(err)
	}
}

func (m *messaging) publish(messages ...*pubsub.Message) {
	m.t.Helper()
	publisher := m.Publisher(m.topic)
	publisher.EnableMessageOrdering = true
	defer publisher.Stop()
	var results []*pubsub.PublishResult
	for _, message := range messages {
		results = append(results, publisher.Publish(m.t.Context(), message))
	}
	for _, result := range results {
		if _, err := result.Get(m.t.Context()); err != nil {
			m.t.Fatal(err)
		}
	}
}

// receive calls back for one message at a time until `callback` returns true.
func (m *messaging) receive(subscription string, callback func(*pubsub.Message) bool) {
	m.t.Helper()
	m.receiveWithin(soon, subscription, callback)
}

func (m *messaging) receiveWithin(timeout time.Duration, subscription string, callback func(*pubsub.Message) bool) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), timeout)
	defer cancel()
	var mutex sync.Mutex
	isEnough := false
	err := m.Subscriber(subscription).Receive(ctx, func(_ context.Context, message *pubsub.Message) {
		mutex.Lock()
		defer mutex.Unlock()
		if isEnough {
			message.Nack()
		} else if isEnough = callback(message); isEnough {
			cancel()
		}
	})
	if err != nil || !isEnough {
		m.t.Fatalf("receiving ended with %v, enough: %v", err, isEnough)
	}
}

func numbered(count int, key string) (messages []*pubsub.Message) {
	for i := range count {
		messages = append(messages, &pubsub.Message{Data: fmt.Append(nil, i), OrderingKey: key})
	}
	return messages
}

func TestPubsubMessagesArriveAndANackBringsThemAgain(t *testing.T) {
	m := newMessaging(t, &pubsubpb.Subscription{})
	m.publish(numbered(200, "")...)
	seen := map[string]int{}
	m.receive(m.subscription, func(message *pubsub.Message) bool {
		text := string(message.Data)
		if seen[text]++; seen[text] == 1 && len(seen)%10 == 0 {
			message.Nack()
			return false
		}
		message.Ack()
		again := 0
		for _, count := range seen {
			again += count - 1
		}
		return len(seen) == 200 && again == 20
	})
}

func TestPubsubAKeyIsDeliveredInItsOrder(t *testing.T) {
	m := newMessaging(t, &pubsubpb.Subscription{EnableMessageOrdering: true})
	m.publish(numbered(300, "k")...)
	var got []string
	m.receive(m.subscription, func(message *pubsub.Message) bool {
		got = append(got, string(message.Data))
		message.Ack()
		return len(got) == 300
	})
	for i, text := range got {
		if text != fmt.Sprint(i) {
			t.Fatalf("%s came as number %d", text, i)
		}
	}
}

func TestPubsubOneAtATimeKeepsTheOrderThroughFailures(t *testing.T) {
	m := newMessaging(t, &pubsubpb.Subscription{EnableMessageOrdering: true, EnableExactlyOnceDelivery: true,
		Labels: map[string]string{"sluice-ordering": "one-at-a-time"}})
	var messages []*pubsub.Message
	for key := range 200 {
		messages = append(messages, numbered(10, strconv.Itoa(key))...)
	}
	m.publish(messages...)
	var next [200]int
	var results []*pubsub.AckResult
	failed := map[string]bool{}
	m.receiveWithin(time.Minute, m.subscription, func(message *pubsub.Message) bool {
		key, _ := strconv.Atoi(message.OrderingKey)
		if string(message.Data) != strconv.Itoa(next[key]) {
			t.Errorf("key %d: %s came instead of %d", key, message.Data, next[key])
		}
		if (key+next[key])%25 == 0 && !failed[message.ID] {
			failed[message.ID] = true
			message.Nack()
			return false
		}
		next[key]++
		results = append(results, message.AckWithResult())
		return len(results) == 2000
	})
	if len(failed) != 80 {
		t.Errorf("%d messages failed", len(failed))
	}
	for _, result := range results {
		if got, err := result.Get(t.Context()); got != pubsub.AcknowledgeStatusSuccess || err != nil {
			t.Fatalf("an acknowledgement ended with %v, %v", got, err)
		}
	}
}

func TestPubsubExactlyOnceIsConfirmed(t *testing.T) {
	m := newMessaging(t, &pubsubpb.Subscription{EnableExactlyOnceDelivery: true})
	m.publish(numbered(100, "")...)
	var results []*pubsub.AckResult
	seen := map[string]bool{}
	m.receive(m.subscription, func(message *pubsub.Message) bool {
		if seen[string(message.Data)] {
			t.Errorf("%s came twice", message.Data)
		}
		seen[string(message.Data)] = true
		results = append(results, message.AckWithResult())
		return len(seen) == 100
	})
	for _, result := range results {
		if got, err := result.Get(t.Context()); got != pubsub.AcknowledgeStatusSuccess || err != nil {
			t.Errorf("an acknowledgement ended with %v, %v", got, err)
		}
	}
}

func TestPubsubAStaleIdIsToldAsFailed(t *testing.T) {
	m := newMessaging(t, &pubsubpb.Subscription{EnableExactlyOnceDelivery: true})
	m.publish(numbered(1, "")...)
	var stale *pubsub.AckResult
	calls := 0
	m.receive(m.subscription, func(message *pubsub.Message) bool {
		if calls++; calls > 1 {
			message.Ack()
			return true
		}
		// A seek invalidates all acknowledgement ids.
		_, err := m.SubscriptionAdminClient.Seek(t.Context(), &pubsubpb.SeekRequest{
			Subscription: m.subscription, Target: &pubsubpb.SeekRequest_Time{Time: &timestamppb.Timestamp{Seconds: 1}}})
		if err != nil {
			t.Error(err)
		}
		stale = message.AckWithResult()
		return false
	})
	if got, err := stale.Get(t.Context()); got != pubsub.AcknowledgeStatusInvalidAckID || err == nil {
		t.Errorf("the acknowledgement ended with %v, %v", got, err)
	}
}

func TestPubsubFiveFailuresAreADeadLetter(t *testing.T) {
	dead := "projects/go/topics/" + t.Name() + "-dead"
	kept := "projects/go/subscriptions/" + t.Name() + "-dead"
	m := newMessaging(t, &pubsubpb.Subscription{})
	m.createTopic(&pubsubpb.Topic{Name: dead})
	m.createSubscription(&pubsubpb.Subscription{Name: kept, Topic: dead})
	failing := m.subscription + "-failing"
	m.createSubscription(&pubsubpb.Subscription{Name: failing, Topic: m.topic,
		DeadLetterPolicy: &pubsubpb.DeadLetterPolicy{DeadLetterTopic: dead, MaxDeliveryAttempts: 5}})
	m.publish(&pubsub.Message{Data: []byte("m"), Attributes: map[string]string{"a": "1"}})
	var attempts []int
	m.receive(failing, func(message *pubsub.Message) bool {
		attempts = append(attempts, *message.DeliveryAttempt)
		message.Nack()
		return len(attempts) == 5
	})
	if !slices.Equal(attempts, []int{1, 2, 3, 4, 5}) {
		t.Errorf("attempts were %v", attempts)
	}
	m.receive(kept, func(message *pubsub.Message) bool {
		if message.Attributes["a"] != "1" || message.Attributes["CloudPubSubDeadLetterSourceDeliveryCount"] != "5" {
			t.Errorf("the copy has %v", message.Attributes)
		}
		message.Ack()
		return true
	})
}

func TestPubsubASchemaChecksWhatIsPublished(t *testing.T) {
	m := newMessaging(t, &pubsubpb.Subscription{})
	schemas, err := vkit.NewSchemaClient(t.Context(), option.WithEndpoint(address), option.WithoutAuthentication(),
		option.WithGRPCDialOption(grpc.WithTransportCredentials(insecure.NewCredentials())))
	if err != nil {
		t.Fatal(err)
	}
	defer schemas.Close()
	schema, err := schemas.CreateSchema(t.Context(), &pubsubpb.CreateSchemaRequest{
		Parent: "projects/go", SchemaId: t.Name(), Schema: &pubsubpb.Schema{Type: pubsubpb.Schema_PROTOCOL_BUFFER,
			Definition: `syntax = "proto3"; message M { int64 a = 1; }`}})
	if err != nil {
		t.Fatal(err)
	}
	m.topic += "-checked"
	m.createTopic(&pubsubpb.Topic{Name: m.topic, SchemaSettings: &pubsubpb.SchemaSettings{
		Schema: schema.Name, Encoding: pubsubpb.Encoding_JSON}})
	m.publish(&pubsub.Message{Data: []byte(`{"a": "1"}`)})
	publisher := m.Publisher(m.topic)
	defer publisher.Stop()
	_, err = publisher.Publish(t.Context(), &pubsub.Message{Data: []byte(`{"a": "text"}`)}).Get(t.Context())
	if status.Code(err) != codes.InvalidArgument {
		t.Errorf("a message that breaks the schema ended with %v", err)
	}
}

func TestPubsubASeekReplaysASnapshot(t *testing.T) {
	m := newMessaging(t, &pubsubpb.Subscription{})
	m.publish(numbered(10, "")...)
	snapshot, err := m.SubscriptionAdminClient.CreateSnapshot(t.Context(), &pubsubpb.CreateSnapshotRequest{
		Name: "projects/go/snapshots/" + t.Name(), Subscription: m.subscription})
	if err != nil {
		t.Fatal(err)
	}
	takeAll := func() {
		seen := map[string]bool{}
		m.receive(m.subscription, func(message *pubsub.Message) bool {
			seen[string(message.Data)] = true
			message.Ack()
			return len(seen) == 10
		})
	}
	takeAll()
	_, err = m.SubscriptionAdminClient.Seek(t.Context(), &pubsubpb.SeekRequest{
		Subscription: m.subscription, Target: &pubsubpb.SeekRequest_Snapshot{Snapshot: snapshot.Name}})
	if err != nil {
		t.Fatal(err)
	}
	takeAll()
}

func TestPubsubASubscriberOutlivesTheServer(t *testing.T) {
	m := newMessaging(t, &pubsubpb.Subscription{})
	m.publish(&pubsub.Message{Data: []byte("before")})
	isRestarted := false
	// The client's backoff before it reopens a stream reaches a minute after six failures.
	m.receiveWithin(2*time.Minute, m.subscription, func(message *pubsub.Message) bool {
		message.Ack()
		if !isRestarted {
			isRestarted = true
			if err := binary.stop(); err != nil {
				t.Errorf("the server stopped with %v", err)
			}
			binary.start()
			m.publish(&pubsub.Message{Data: []byte("after")})
		}
		return string(message.Data) == "after"
	})
}

func TestPubsubErrorsHaveTheirCodes(t *testing.T) {
	m := newMessaging(t, &pubsubpb.Subscription{})
	_, err := m.TopicAdminClient.CreateTopic(t.Context(), &pubsubpb.Topic{Name: m.topic})
	if status.Code(err) != codes.AlreadyExists {
		t.Errorf("creating twice ended with %v", err)
	}
	publisher := m.Publisher("projects/go/topics/missing")
	defer publisher.Stop()
	ctx, cancel := context.WithTimeout(t.Context(), soon)
	defer cancel()
	if _, err := publisher.Publish(ctx, &pubsub.Message{Data: []byte("m")}).Get(ctx); status.Code(err) != codes.NotFound {
		t.Errorf("publishing to no topic ended with %v", err)
	}
	begin := time.Now()
	if err := m.Subscriber("projects/go/subscriptions/missing").Receive(ctx, nil); status.Code(err) != codes.NotFound {
		t.Errorf("receiving from no subscription ended with %v after %v", err, time.Since(begin))
	}
}
