// SPDX-License-Identifier: Apache-2.0

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.api.core.ApiFuture;
import com.google.api.gax.core.NoCredentialsProvider;
import com.google.api.gax.grpc.GrpcTransportChannel;
import com.google.api.gax.rpc.AlreadyExistsException;
import com.google.api.gax.rpc.FixedTransportChannelProvider;
import com.google.api.gax.rpc.TransportChannelProvider;
import com.google.cloud.pubsub.v1.AckResponse;
import com.google.cloud.pubsub.v1.MessageReceiver;
import com.google.cloud.pubsub.v1.MessageReceiverWithAckResponse;
import com.google.cloud.pubsub.v1.Publisher;
import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.pubsub.v1.SubscriptionAdminClient;
import com.google.cloud.pubsub.v1.SubscriptionAdminSettings;
import com.google.cloud.pubsub.v1.TopicAdminClient;
import com.google.cloud.pubsub.v1.TopicAdminSettings;
import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import com.google.pubsub.v1.DeadLetterPolicy;
import com.google.pubsub.v1.PubsubMessage;
import com.google.pubsub.v1.SeekRequest;
import com.google.pubsub.v1.Subscription;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests Google's Java client for Pub/Sub. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PubsubTest {
  private static final long SOON_SECONDS = 20;
  // After a restart of the server, the backoff of the client can reach a minute.
  private static final long RECONNECT_SECONDS = 120;

  private SluiceProcess server;
  private ManagedChannel channel;
  private TransportChannelProvider transport;
  private TopicAdminClient topics;
  private SubscriptionAdminClient subscriptions;

  @BeforeAll
  void start() throws Exception {
    server = new SluiceProcess();
    channel = ManagedChannelBuilder.forTarget(server.address()).usePlaintext().build();
    transport = FixedTransportChannelProvider.create(GrpcTransportChannel.create(channel));
    topics =
        TopicAdminClient.create(
            TopicAdminSettings.newBuilder()
                .setTransportChannelProvider(transport)
                .setCredentialsProvider(NoCredentialsProvider.create())
                .build());
    subscriptions =
        SubscriptionAdminClient.create(
            SubscriptionAdminSettings.newBuilder()
                .setTransportChannelProvider(transport)
                .setCredentialsProvider(NoCredentialsProvider.create())
                .build());
  }

  @AfterAll
  void stop() throws Exception {
    topics.close();
    subscriptions.close();
    channel.shutdownNow().awaitTermination(SOON_SECONDS, TimeUnit.SECONDS);
    server.close();
  }

  private static String topic(String id) {
    return "projects/java/topics/" + id;
  }

  private static String subscription(String id) {
    return "projects/java/subscriptions/" + id;
  }

  private void makePair(String id, Subscription.Builder fields) {
    topics.createTopic(topic(id));
    subscriptions.createSubscription(
        fields.setName(subscription(id)).setTopic(topic(id)).setAckDeadlineSeconds(10).build());
  }

  private void publish(String id, int count, String key) throws Exception {
    publish(id, count, key, SOON_SECONDS);
  }

  private void publish(String id, int count, String key, long seconds) throws Exception {
    Publisher publisher =
        Publisher.newBuilder(topic(id))
            .setChannelProvider(transport)
            .setCredentialsProvider(NoCredentialsProvider.create())
            .setEnableMessageOrdering(!key.isEmpty())
            .build();
    try {
      List<ApiFuture<String>> sent = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        ByteString data = ByteString.copyFromUtf8(Integer.toString(i));
        sent.add(publisher.publish(PubsubMessage.newBuilder().setData(data).setOrderingKey(key).build()));
      }
      for (ApiFuture<String> each : sent) each.get(seconds, TimeUnit.SECONDS);
    } finally {
      publisher.shutdown();
    }
  }

  private void receive(Subscriber.Builder builder, BooleanSupplier isEnough) throws Exception {
    receive(builder, isEnough, SOON_SECONDS);
  }

  private void receive(Subscriber.Builder builder, BooleanSupplier isEnough, long seconds)
      throws Exception {
    Subscriber subscriber =
        builder.setChannelProvider(transport).setCredentialsProvider(NoCredentialsProvider.create()).build();
    subscriber.startAsync().awaitRunning(SOON_SECONDS, TimeUnit.SECONDS);
    try {
      waitUntil(isEnough, seconds);
    } finally {
      subscriber.stopAsync().awaitTerminated(SOON_SECONDS, TimeUnit.SECONDS);
    }
  }

  private static void waitUntil(BooleanSupplier condition) throws InterruptedException {
    waitUntil(condition, SOON_SECONDS);
  }

  private static void waitUntil(BooleanSupplier condition, long seconds)
      throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (!condition.getAsBoolean()) {
      assertTrue(System.nanoTime() < end, "it did not happen in time");
      Thread.sleep(5);
    }
  }

  @Test
  void messagesArriveAndANackBringsThemAgain() throws Exception {
    makePair("arrive", Subscription.newBuilder());
    publish("arrive", 200, "");
    Set<String> seen = ConcurrentHashMap.newKeySet();
    AtomicInteger again = new AtomicInteger();
    MessageReceiver receiver =
        (message, reply) -> {
          String text = message.getData().toStringUtf8();
          boolean isFirst = seen.add(text);
          if (!isFirst) again.incrementAndGet();
          if (isFirst && text.endsWith("0")) reply.nack();
          else reply.ack();
        };
    receive(
        Subscriber.newBuilder(subscription("arrive"), receiver),
        () -> seen.size() == 200 && again.get() >= 20);
  }

  @Test
  void aKeyIsDeliveredInItsOrder() throws Exception {
    makePair("order", Subscription.newBuilder().setEnableMessageOrdering(true));
    publish("order", 200, "k");
    Queue<String> got = new ConcurrentLinkedQueue<>();
    MessageReceiver receiver =
        (message, reply) -> {
          got.add(message.getData().toStringUtf8());
          reply.ack();
        };
    receive(Subscriber.newBuilder(subscription("order"), receiver), () -> got.size() >= 200);
    int number = 0;
    for (String text : got) assertEquals(Integer.toString(number++), text);
  }

  @Test
  void oneAtATimeKeepsTheOrderThroughFailures() throws Exception {
    makePair(
        "one-at-a-time",
        Subscription.newBuilder()
            .setEnableMessageOrdering(true)
            .setEnableExactlyOnceDelivery(true)
            .putLabels("sluice-ordering", "one-at-a-time"));
    List<Integer> numbers = List.of(0, 1, 2, 3, 4, 5, 6, 7, 8, 9);
    Map<Integer, Queue<Integer>> handled = new ConcurrentHashMap<>();
    for (int key = 0; key < 200; key++) {
      handled.put(key, new ConcurrentLinkedQueue<>());
      PubsubMessage.Builder message = PubsubMessage.newBuilder().setOrderingKey(Integer.toString(key));
      topics.publish(
          topic("one-at-a-time"),
          numbers.stream().map(n -> message.setData(ByteString.copyFromUtf8(n.toString())).build()).toList());
    }
    Set<String> failed = ConcurrentHashMap.newKeySet();
    Queue<ApiFuture<AckResponse>> results = new ConcurrentLinkedQueue<>();
    MessageReceiverWithAckResponse receiver =
        (message, reply) -> {
          int key = Integer.parseInt(message.getOrderingKey());
          int number = Integer.parseInt(message.getData().toStringUtf8());
          if ((key + number) % 25 == 0 && failed.add(message.getMessageId())) {
            reply.nack();
            return;
          }
          handled.get(key).add(number);
          results.add(reply.ack());
        };
    receive(
        Subscriber.newBuilder(subscription("one-at-a-time"), receiver),
        () -> results.size() >= 2000 && results.stream().allMatch(ApiFuture::isDone),
        3 * SOON_SECONDS);
    assertEquals(80, failed.size());
    for (Queue<Integer> each : handled.values()) assertEquals(numbers, List.copyOf(each));
    for (ApiFuture<AckResponse> each : results) assertEquals(AckResponse.SUCCESSFUL, each.get());
  }

  @Test
  void exactlyOnceIsConfirmed() throws Exception {
    makePair("once", Subscription.newBuilder().setEnableExactlyOnceDelivery(true));
    publish("once", 50, "");
    Queue<ApiFuture<AckResponse>> results = new ConcurrentLinkedQueue<>();
    MessageReceiverWithAckResponse receiver = (message, reply) -> results.add(reply.ack());
    receive(
        Subscriber.newBuilder(subscription("once"), receiver),
        () -> results.size() >= 50 && results.stream().allMatch(ApiFuture::isDone));
    assertEquals(50, results.size());
    for (ApiFuture<AckResponse> each : results) assertEquals(AckResponse.SUCCESSFUL, each.get());
  }

  @Test
  void aStaleIdIsToldAsFailed() throws Exception {
    makePair("stale", Subscription.newBuilder().setEnableExactlyOnceDelivery(true));
    publish("stale", 1, "");
    AtomicInteger calls = new AtomicInteger();
    Queue<ApiFuture<AckResponse>> stale = new ConcurrentLinkedQueue<>();
    SeekRequest past =
        SeekRequest.newBuilder()
            .setSubscription(subscription("stale"))
            .setTime(Timestamp.newBuilder().setSeconds(1))
            .build();
    MessageReceiverWithAckResponse receiver =
        (message, reply) -> {
          if (calls.incrementAndGet() > 1) {
            reply.ack();
            return;
          }
          subscriptions.seek(past); // makes every id that is out stale
          stale.add(reply.ack());
        };
    receive(
        Subscriber.newBuilder(subscription("stale"), receiver),
        () -> !stale.isEmpty() && stale.peek().isDone());
    assertEquals(AckResponse.INVALID, stale.peek().get());
  }

  @Test
  void fiveFailuresAreADeadLetter() throws Exception {
    makePair("dead", Subscription.newBuilder());
    makePair(
        "failing",
        Subscription.newBuilder()
            .setDeadLetterPolicy(
                DeadLetterPolicy.newBuilder().setDeadLetterTopic(topic("dead")).setMaxDeliveryAttempts(5)));
    publish("failing", 1, "");
    Queue<Integer> attempts = new ConcurrentLinkedQueue<>();
    MessageReceiver failing =
        (message, reply) -> {
          attempts.add(Subscriber.getDeliveryAttempt(message));
          reply.nack();
        };
    receive(Subscriber.newBuilder(subscription("failing"), failing), () -> attempts.size() >= 5);
    assertEquals(List.of(1, 2, 3, 4, 5), List.copyOf(attempts));
    Queue<PubsubMessage> letters = new ConcurrentLinkedQueue<>();
    MessageReceiver receiver =
        (message, reply) -> {
          letters.add(message);
          reply.ack();
        };
    receive(Subscriber.newBuilder(subscription("dead"), receiver), () -> !letters.isEmpty());
    assertEquals("5", letters.peek().getAttributesOrThrow("CloudPubSubDeadLetterSourceDeliveryCount"));
  }

  @Test
  void aSubscriberOutlivesTheServer() throws Exception {
    makePair("outlive", Subscription.newBuilder());
    Queue<String> got = new ConcurrentLinkedQueue<>();
    MessageReceiver receiver =
        (message, reply) -> {
          reply.ack();
          got.add(message.getData().toStringUtf8());
        };
    Subscriber subscriber =
        Subscriber.newBuilder(subscription("outlive"), receiver)
            .setChannelProvider(transport)
            .setCredentialsProvider(NoCredentialsProvider.create())
            .build();
    subscriber.startAsync().awaitRunning(SOON_SECONDS, TimeUnit.SECONDS);
    publish("outlive", 1, "");
    waitUntil(() -> got.size() == 1);
    server.restart();
    publish("outlive", 2, "", RECONNECT_SECONDS); // "0" may come again, "1" is new
    waitUntil(() -> got.contains("1"), RECONNECT_SECONDS);
    subscriber.stopAsync().awaitTerminated(SOON_SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void aTopicIsCreatedOnce() {
    topics.createTopic(topic("once-only"));
    assertThrows(AlreadyExistsException.class, () -> topics.createTopic(topic("once-only")));
  }
}
