// SPDX-License-Identifier: Apache-2.0
package sluice.flink.options;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.apache.flink.annotation.Internal;
import org.apache.flink.util.TimeUtils;

/** Options by the keys of docs/format/sink-bridge.md, where durations are nanoseconds. */
@Internal
public final class DeliveryOptions {
  /** For messages: the names in the builder and in SQL. */
  public static final String QUEUE_WAKE_TIME_NAMES =
      "queueWakeTime, or in SQL sink.recovery.queue-wake-time";

  private DeliveryOptions() {}

  /** For logs: the values of {@code durationKeys} get a unit. */
  public static String describe(Map<String, String> options, Set<String> durationKeys) {
    Map<String, String> shown = new LinkedHashMap<>(options);
    shown.replaceAll((key, value) -> durationKeys.contains(key) ? withUnit(value) : value);
    return shown.toString();
  }

  private static String withUnit(String nanos) {
    return TimeUtils.formatWithHighestUnit(Duration.ofNanos(Long.parseLong(nanos)));
  }
}
