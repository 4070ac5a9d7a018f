// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import java.io.Serializable;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.apache.flink.annotation.PublicEvolving;
import org.apache.flink.util.Preconditions;
import sluice.flink.options.DeliveryOptions;
import sluice.flink.options.OptionChecks;

/**
 * Concurrency and retries, for both delivery guarantees. Durations have a granularity of 1 ms. The
 * pace of the tasks is a setting of their queue.
 */
@PublicEvolving
public final class CloudTasksWriterOptions implements Serializable {
  private static final long serialVersionUID = 1L;

  /** Values by the keys of the SQL connector; durations in nanoseconds. */
  private final LinkedHashMap<String, String> values;

  private CloudTasksWriterOptions(Map<String, String> values) {
    this.values = new LinkedHashMap<>(values);
  }

  public static Builder builder() {
    return new Builder();
  }

  public static CloudTasksWriterOptions defaults() {
    return builder().build();
  }

  public int getMaxInFlightTasks() {
    return Integer.parseInt(values.get(Builder.MAX_TASKS));
  }

  /** Null unless it was set: one channel then. */
  public Integer getChannelPoolSize() {
    String size = values.get(Builder.CHANNELS);
    return size == null ? null : Integer.valueOf(size);
  }

  public Duration getRecoveryInitialBackoff() {
    return duration(Builder.INITIAL);
  }

  public Duration getRecoveryMaxBackoff() {
    return duration(Builder.MAX);
  }

  public int getRecoveryMaxAttempts() {
    return Integer.parseInt(values.get(Builder.ATTEMPTS));
  }

  public Duration getNotFoundRecoveryInitialBackoff() {
    return duration(Builder.NOT_FOUND_INITIAL);
  }

  public Duration getNotFoundRecoveryMaxBackoff() {
    return duration(Builder.NOT_FOUND_MAX);
  }

  public int getNotFoundRecoveryMaxAttempts() {
    return Integer.parseInt(values.get(Builder.NOT_FOUND_ATTEMPTS));
  }

  public Duration getQueueWakeTime() {
    return duration(Builder.WAKE_TIME);
  }

  public boolean isPerDestinationMetrics() {
    return Boolean.parseBoolean(values.get(Builder.PER_DESTINATION));
  }

  public boolean isStartupGuard() {
    return Boolean.parseBoolean(values.get(Builder.STARTUP_GUARD));
  }

  private Duration duration(String key) {
    return Duration.ofNanos(Long.parseLong(values.get(key)));
  }

  Map<String, String> toDeliveryOptions() {
    return values;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CloudTasksWriterOptions
        && values.equals(((CloudTasksWriterOptions) other).values);
  }

  @Override
  public int hashCode() {
    return values.hashCode();
  }

  @Override
  public String toString() {
    return "CloudTasksWriterOptions"
        + DeliveryOptions.describe(values,
            Set.of(Builder.INITIAL, Builder.MAX, Builder.NOT_FOUND_INITIAL, Builder.NOT_FOUND_MAX,
                Builder.WAKE_TIME));
  }

  /** Each setter refuses invalid values at once; unset options keep their defaults. */
  @PublicEvolving
  public static final class Builder {
    private static final String MAX_TASKS = "sink.in-flight.max-tasks";
    private static final String CHANNELS = "sink.channel-pool-size";
    private static final String INITIAL = "sink.recovery.initial-backoff";
    private static final String MAX = "sink.recovery.max-backoff";
    private static final String ATTEMPTS = "sink.recovery.max-attempts";
    private static final String NOT_FOUND_INITIAL = "sink.recovery.not-found.initial-backoff";
    private static final String NOT_FOUND_MAX = "sink.recovery.not-found.max-backoff";
    private static final String NOT_FOUND_ATTEMPTS = "sink.recovery.not-found.max-attempts";
    private static final String WAKE_TIME = "sink.recovery.queue-wake-time";
    private static final String PER_DESTINATION = "sink.metrics.per-destination";
    private static final String STARTUP_GUARD = "sink.startup-guard";

    private final Map<String, String> values = new LinkedHashMap<>();

