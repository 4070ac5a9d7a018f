// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.flink.util.InstantiationUtil;
import org.junit.jupiter.api.Test;
import sluice.flink.sink.CloudTasksStagedOptions.ExpiredEnvelopePolicy;

/** The options of the writer and of staging. */
class CloudTasksOptionsTest {
  private static final Duration TOO_LONG = Duration.ofNanos(Long.MAX_VALUE).plusNanos(1);

  private static void assertRefused(Runnable setter, String... words) {
    String message = assertThrows(RuntimeException.class, setter::run).getMessage();
    for (String word : words) {
      assertTrue(message.contains(word), message);
    }
  }

  @Test
  void writerOptionsHaveTheDocumentedDefaults() {
    CloudTasksWriterOptions options = CloudTasksWriterOptions.defaults();
    assertEquals(1000, options.getMaxInFlightTasks());
    assertNull(options.getChannelPoolSize());
    assertEquals(Duration.ofMillis(100), options.getRecoveryInitialBackoff());
    assertEquals(Duration.ofSeconds(10), options.getRecoveryMaxBackoff());
    assertEquals(8, options.getRecoveryMaxAttempts());
    assertEquals(Duration.ofMillis(500), options.getNotFoundRecoveryInitialBackoff());
    assertEquals(Duration.ofSeconds(2), options.getNotFoundRecoveryMaxBackoff());
    assertEquals(3, options.getNotFoundRecoveryMaxAttempts());
    assertEquals(Duration.ZERO, options.getQueueWakeTime());
    assertEquals(CloudTasksWriterOptions.builder().build(), options);
    assertEquals(CloudTasksWriterOptions.builder().build().hashCode(), options.hashCode());
  }

  @Test
  void eachWriterOptionCounts() {
    List<Consumer<CloudTasksWriterOptions.Builder>> changes = List.of(b
        -> b.maxInFlightTasks(7),
        b
        -> b.channelPoolSize(2),
        b
        -> b.recoveryInitialBackoff(Duration.ofMillis(7)),
        b
        -> b.recoveryMaxBackoff(Duration.ofSeconds(7)),
        b
        -> b.recoveryMaxAttempts(7),
        b
        -> b.notFoundRecoveryInitialBackoff(Duration.ofMillis(7)),
        b
        -> b.notFoundRecoveryMaxBackoff(Duration.ofSeconds(7)),
        b
        -> b.notFoundRecoveryMaxAttempts(7),
        b -> b.queueWakeTime(Duration.ofMinutes(7)), b -> b.perDestinationMetrics(true));
    for (Consumer<CloudTasksWriterOptions.Builder> change : changes) {
      CloudTasksWriterOptions.Builder builder = CloudTasksWriterOptions.builder();
      change.accept(builder);
      CloudTasksWriterOptions changed = builder.build();
      assertNotEquals(CloudTasksWriterOptions.defaults(), changed);
      assertNotEquals(CloudTasksWriterOptions.defaults().hashCode(), changed.hashCode());
      assertNotEquals(CloudTasksWriterOptions.defaults().toString(), changed.toString());
    }
  }

  @Test
  void refusesInvalidWriterOptionsByName() {
    CloudTasksWriterOptions.Builder builder = CloudTasksWriterOptions.builder();
    assertRefused(() -> builder.maxInFlightTasks(0), "maxInFlightTasks", "0");
    assertRefused(() -> builder.channelPoolSize(0), "channelPoolSize");
    assertRefused(() -> builder.recoveryMaxAttempts(0), "recoveryMaxAttempts");
    assertRefused(() -> builder.notFoundRecoveryMaxAttempts(0), "notFoundRecoveryMaxAttempts");
    assertRefused(() -> builder.recoveryMaxBackoff(Duration.ofNanos(1)), "recoveryMaxBackoff");
    assertRefused(() -> builder.recoveryInitialBackoff(null), "recoveryInitialBackoff");
    assertRefused(() -> {
      CloudTasksWriterOptions.builder()
          .recoveryMaxBackoff(Duration.ofSeconds(1))
          .recoveryInitialBackoff(Duration.ofSeconds(2))
          .build();
    }, "recoveryMaxBackoff", "PT1S", "PT2S");
    assertRefused(() -> {
      CloudTasksWriterOptions.builder()
          .notFoundRecoveryInitialBackoff(Duration.ofSeconds(3))
          .build();
    }, "notFoundRecoveryMaxBackoff");
  }

