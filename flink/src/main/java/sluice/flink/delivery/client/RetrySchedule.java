// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import java.util.concurrent.ThreadLocalRandom;

/** Exponential backoff with a jitter of 25 %, and a limit of attempts. */
final class RetrySchedule {
  private final long initialMillis;
  private final long maxMillis;
  private final long maxAttempts;

  RetrySchedule(long initialMillis, long maxMillis, long maxAttempts) {
    this.initialMillis = initialMillis;
    this.maxMillis = maxMillis;
    this.maxAttempts = maxAttempts;
  }

  boolean mayRetryAfter(int failures) {
    return failures < maxAttempts;
  }

  /** The delay after this many failures; at least 1. */
  long backoffMillis(int failures) {
    double millis = Math.min(Math.scalb((double) initialMillis, failures - 1), (double) maxMillis);
    return Math.max(1, (long) (millis * ThreadLocalRandom.current().nextDouble(0.75, 1.25)));
  }
}