    private Builder() {
      maxInFlightTasks(1000);
      recoveryInitialBackoff(Duration.ofMillis(100));
      recoveryMaxBackoff(Duration.ofSeconds(10));
      recoveryMaxAttempts(8);
      notFoundRecoveryInitialBackoff(Duration.ofMillis(500));
      notFoundRecoveryMaxBackoff(Duration.ofSeconds(2));
      notFoundRecoveryMaxAttempts(3);
      queueWakeTime(Duration.ZERO);
      perDestinationMetrics(false);
      startupGuard(false);
    }

    /** The creates of a subtask that are in flight or wait for a retry. Default: 1000. */
    public Builder maxInFlightTasks(int value) {
      return set(MAX_TASKS, OptionChecks.positive("maxInFlightTasks", value));
    }

    /**
     * The connections of a subtask, each of which carries about 100 creates at once at Google. By
     * default, the native delivery opens up to 8 as needed, and the Java delivery opens 1.
     */
    public Builder channelPoolSize(int value) {
      return set(CHANNELS, OptionChecks.positive("channelPoolSize", value));
    }

    /** The backoff before the first retry of a failed create. Default: 100 ms. */
    public Builder recoveryInitialBackoff(Duration value) {
      return set(INITIAL, OptionChecks.millis("recoveryInitialBackoff", value).toNanos());
    }

    /** Default: 10 s. */
    public Builder recoveryMaxBackoff(Duration value) {
      return set(MAX, OptionChecks.millis("recoveryMaxBackoff", value).toNanos());
    }

    /** Includes the first attempt. Default: 8. */
    public Builder recoveryMaxAttempts(int value) {
      return set(ATTEMPTS, OptionChecks.positive("recoveryMaxAttempts", value));
    }

    /** For {@code NOT_FOUND}, which an idle queue returns too. Default: 500 ms. */
    public Builder notFoundRecoveryInitialBackoff(Duration value) {
      return set(NOT_FOUND_INITIAL,
          OptionChecks.millis("notFoundRecoveryInitialBackoff", value).toNanos());
    }

    /** Default: 2 s. */
    public Builder notFoundRecoveryMaxBackoff(Duration value) {
      return set(NOT_FOUND_MAX, OptionChecks.millis("notFoundRecoveryMaxBackoff", value).toNanos());
    }

    /** Includes the first attempt. Default: 3. */
    public Builder notFoundRecoveryMaxAttempts(int value) {
      return set(NOT_FOUND_ATTEMPTS, OptionChecks.positive("notFoundRecoveryMaxAttempts", value));
    }

    /**
     * {@code NOT_FOUND} is retried for at least this time: Google's service needs minutes to
     * activate a queue that was idle for a month. Default: 0, only the attempts count.
     */
    public Builder queueWakeTime(Duration value) {
      return set(WAKE_TIME, OptionChecks.nonNegative("queueWakeTime", value).toNanos());
    }

    /** Adds counters for each queue. Default: false. */
    public Builder perDestinationMetrics(boolean value) {
      return set(PER_DESTINATION, value);
    }

    /**
     * Holds the tasks that the service refuses until the subtask has created one, and only then
     * passes them to the failure handler. The job fails when 100 are held, or when a checkpoint or
     * the end of the input is reached while any are. At least once only. Default: false.
     */
    public Builder startupGuard(boolean value) {
      return set(STARTUP_GUARD, value);
    }

    public CloudTasksWriterOptions build() {
      checkOrder("recoveryMaxBackoff", INITIAL, MAX);
      checkOrder("notFoundRecoveryMaxBackoff", NOT_FOUND_INITIAL, NOT_FOUND_MAX);
      return new CloudTasksWriterOptions(values);
    }

    private void checkOrder(String name, String initial, String max) {
      Duration first = Duration.ofNanos(Long.parseLong(values.get(initial)));
      Duration longest = Duration.ofNanos(Long.parseLong(values.get(max)));
      Preconditions.checkState(first.compareTo(longest) <= 0,
          "%s (%s) must not be less than the initial backoff (%s)", name, longest, first);
    }

    private Builder set(String key, Object value) {
      values.put(key, value.toString());
      return this;
    }
  }
}
