// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import com.google.cloud.tasks.v2.Task;
import java.io.IOException;
import java.util.Map;
import org.apache.flink.api.common.operators.ProcessingTimeService;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.metrics.MetricGroup;
import sluice.flink.delivery.DeliveryContext;
import sluice.flink.delivery.TaskDelivery;
import sluice.flink.failure.FailureHandler;
import sluice.flink.options.DeliveryMode;

/**
 * The at-least-once writer. Records are collected for some milliseconds, so that the delivery
 * gets many at once. After a flush each is a task, skipped, or handled as a failure; therefore the
 * writer has no state in checkpoints.
 */
final class CloudTasksWriter<T> implements SinkWriter<T>, TaskDelivery.Listener {
  private static final long BATCH_MILLIS = 5;

  private final FailureHandler<? super FailedTask> handler;
  private final ProcessingTimeService time;
  private final TaskSender<T> sender;
  private boolean hasTimer;
  private boolean isClosed;

  /** Opens the serializer, the handler and the delivery, in this order. */
  CloudTasksWriter(CloudTasksSinkConfig<T> config, WriterInitContext context)
      throws IOException, InterruptedException {
    time = context.getProcessingTimeService();
    sender = new TaskSender<>(config, context);
    handler = config.failedTaskHandler;
    handler.open(new HandlerContext(
        context.getTaskInfo().getIndexOfThisSubtask(), context.metricGroup(), config.deliveryMode));
    try {
      sender.connect(this);
    } catch (Throwable e) {
      closeAfter(e, handler::close);
      throw e;
    }
  }

  /** The first failure keeps its place, unless the JVM is out of memory. */
  private static void closeAfter(Throwable failure, AutoCloseable resource) {
    try {
      resource.close();
    } catch (OutOfMemoryError e) {
      e.addSuppressed(failure);
      throw e;
    } catch (Throwable e) {
      failure.addSuppressed(e);
    }
  }

  @Override
  public void write(T element, Context context) throws IOException, InterruptedException {
    boolean isWaiting;
    try {
      isWaiting = sender.write(element, context);
    } catch (RecordMapper.RecordException e) {
      handler.handle(e.failed);
      return;
    }
    if (isWaiting && !hasTimer) {
      hasTimer = true;
      time.registerTimer(time.getCurrentProcessingTime() + BATCH_MILLIS, this::onTimer);
    }
  }

  private void onTimer(long now) throws IOException, InterruptedException {
    hasTimer = false;
    if (!isClosed) {
      sender.send();
    }
  }

  @Override
  public void flush(boolean endOfInput) throws IOException, InterruptedException {
    sender.flush();
    handler.flush();
  }

  @Override
  public void onFailedTask(String queue, byte[] task, String message, String cause)
      throws IOException {
    FailedTask failed = FailedTask.of(
        QueueDestination.parse(queue), Task.parseFrom(task), message, new IOException(cause));
    try {
      handler.handle(failed);
    } catch (RuntimeException e) {
      throw new IOException(
          "the failed-task handler for " + failed.getDestination() + " failed", e);
    }
  }

  @Override
  public void onMetrics(Map<String, Long> values) {
    sender.metrics().onMetrics(values);
  }

  @Override
  public void close() throws Exception {
    isClosed = true;
    try (AutoCloseable last = handler::close) {
      sender.close();
    }
  }

  private static final class HandlerContext implements DeliveryContext {
    private final int subtaskIndex;
    private final MetricGroup group;
    private final DeliveryMode mode;

    HandlerContext(int subtaskIndex, MetricGroup group, DeliveryMode mode) {
      this.subtaskIndex = subtaskIndex;
      this.group = group;
      this.mode = mode;
    }

    @Override
    public DeliveryMode getDeliveryMode() {
      return mode;
    }

    @Override
    public int getSubtaskIndex() {
      return subtaskIndex;
    }

    @Override
    public MetricGroup getMetricGroup() {
      return group;
    }
  }
}
