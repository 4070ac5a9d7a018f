// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/** The options of a writer or committer, with the defaults of lib/sink. */
final class SinkSettings {
  final ServiceSettings service;
  final boolean isExactlyOnce;
  final String queue; // null at least once
  final boolean countsCalls;

  final long maxInFlight;
  final int channels;
  final RetrySchedule transientRetries;
  final RetrySchedule notFoundRetries;
  final Duration queueWakeTime;
  final boolean countsPerDestination;
  final boolean hasStartupGuard;

  final Duration nameRetention;
  final Duration requestTimeout;
  /** How long after staging a task may still be created. */
  final long windowMillis;
  final long maxStagedTasks;
  final long maxStagedBytes;
  final boolean verifiesRetention;
  final String expiredPolicy;

  SinkSettings(Map<String, String> values) throws IOException {
    OptionReader options = new OptionReader(values);
    service = new ServiceSettings(options, "cloudtasks.googleapis.com:443");
    isExactlyOnce = options.text("sink.delivery-guarantee", "").equals("exactly-once");
    queue = options.text("queue", null);
    countsCalls = options.flag("client-metrics", false);

    maxInFlight = options.number("sink.in-flight.max-tasks", 1000);
    channels = (int) options.number("sink.channel-pool-size", 1);
    transientRetries = schedule(options, "sink.recovery.", 100, 10_000, 8);
    notFoundRetries = schedule(options, "sink.recovery.not-found.", 500, 2000, 3);
    queueWakeTime = options.duration("sink.recovery.queue-wake-time", Duration.ZERO);
    countsPerDestination = options.flag("sink.metrics.per-destination", false);
    hasStartupGuard = options.flag("sink.startup-guard", false);

    nameRetention = options.duration("sink.staged.name-retention", Duration.ofHours(1));
    requestTimeout = options.duration("sink.staged.request-timeout", Duration.ofSeconds(20));
    Duration skew = options.duration("sink.staged.clock-skew-allowance", Duration.ofMinutes(5));
    windowMillis = nameRetention.minus(skew).minus(requestTimeout).toMillis();
    maxStagedTasks = options.number("sink.staged.max-tasks", 100_000);
    maxStagedBytes = options.number("sink.staged.max-bytes", 64L << 20);
    verifiesRetention = options.flag("sink.staged.verify-queue-retention", true);
    expiredPolicy = options.text("sink.staged.expired-envelope-policy", "fail");
    options.checkAllRead();
  }

  private static RetrySchedule schedule(
      OptionReader options, String prefix, long initialMillis, long maxMillis, int attempts) {
    return new RetrySchedule(
        options.duration(prefix + "initial-backoff", Duration.ofMillis(initialMillis)).toMillis(),
        options.duration(prefix + "max-backoff", Duration.ofMillis(maxMillis)).toMillis(),
        options.number(prefix + "max-attempts", attempts));
  }
}
