// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import sluice.flink.delivery.TaskDelivery;

/** Counters and gauges by their full names. Any thread counts; only the task thread reports. */
final class MetricSet {
  static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final TaskDelivery.Listener listener;
  private final Map<String, AtomicLong> counters = new ConcurrentHashMap<>();
  private final Map<String, LongSupplier> gauges = new HashMap<>();
  private long reportedAtNanos = System.nanoTime();

  MetricSet(TaskDelivery.Listener listener) {
    this.listener = listener;
  }

  /** Registers it on first use. */
  AtomicLong counter(String name) {
    return counters.computeIfAbsent(name, unused -> new AtomicLong());
  }

  void gauge(String name, LongSupplier gauge) {
    gauges.put(name, gauge);
  }

  /** Adds to the two counters of a queue. */
  void countForQueue(String queue, int sent, int errors) {
    counter("destination." + queue + ".recordsSend").addAndGet(sent);
    counter("destination." + queue + ".sendErrors").addAndGet(errors);
  }

  void report() {
    reportedAtNanos = System.nanoTime();
    Map<String, Long> values = new HashMap<>();
    counters.forEach((name, counter) -> values.put(name, counter.get()));
    gauges.forEach((name, gauge) -> values.put(name, gauge.getAsLong()));
    listener.onMetrics(values);
  }

  void reportIfDue() {
    if (System.nanoTime() - reportedAtNanos >= INTERVAL_NANOS) {
      report();
    }
  }
}
