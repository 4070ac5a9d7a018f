// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.annotation.Internal;
import org.apache.flink.metrics.Counter;
import org.apache.flink.metrics.Gauge;
import org.apache.flink.metrics.MetricGroup;

/**
 * Shows the counters and gauges of a delivery in a metric group of Flink, by the same names.
 * Used by the task thread; reporters read the values.
 */
@Internal
public final class DeliveryMetrics implements TaskDelivery.Listener {
  private static final Set<String> GAUGES = Set.of("inFlightTasks", "parkedTasks", "heldTasks",
      "stagedTasks", "stagedBytes", "oldestStagedTaskAgeMillis", "stagedReplayBudgetMillis",
      "currentCommitOldestTaskAgeMillis", "currentCommitReplayBudgetMillis", "inFlightDeadLetters",
      "deadLetterFlushMillis", "longestDeadLetterFlushMillis");

  private final MetricGroup group;
  private final Map<String, AtomicLong> gauges = new HashMap<>();
  private final Map<String, Counter> counters = new HashMap<>();
  private final Map<String, Long> counted = new HashMap<>();

  public DeliveryMetrics(MetricGroup group) {
    this.group = group;
  }

  /** Uses a counter that exists already, and which the caller may increment as well. */
  public void use(String name, Counter counter) {
    counters.put(name, counter);
  }

  @Override
  public void onMetrics(Map<String, Long> metrics) {
    metrics.forEach((name, value) -> {
      if (GAUGES.contains(name)) {
        gauges.computeIfAbsent(name, this::register).set(value);
      } else {
        Long before = counted.put(name, value);
        counters.computeIfAbsent(name, this::newCounter).inc(value - (before == null ? 0 : before));
      }
    });
  }

  /** Counts a failure that the delivery does not see, in the counters of its queue. */
  public void countSendError(String queue) {
    String prefix = "destination." + queue;
    counters.computeIfAbsent(prefix + ".recordsSend", this::newCounter);
    counters.computeIfAbsent(prefix + ".sendErrors", this::newCounter).inc();
  }

  private AtomicLong register(String name) {
    AtomicLong value = new AtomicLong();
    group.gauge(name, (Gauge<Long>) value::get);
    return value;
  }

  /** Names are {@code errorClass.CODE.errors}, {@code destination.QUEUE.recordsSend} or simple. */
  private Counter newCounter(String name) {
    int first = name.indexOf('.');
    int last = name.lastIndexOf('.');
    if (first == last) {
      return group.counter(name);
    }
    return group.addGroup(name.substring(0, first))
        .addGroup(name.substring(first + 1, last))
        .counter(name.substring(last + 1));
  }
}