  @Test
  void stagedOptionsHaveTheDocumentedDefaults() throws Exception {
    CloudTasksStagedOptions.Builder builder = CloudTasksStagedOptions.builder();
    CloudTasksStagedOptions options = InstantiationUtil.clone(builder.build());
    assertEquals(Duration.ofHours(1), options.getNameRetention());
    assertEquals(Duration.ofMinutes(5), options.getClockSkewAllowance());
    assertEquals(Duration.ofSeconds(20), options.getRequestTimeout());
    assertEquals(100_000, options.getMaxStagedTasks());
    assertEquals(64L << 20, options.getMaxStagedBytes());
    assertTrue(options.isVerifyQueueRetention());
    assertEquals(ExpiredEnvelopePolicy.FAIL, options.getExpiredEnvelopePolicy());
    CloudTasksStagedOptions changed = builder.maxStagedTasks(7).build();
    assertNotEquals(options, changed);
    assertEquals(100_000, options.getMaxStagedTasks());
    Map<String, String> sent = changed.toDeliveryOptions();
    assertEquals("3600000000000", sent.get("sink.staged.name-retention"));
    assertEquals("7", sent.get("sink.staged.max-tasks"));
  }

  @Test
  void refusesInvalidStagedOptionsByName() {
    CloudTasksStagedOptions.Builder builder = CloudTasksStagedOptions.builder();
    assertRefused(() -> builder.nameRetention(TOO_LONG), "nameRetention", "292 years");
    assertRefused(() -> builder.clockSkewAllowance(TOO_LONG), "clockSkewAllowance");
    assertRefused(() -> builder.requestTimeout(TOO_LONG), "requestTimeout");
    assertRefused(() -> builder.nameRetention(Duration.ZERO), "nameRetention");
    assertRefused(() -> builder.requestTimeout(Duration.ZERO), "requestTimeout");
    assertRefused(() -> builder.clockSkewAllowance(Duration.ofSeconds(-1)), "clockSkewAllowance");
    assertRefused(() -> builder.maxStagedTasks(0), "maxStagedTasks");
    assertRefused(() -> builder.maxStagedBytes(0), "maxStagedBytes");
    assertRefused(() -> builder.expiredEnvelopePolicy(null), "expiredEnvelopePolicy");
  }

  @Test
  void theWindowOfStagedTasksHasAtLeastOneMillisecond() {
    assertRefused(window(Duration.ofSeconds(320), Duration.ofMinutes(5), Duration.ofSeconds(20)),
        "nameRetention", "clockSkewAllowance", "requestTimeout");
    assertRefused(
        window(Duration.ofNanos(999), Duration.ZERO, Duration.ofNanos(1)), "one whole millisecond");
    window(Duration.ofNanos(3_000_999), Duration.ofNanos(500), Duration.ofNanos(500)).run();
  }

  private static Runnable window(Duration retention, Duration skew, Duration timeout) {
    return ()
               -> CloudTasksStagedOptions.builder()
                      .nameRetention(retention)
                      .clockSkewAllowance(skew)
                      .requestTimeout(timeout)
                      .build();
  }

  @Test
  void serializedOptionsAreCheckedAgain() throws Exception {
    CloudTasksStagedOptions options =
        CloudTasksStagedOptions.builder().maxStagedTasks(0x12345678).build();
    byte[] bytes = InstantiationUtil.serializeObject(options);
    int at = 0;
    while (bytes[at] != 0x12 || bytes[at + 1] != 0x34 || bytes[at + 2] != 0x56) {
      at++;
    }
    bytes[at] = (byte) 0x80; // a negative count
    Exception refused = assertThrows(Exception.class,
        () -> InstantiationUtil.deserializeObject(bytes, getClass().getClassLoader()));
    assertTrue(refused.getMessage().contains("maxStagedTasks"), refused.toString());
  }
}
