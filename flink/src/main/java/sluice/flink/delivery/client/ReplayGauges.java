// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import java.util.function.LongSupplier;

/**
 * The age of the oldest of some envelopes, and the time until their earliest deadline; -1 without
 * envelopes. Used by the task thread.
 */
final class ReplayGauges {
  private boolean isEmpty = true;
  private long oldestOriginMillis;
  private long earliestDeadlineMillis;

  ReplayGauges(MetricSet metrics, String ageName, String budgetName, LongSupplier clock) {
    metrics.gauge(
        ageName, () -> isEmpty ? -1 : Math.max(0, clock.getAsLong() - oldestOriginMillis));
    metrics.gauge(
        budgetName, () -> isEmpty ? -1 : Math.max(0, earliestDeadlineMillis - clock.getAsLong()));
  }

  void add(long originMillis, long deadlineMillis) {
    oldestOriginMillis = isEmpty ? originMillis : Math.min(oldestOriginMillis, originMillis);
    earliestDeadlineMillis =
        isEmpty ? deadlineMillis : Math.min(earliestDeadlineMillis, deadlineMillis);
    isEmpty = false;
  }

  void clear() {
    isEmpty = true;
  }
}
