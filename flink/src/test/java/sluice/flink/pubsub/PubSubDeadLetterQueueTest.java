// SPDX-License-Identifier: Apache-2.0
package sluice.flink.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Map;
import org.apache.flink.metrics.MetricGroup;
import org.apache.flink.metrics.groups.UnregisteredMetricsGroup;
import org.apache.flink.util.InstantiationUtil;
import org.junit.jupiter.api.Test;
import sluice.flink.failure.FailureHandlerContext;

class PubSubDeadLetterQueueTest {
  private static final TopicDestination TOPIC = TopicDestination.of("p", "dead");

  private static PubSubDeadLetterQueue.Builder builder() {
    return PubSubDeadLetterQueue.builder().topic(TOPIC);
  }

  private static void assertRefused(Runnable setter, String... words) {
    String message = assertThrows(RuntimeException.class, setter::run).getMessage();
    for (String word : words) {
      assertTrue(message.contains(word), message);
    }
  }

  @Test
  void settingsTravelInTheJobGraph() throws Exception {
    assertEquals(Map.of("topic", "projects/p/topics/dead", "max-in-flight-messages", "1000",
                     "flush-timeout", "60000000000", "shutdown-timeout", "30000000000"),
        builder().build().options());
    PubSubDeadLetterQueue queue = InstantiationUtil.clone(builder()
            .tlsEndpoint("h:1")
            .serviceAccountKeyFile("/key.json")
            .maxInFlightMessages(-1)
            .flushTimeout(Duration.ofDays(1000))
            .shutdownTimeout(Duration.ofNanos(1))
            .build());
    assertEquals(Map.of("topic", "projects/p/topics/dead", "max-in-flight-messages", "-1",
                     "flush-timeout", "86400000000000000", "shutdown-timeout", "1", "endpoint",
                     "h:1", "tls", "true", "service-account-key-file", "/key.json"),
        queue.options());
  }

  @Test
  void refusesInvalidSettings() {
    PubSubDeadLetterQueue.Builder builder = builder();
    assertRefused(PubSubDeadLetterQueue.builder()::build, "topic must be set");
    assertRefused(() -> builder.topic(null), "topic");
    assertRefused(() -> builder.serviceAccountKeyFile(null), "serviceAccountKeyFile");
    assertRefused(() -> builder.serviceAccountKeyFile(" \t"), "must not be blank");
    assertRefused(() -> builder.emulatorEndpoint("h"), "emulatorEndpoint", "host:port");
    assertRefused(() -> builder.maxInFlightMessages(-2), "maxInFlightMessages", "-2");
    for (Duration bad :
        new Duration[] {Duration.ZERO, Duration.ofSeconds(-1), Duration.ofDays(400_000)}) {
      assertRefused(() -> builder.flushTimeout(bad), "flushTimeout");
      assertRefused(() -> builder.shutdownTimeout(bad), "shutdownTimeout");
    }
    assertRefused(builder().emulatorEndpoint("h:1").serviceAccountKeyFile("k")::build,
        "serviceAccountKeyFile", "emulatorEndpoint");
  }

  @Test
  void onlyCloseIsAllowedBeforeOpen() {
    PubSubDeadLetterQueue queue = builder().build();
    queue.close();
    String message = assertThrows(IllegalStateException.class, queue::flush).getMessage();
    assertTrue(message.contains("not open"), message);
  }

  @Test
  void aMissingKeyFileIsSeenWhenTheQueueOpens() {
    PubSubDeadLetterQueue queue = builder().serviceAccountKeyFile("/nonexistent/mine.json").build();
    IOException refused = assertThrows(IOException.class, () -> queue.open(new Context()));
    assertFalse(refused.getMessage().contains("mine.json"), refused.getMessage());
    queue.close();
  }

  @Test
  void anInterruptEndsAWaitAndStaysSet() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      PubSubDeadLetterQueue queue =
          builder().endpoint("localhost:" + silent.getLocalPort()).build();
      queue.open(new Context());
      Thread.currentThread().interrupt();
      IOException failure = assertThrows(IOException.class, queue::flush);
      assertTrue(Thread.interrupted());
      assertTrue(failure.getMessage().contains("interrupted"), failure.getMessage());
      queue.close();
    }
  }

  @Test
  void topicsAreValues() {
    assertEquals(TOPIC, TopicDestination.of("p", "dead"));
    assertEquals(TOPIC.hashCode(), TopicDestination.of("p", "dead").hashCode());
    assertNotEquals(TOPIC, TopicDestination.of("p", "live"));
    assertEquals("p/dead", TOPIC.toString());
    for (String bad : new String[] {"a/b", "ab", "1st", "google", "dead letters"}) {
      assertRefused(() -> TopicDestination.of("p", bad), "topic must", bad);
    }
  }

  private static final class Context implements FailureHandlerContext {
    @Override
    public int getSubtaskIndex() {
      return 3;
    }

    @Override
    public MetricGroup getMetricGroup() {
      return new UnregisteredMetricsGroup();
    }
  }
}
