// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import java.io.Serializable;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.flink.streaming.api.lineage.LineageVertex;
import sluice.flink.delivery.SelectedDelivery;
import sluice.flink.delivery.TaskDelivery;
import sluice.flink.failure.FailureHandler;
import sluice.flink.lineage.ResourceIdentifier;
import sluice.flink.lineage.ResourceVertex;
import sluice.flink.options.DeliveryMode;
import sluice.flink.options.ServiceLocation;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;

/** The settings of a sink, as they travel in the job graph. Only the builder changes them. */
final class CloudTasksSinkConfig<T> implements Serializable, Cloneable {
  private static final long serialVersionUID = 1L;

  DestinationResolver<? super T> destinationResolver;
  CloudTasksSerializationSchema<? super T> serializer;
  TaskIdExtractor<? super T> taskIdExtractor; // null: none
  CloudTasksWriterOptions writerOptions = CloudTasksWriterOptions.defaults();
  FailureHandler<? super FailedTask> failedTaskHandler = FailureHandler.failJob();
  CloudTasksDeliveryGuarantee guarantee = CloudTasksDeliveryGuarantee.AT_LEAST_ONCE;
  CloudTasksStagedOptions stagedOptions; // null: the defaults
  ServiceLocation service = ServiceLocation.GOOGLE;
  boolean exportsClientMetrics;
  DeliveryMode deliveryMode = DeliveryMode.AUTO;
  TaskDelivery delivery = new SelectedDelivery(deliveryMode);

  /** Null unless the queue is fixed. */
  QueueDestination fixedQueue() {
    return destinationResolver instanceof FixedDestinationResolver
        ? ((FixedDestinationResolver) destinationResolver).queue()
        : null;
  }

  /** Without calls of the service or of functions of the user. */
  LineageVertex lineage() {
    QueueDestination queue = fixedQueue();
    return queue == null ? ResourceVertex.unknown()
                         : ResourceVertex.of(ResourceIdentifier.cloudTasksQueue(
                               queue.getProject(), queue.getLocation(), queue.getQueue()));
  }

  boolean isExactlyOnce() {
    return guarantee == CloudTasksDeliveryGuarantee.EXACTLY_ONCE;
  }

  /** The options of a writer or committer, by the keys of docs/format/sink-bridge.md. */
  Map<String, String> toDeliveryOptions() {
    Map<String, String> options = new LinkedHashMap<>(writerOptions.toDeliveryOptions());
    options.put("sink.delivery-guarantee", guarantee.toString());
    if (isExactlyOnce()) {
      options.put("queue", fixedQueue().toQueuePath());
      if (stagedOptions != null) {
        options.putAll(stagedOptions.toDeliveryOptions());
      }
    }
    options.put("client-metrics", Boolean.toString(exportsClientMetrics));
    options.putAll(service.toDeliveryOptions());
    return options;
  }

  @Override
  @SuppressWarnings("unchecked") // a clone has the type of its original
  public CloudTasksSinkConfig<T> clone() {
    try {
      return (CloudTasksSinkConfig<T>) super.clone();
    } catch (CloneNotSupportedException e) {
      throw new IllegalStateException(e);
    }
  }
}
