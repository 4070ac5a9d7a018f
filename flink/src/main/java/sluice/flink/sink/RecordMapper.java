// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import com.google.cloud.tasks.v2.Task;
import java.io.IOException;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.api.connector.sink2.SinkWriter;
import sluice.flink.delivery.EncodedTasks;
import sluice.flink.sink.serializer.FixedTarget;

/**
 * Turns records into encoded tasks by the functions of the user. Its exceptions fail the job,
 * except {@link RecordException}, which is the fault of one record.
 */
final class RecordMapper<T> {
  /** A record that cannot become a task. */
  static final class RecordException extends Exception {
    private static final long serialVersionUID = 1L;

    final transient FailedTask failed;

    RecordException(QueueDestination queue, Task task, String message, Throwable cause) {
      super(message, cause);
      this.failed = FailedTask.of(queue, task, message, cause);
    }
  }

  private final CloudTasksSinkConfig<T> config;

  RecordMapper(CloudTasksSinkConfig<T> config) {
    this.config = config;
  }

  void open(SerializationSchema.InitializationContext context)
      throws IOException, InterruptedException {
    try {
      if (config.serializer instanceof FixedTarget) {
        ((FixedTarget) config.serializer).checkFixedParts(config.service.isGoogle());
      }
      config.serializer.open(context);
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      throw new IOException("the serialization schema could not be opened", e);
    }
  }

  /** Adds the task of a record to the batch. Returns false if the serializer skipped it. */
  boolean addTo(EncodedTasks batch, T element, SinkWriter.Context context)
      throws IOException, RecordException {
    QueueDestination queue = config.destinationResolver.resolve(element, context);
    if (queue == null) {
      throw new IOException("the destination resolver returned null; each record needs a queue");
    }
    Task task;
    try {
      task = config.serializer.serialize(element);
    } catch (IOException | RuntimeException e) {
      throw new RecordException(queue, null, "record could not be serialized", e);
    }
    if (task == null) {
      return false;
    }
    if (!task.getName().isEmpty()) {
      // Exactly-once delivery shows no content of records.
      String name = config.isExactlyOnce() ? "" : " '" + task.getName() + "'";
      throw new IOException("the serializer for " + queue + " returned a task that is already named"
          + name + "; the sink composes names");
    }
    if (task.getSerializedSize() > EncodedTasks.TASK_BYTES_MAX) {
      String message = "the task has " + task.getSerializedSize() + " bytes; allowed are "
          + EncodedTasks.TASK_BYTES_MAX;
      throw new RecordException(queue, task, message, null);
    }
    batch.add(queue.toQueuePath(), keyOf(element, queue, task), task);
    return true;
  }

  private String keyOf(T element, QueueDestination queue, Task task)
      throws IOException, RecordException {
    if (config.taskIdExtractor == null) {
      return "";
    }
    String key;
    try {
      key = config.taskIdExtractor.extractTaskId(element);
    } catch (RuntimeException e) {
      throw new RecordException(queue, task, "task id could not be extracted", e);
    }
    if (key == null || key.isEmpty()) {
      throw new IOException("the task id extractor for " + queue
          + (key == null ? " returned null" : " returned an empty key")
          + "; every record needs a key, without which its task would lose its deduplication");
    }
    return key;
  }
}
