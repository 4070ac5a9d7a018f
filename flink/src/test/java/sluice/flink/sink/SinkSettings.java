// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import com.google.cloud.tasks.v2.Task;
import java.util.Map;
import org.apache.flink.api.connector.sink2.Sink;
import sluice.flink.options.DeliveryMode;

/** Shows the settings of a sink to tests in other packages. */
public final class SinkSettings {
  private SinkSettings() {}

  /** What a writer passes to its helper process. */
  public static Map<String, String> deliveryOptions(Sink<?> sink) {
    return ((ConfiguredSink<?>) sink).config().toDeliveryOptions();
  }

  public static DeliveryMode deliveryMode(Sink<?> sink) {
    return ((ConfiguredSink<?>) sink).config().deliveryMode;
  }

  /** Opens the serializer without a context, which formats do not use. */
  public static <T> Task serialize(Sink<T> sink, T element) throws Exception {
    CloudTasksSinkConfig<T> config = ((ConfiguredSink<T>) sink).config();
    config.serializer.open(null);
    return config.serializer.serialize(element);
  }

  public static <T> String taskKey(Sink<T> sink, T element) {
    return ((ConfiguredSink<T>) sink).config().taskIdExtractor.extractTaskId(element);
  }
}
