// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import io.grpc.Status;
import sluice.flink.options.DeliveryOptions;

/**
 * The two retry budgets of one call: for transient failures, and for NOT_FOUND. A wrong queue name
 * should fail soon, but an idle queue takes minutes to wake, so NOT_FOUND is retried until both its
 * attempts and the queue wake time are used up.
 */
final class RetryBudgets {
  static final String NOT_FOUND_HINT =
      "; the queue may not exist, or is being activated again after a"
      + " long idle time (if so, raise " + DeliveryOptions.QUEUE_WAKE_TIME_NAMES + ")";

  private final SinkSettings settings;
  private int transientFailures;
  private int notFoundFailures;
  private long firstNotFoundNanos;

  RetryBudgets(SinkSettings settings) {
    this.settings = settings;
  }

  /** Counts a failure. Returns the backoff in milliseconds, or {@link CallWindow#NO_RETRY}. */
  long backoffAfter(Status failure) {
    if (Statuses.isTransient(failure)) {
      return settings.transientRetries.mayRetryAfter(++transientFailures)
          ? settings.transientRetries.backoffMillis(transientFailures)
          : CallWindow.NO_RETRY;
    }
    if (failure.getCode() != Status.Code.NOT_FOUND) {
      return CallWindow.NO_RETRY;
    }
    long now = System.nanoTime();
    if (notFoundFailures++ == 0) {
      firstNotFoundNanos = now;
    }
    boolean mayRetry = settings.notFoundRetries.mayRetryAfter(notFoundFailures)
        || now - firstNotFoundNanos < settings.queueWakeTime.toNanos();
    return mayRetry ? settings.notFoundRetries.backoffMillis(notFoundFailures)
                    : CallWindow.NO_RETRY;
  }

  int transientFailures() {
    return transientFailures;
  }

  int notFoundFailures() {
    return notFoundFailures;
  }
}
