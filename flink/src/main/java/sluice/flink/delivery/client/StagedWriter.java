// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.cloud.tasks.v2.Task;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import sluice.flink.delivery.EncodedTasks;
import sluice.flink.delivery.TaskDelivery;

/** Exactly once: names tasks and keeps them as envelopes until the barrier. It makes no calls. */
final class StagedWriter implements TaskDelivery.Writer {
  /** What an envelope adds to its task when the limit in bytes is applied. */
  private static final int OVERHEAD_BYTES = 256;

  private final SinkSettings settings;
  private final MetricSet metrics;
  private final LongSupplier clock;
  private final byte[] queueBytes;
  private final TaskNames names = new TaskNames();
  private final AtomicLong sendErrors;
  private final ReplayGauges gauges;
  private List<byte[]> staged = new ArrayList<>();
  private long stagedBytes;

  /** The clock returns milliseconds since the epoch. */
  StagedWriter(SinkSettings settings, MetricSet metrics, LongSupplier clock) {
    this.settings = settings;
    this.metrics = metrics;
    this.clock = clock;
    queueBytes = settings.queue.getBytes(StandardCharsets.UTF_8);
    sendErrors = metrics.counter("numRecordsSendErrors");
    metrics.counter("recordsSkipped"); // the sink counts these
    gauges =
        new ReplayGauges(metrics, "oldestStagedTaskAgeMillis", "stagedReplayBudgetMillis", clock);
    metrics.gauge("stagedTasks", () -> staged.size());
    metrics.gauge("stagedBytes", () -> stagedBytes);
  }

  @Override
  public void write(EncodedTasks batch) throws IOException, InterruptedException {
    try {
      batch.forEach(this::stage);
    } catch (IOException e) {
      metrics.report();
      throw e;
    }
    metrics.reportIfDue();
  }

  private void stage(String queue, byte[] key, Task unnamed) throws IOException {
    if (!queue.equals(settings.queue)) {
      throw new IOException("a record names another queue than the sink");
    }
    Task task = unnamed.toBuilder()
                    .setName(key.length == 0 ? names.random(queue) : names.ofKey(queue, key))
                    .build();
    // The size comes first: a shorter checkpoint interval does not help a task that never fits.
    int size = task.getSerializedSize();
    if (size > Envelope.TASK_BYTES_MAX) {
      throw refusal(
          "the named task has " + size + " bytes, allowed are 1 to " + Envelope.TASK_BYTES_MAX);
    }
    checkCapacity(size + OVERHEAD_BYTES);
    String fault = StagedTaskChecks.faultOfUrl(task, settings.service.isGoogle());
    if (fault != null) {
      throw refusal("the task violates its target constraints: " + fault);
    }
    if (!StagedTaskChecks.hasValidTarget(task)) {
      throw refusal("the task violates its target constraints");
    }
    long origin = clock.getAsLong();
    long deadline = Math.addExact(origin, settings.windowMillis);
    staged.add(Envelope.encode(queueBytes, origin, deadline, task));
    stagedBytes += size + OVERHEAD_BYTES;
    gauges.add(origin, deadline);
  }

  private IOException refusal(String reason) {
    sendErrors.incrementAndGet();
    return new IOException("staged writer: serialization failed: " + reason);
  }

  private void checkCapacity(int addedBytes) throws IOException {
    if (staged.size() >= settings.maxStagedTasks
        || addedBytes > settings.maxStagedBytes - stagedBytes) {
      throw new IOException("staged writer is full: stagedTasks=" + staged.size()
          + " of sink.staged.max-tasks=" + settings.maxStagedTasks + ", stagedBytes="
          + stagedBytes + " of sink.staged.max-bytes=" + settings.maxStagedBytes
          + ", the next task adds " + addedBytes + " bytes; shorten the"
          + (" checkpoint interval, raise the cap together with the heap, or raise the "
              + "parallelism"));
    }
  }

  @Override
  public void flush() {
    metrics.report();
  }

  @Override
  public List<byte[]> takeStaged() {
    List<byte[]> taken = staged;
    clear();
    metrics.report();
    return taken;
  }

  @Override
  public void close() {
    clear();
  }

  private void clear() {
    staged = new ArrayList<>();
    stagedBytes = 0;
    gauges.clear();
  }
}
