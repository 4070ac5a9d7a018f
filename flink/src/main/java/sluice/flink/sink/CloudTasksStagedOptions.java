// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import java.io.InvalidObjectException;
import java.io.ObjectInputStream;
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
 * Options of exactly-once delivery. A staged task may be created for {@code nameRetention -
 * clockSkewAllowance - requestTimeout} after its record, since its name protects from duplicates
 * only as long as the queue keeps it.
 */
@PublicEvolving
public final class CloudTasksStagedOptions implements Serializable {
  private static final long serialVersionUID = 1L;

  /** What happens to staged tasks that were not created in time. */
  @PublicEvolving
  public enum ExpiredEnvelopePolicy {
    /** The job fails, and its checkpoint keeps them. */
    FAIL("fail"),
    /** They count as created: those that were not are lost. */
    ASSUME_COMMITTED("assume-committed"),
    /** They are created: those that had been created exist twice. */
    CREATE_ANYWAY("create-anyway"),
    /** They are not created. */
    DROP("drop");

    private final String value;

    ExpiredEnvelopePolicy(String value) {
      this.value = value;
    }

    @Override
    public String toString() {
      return value;
    }
  }

  private final Duration nameRetention;
  private final Duration clockSkewAllowance;
  private final Duration requestTimeout;
  private final int maxStagedTasks;
  private final long maxStagedBytes;
  private final boolean verifyQueueRetention;
  private final ExpiredEnvelopePolicy expiredEnvelopePolicy;

  private CloudTasksStagedOptions(Builder builder) {
    nameRetention = builder.nameRetention;
    clockSkewAllowance = builder.clockSkewAllowance;
    requestTimeout = builder.requestTimeout;
    maxStagedTasks = builder.maxStagedTasks;
    maxStagedBytes = builder.maxStagedBytes;
    verifyQueueRetention = builder.verifyQueueRetention;
    expiredEnvelopePolicy = builder.expiredEnvelopePolicy;
    Duration window = nameRetention.minus(clockSkewAllowance).minus(requestTimeout);
    Preconditions.checkArgument(window.compareTo(Duration.ofMillis(1)) >= 0,
        "nameRetention (%s) must exceed clockSkewAllowance (%s) and requestTimeout (%s)"
            + " together by at least one whole millisecond",
        nameRetention, clockSkewAllowance, requestTimeout);
  }

  public static Builder builder() {
    return new Builder();
  }

  /** Serialized options are checked like new ones. */
  private void readObject(ObjectInputStream in) throws java.io.IOException, ClassNotFoundException {
    in.defaultReadObject();
    try {
      new Builder()
          .nameRetention(nameRetention)
          .clockSkewAllowance(clockSkewAllowance)
          .requestTimeout(requestTimeout)
          .maxStagedTasks(maxStagedTasks)
          .maxStagedBytes(maxStagedBytes)
          .expiredEnvelopePolicy(expiredEnvelopePolicy)
          .build();
    } catch (IllegalArgumentException | NullPointerException e) {
      throw(InvalidObjectException) new InvalidObjectException(e.getMessage()).initCause(e);
    }
  }

  public Duration getNameRetention() {
    return nameRetention;
  }

  public Duration getClockSkewAllowance() {
    return clockSkewAllowance;
  }

  public Duration getRequestTimeout() {
    return requestTimeout;
  }

  public int getMaxStagedTasks() {
    return maxStagedTasks;
  }

  public long getMaxStagedBytes() {
    return maxStagedBytes;
  }

  public boolean isVerifyQueueRetention() {
    return verifyQueueRetention;
  }

  public ExpiredEnvelopePolicy getExpiredEnvelopePolicy() {
    return expiredEnvelopePolicy;
  }

  Map<String, String> toDeliveryOptions() {
    Map<String, String> options = new LinkedHashMap<>();
    options.put("sink.staged.name-retention", Long.toString(nameRetention.toNanos()));
    options.put("sink.staged.clock-skew-allowance", Long.toString(clockSkewAllowance.toNanos()));
    options.put("sink.staged.request-timeout", Long.toString(requestTimeout.toNanos()));
    options.put("sink.staged.max-tasks", Integer.toString(maxStagedTasks));
    options.put("sink.staged.max-bytes", Long.toString(maxStagedBytes));
    options.put("sink.staged.verify-queue-retention", Boolean.toString(verifyQueueRetention));
    options.put("sink.staged.expired-envelope-policy", expiredEnvelopePolicy.toString());
    return options;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CloudTasksStagedOptions
        && toDeliveryOptions().equals(((CloudTasksStagedOptions) other).toDeliveryOptions());
  }

  @Override
  public int hashCode() {
    return toDeliveryOptions().hashCode();
  }

  @Override
  public String toString() {
    return "CloudTasksStagedOptions"
        + DeliveryOptions.describe(toDeliveryOptions(),
            Set.of("sink.staged.name-retention", "sink.staged.clock-skew-allowance",
                "sink.staged.request-timeout"));
  }

  /** Each setter refuses invalid values at once; unset options keep their defaults. */
  @PublicEvolving
  public static final class Builder {
    private Duration nameRetention = Duration.ofHours(1);
    private Duration clockSkewAllowance = Duration.ofMinutes(5);
    private Duration requestTimeout = Duration.ofSeconds(20);
    private int maxStagedTasks = 100_000;
    private long maxStagedBytes = 64L << 20;
    private boolean verifyQueueRetention = true;
    private ExpiredEnvelopePolicy expiredEnvelopePolicy = ExpiredEnvelopePolicy.FAIL;

    private Builder() {}

    /** How long the queue keeps the names of deleted tasks. Default: 1 h. */
    public Builder nameRetention(Duration value) {
      nameRetention = OptionChecks.positive("nameRetention", value);
      return this;
    }

    /** How much the clocks of the machines may differ. Default: 5 min. */
    public Builder clockSkewAllowance(Duration value) {
      clockSkewAllowance = OptionChecks.nonNegative("clockSkewAllowance", value);
      return this;
    }

    /** The deadline of each create. Default: 20 s. */
    public Builder requestTimeout(Duration value) {
      requestTimeout = OptionChecks.positive("requestTimeout", value);
      return this;
    }

    /** The tasks of a subtask between two checkpoints. Default: 100,000. */
    public Builder maxStagedTasks(int value) {
      maxStagedTasks = OptionChecks.positive("maxStagedTasks", value);
      return this;
    }

    /** Their size, with 256 bytes more for each. Default: 64 MiB. */
    public Builder maxStagedBytes(long value) {
      maxStagedBytes = OptionChecks.positive("maxStagedBytes", value);
      return this;
    }

    /** Whether the queue is asked how long it keeps names. Default: true. */
    public Builder verifyQueueRetention(boolean value) {
      verifyQueueRetention = value;
      return this;
    }

    public Builder expiredEnvelopePolicy(ExpiredEnvelopePolicy value) {
      expiredEnvelopePolicy = OptionChecks.notNull("expiredEnvelopePolicy", value);
      return this;
    }

    public CloudTasksStagedOptions build() {
      return new CloudTasksStagedOptions(this);
    }
  }
}
