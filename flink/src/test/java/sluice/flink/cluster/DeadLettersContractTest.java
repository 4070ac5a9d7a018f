// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sluice.flink.delivery.DeadLetters;

class DeadLettersContractTest extends DeliveryContract {
  private String topic;
  private String subscription;

  @BeforeEach
  void createTopic() throws Exception {
    topic = "projects/test/topics/" + queue.getQueue();
    subscription = "v1/projects/test/subscriptions/" + queue.getQueue();
    server.call("PUT", "v1/" + topic, "{}");
    server.call("PUT", subscription, "{\"topic\":\"" + topic + "\"}");
    set("topic", topic);
  }

  private DeadLetters open() throws IOException, InterruptedException {
    return delivery().openDeadLetters(options, metrics::putAll);
  }

  private static void offer(DeadLetters letters, String error)
      throws IOException, InterruptedException {
    letters.offer("cloudtasks", "the queue", error, ByteString.copyFromUtf8("abc"));
  }

  private void publish(String error) throws IOException, InterruptedException {
    try (DeadLetters letters = open()) {
      offer(letters, error);
      letters.flush();
    }
  }

  private static String field(String json, String name) {
    Matcher value = Pattern.compile("\"" + name + "\": ?\"([^\"]*)\"").matcher(json);
    assertTrue(value.find(), json);
    return value.group(1);
  }

  @Test
  void aDeadLetterIsAMessageWithItsOrigin() throws Exception {
    set("subtask", 3);
    publish("é".repeat(600));
    String pulled = server.call("POST", subscription + ":pull", "{\"maxMessages\":10}");
    assertEquals("YWJj", field(pulled, "data"));
    assertEquals("cloudtasks", field(pulled, "dlq-connector"));
    assertEquals("the queue", field(pulled, "dlq-destination"));
    assertEquals("é".repeat(510) + "...", field(pulled, "dlq-error"));
    assertEquals("3", field(pulled, "dlq-subtask"));
    assertTrue(field(pulled, "dlq-timestamp").matches("[\\d-]{10}T[\\d:.]+\\+00:00"), pulled);
    assertEquals(Set.of("deadLettersPublished", "inFlightDeadLetters", "deadLetterFlushMillis",
                     "longestDeadLetterFlushMillis", "deadLetterPublisherShutdownsAbandoned"),
        metrics.keySet());
    assertEquals(1L, metrics.get("deadLettersPublished"));
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "2, 1", "-1, 3"})
  void anOfferWaitsAtTheLimit(int limit, long inFlight) throws Exception {
    set("max-in-flight-messages", limit);
    try (DeadLetters letters = open()) {
      for (int i = 0; i < 3; i++) {
        offer(letters, "");
      }
      assertEquals(inFlight, metrics.get("inFlightDeadLetters"));
      assertTrue(metrics.get("deadLettersPublished") >= 3 - inFlight);
    }
  }

  @Test
  void onlyTransientFailuresAreRetried() throws Exception {
    server.addFault("Publish", topic, failure("ABORTED", 1));
    publish("");
    assertEquals(1L, metrics.get("deadLettersPublished"));
    server.addFault("Publish", topic, failure("PERMISSION_DENIED", 1));
    assertFails(
        () -> publish(""), "Publishing a dead letter to " + topic + " failed: PERMISSION_DENIED");
  }

  @Test
  void aFlushHasATimeout() throws Exception {
    set("flush-timeout", Duration.ofMillis(50));
    server.addFault("Publish", topic, lostResponse());
    assertFails(() -> publish(""), "1 of 1 publishes unresolved after the flush", " of 50");
    assertTrue(metrics.get("longestDeadLetterFlushMillis") >= 50);
  }

  @Test
  void closingHasATimeout() throws Exception {
    set("shutdown-timeout", Duration.ofMillis(50));
    server.addFault("Publish", topic, lostResponse());
    try (DeadLetters letters = open()) {
      offer(letters, "");
    }
    assertEquals(1L, metrics.get("deadLetterPublisherShutdownsAbandoned"));
  }
}
