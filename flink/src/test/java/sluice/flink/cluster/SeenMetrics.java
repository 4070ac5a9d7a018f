// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.flink.metrics.Counter;
import org.apache.flink.metrics.Gauge;
import org.apache.flink.metrics.Metric;
import org.apache.flink.metrics.MetricConfig;
import org.apache.flink.metrics.MetricGroup;
import org.apache.flink.metrics.reporter.MetricReporter;
import org.apache.flink.metrics.reporter.MetricReporterFactory;

/** What a monitoring system sees of the jobs in this JVM that run now. */
public final class SeenMetrics implements MetricReporter {
  private static final Map<Metric, String> NAMES = new ConcurrentHashMap<>();

  /** Named in META-INF/services, where Flink looks for it. */
  public static final class Factory implements MetricReporterFactory {
    @Override
    public MetricReporter createMetricReporter(Properties properties) {
      return new SeenMetrics();
    }
  }

  /** The value in each operator that has the metric. */
  static Stream<Long> values(String name) {
    return NAMES.entrySet()
        .stream()
        .filter(entry -> entry.getValue().endsWith("." + name))
        .map(entry -> valueOf(entry.getKey()));
  }

  private static long valueOf(Metric metric) {
    return metric instanceof Counter counter
        ? counter.getCount()
        : ((Number) ((Gauge<?>) metric).getValue()).longValue();
  }

  @Override
  public void open(MetricConfig config) {}

  @Override
  public void close() {}

  @Override
  public void notifyOfAddedMetric(Metric metric, String name, MetricGroup group) {
    NAMES.put(metric, group.getMetricIdentifier(name));
  }

  @Override
  public void notifyOfRemovedMetric(Metric metric, String name, MetricGroup group) {
    NAMES.remove(metric);
  }
}
