// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.cloud.tasks.v2.Task;
import io.grpc.Deadline;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import sluice.flink.delivery.EncodedTasks;
import sluice.flink.delivery.TaskDelivery;

/** At least once: creates tasks as their records arrive. */
final class EagerWriter implements TaskDelivery.Writer {
  private static final int HELD_MAX = 100;
  private static final long CREATE_SECONDS = 20;

  private final SinkSettings settings;
  private final TasksClient client;
  private final MetricSet metrics;
  private final TaskDelivery.Listener listener;
  private final CallWindow window;
  private final OrderCheck order;
  private final TaskNames names = new TaskNames();
  private final AtomicLong recordsSent;
  private final AtomicLong bytesSent;
  private final AtomicLong sendErrors;
  private final AtomicLong deduplicated;

  // Guarded by the window. Refused tasks wait here for the task thread, which calls the listener.
  // The startup guard holds them until the service has accepted a task.
  private final Queue<Create> refused = new ArrayDeque<>();
  private boolean isGuarding;

  EagerWriter(SinkSettings settings, TasksClient client, MetricSet metrics,
      TaskDelivery.Listener listener) {
    this.settings = settings;
    this.client = client;
    this.metrics = metrics;
    this.listener = listener;
    window = new CallWindow(client.executor(), client, metrics);
    order = new OrderCheck(settings, client);
    isGuarding = settings.hasStartupGuard;
    recordsSent = metrics.counter("numRecordsSend");
    bytesSent = metrics.counter("numBytesSend");
    sendErrors = metrics.counter("numRecordsSendErrors");
    deduplicated = metrics.counter("tasksDeduplicated");
    metrics.counter("recordsSkipped"); // the sink counts these
    metrics.gauge("inFlightTasks", window::inFlight);
    metrics.gauge("parkedTasks", window::parked);
    if (isGuarding) {
      metrics.gauge("heldTasks", this::held);
    }
  }

  @Override
  public void write(EncodedTasks batch) throws IOException, InterruptedException {
    batch.forEach(this::writeTask);
    metrics.reportIfDue();
  }

  private void writeTask(String queue, byte[] key, Task unnamed)
      throws IOException, InterruptedException {
    Task task =
        key.length == 0 ? unnamed : unnamed.toBuilder().setName(names.ofKey(queue, key)).build();
    await(this::hasRoom);
    String orderKey = order.isOrdered(queue) ? OrderCheck.keyOf(task) : null;
    recordsSent.incrementAndGet();
    bytesSent.addAndGet(task.getSerializedSize());
    if (settings.countsPerDestination) {
      metrics.countForQueue(queue, 1, 0);
    }
    window.start(new Create(queue, task), orderKey);
  }

  private boolean hasRoom() {
    return window.size() < settings.maxInFlight
        && !(isGuarding && window.size() + refused.size() >= HELD_MAX);
  }

  private int held() {
    synchronized (window) {
      return isGuarding ? refused.size() : 0;
    }
  }

  private boolean hasRefusalToReport() {
    return !isGuarding && !refused.isEmpty();
  }

  /** Waits for a condition that only this thread can end, and reports refused tasks meanwhile. */
  private void await(BooleanSupplier condition) throws IOException, InterruptedException {
    while (true) {
      window.await(() -> hasRefusalToReport() || condition.getAsBoolean());
      Create create;
      synchronized (window) {
        if (!hasRefusalToReport()) {
          return;
        }
        create = refused.remove();
      }
      sendErrors.incrementAndGet();
      if (settings.countsPerDestination) {
        metrics.countForQueue(create.queue, 0, 1);
      }
      try {
        listener.onFailedTask(create.queue, create.task.toByteArray(),
            "CreateTask failed with INVALID_ARGUMENT", Statuses.describe(create.refusal));
      } catch (IOException | RuntimeException e) {
        metrics.report();
        throw e;
      }
    }
  }

  @Override
  public void flush() throws IOException, InterruptedException {
    await(window::isEmpty);
    metrics.report();
    synchronized (window) {
      if (held() > 0) { // the checkpoint would cover records that are neither created nor handled
        throw guardFailure();
      }
    }
  }

  private IOException guardFailure() {
    Create first = refused.element();
    return new IOException("startup guard: the service refused " + refused.size()
        + (" task(s) and created none, so the configuration is probably wrong; the first refusal, "
            + "on ")
        + first.queue + ": " + Statuses.describe(first.refusal));
  }

  @Override
  public List<byte[]> takeStaged() {
    return List.of();
  }

  @Override
  public void close() {
    window.close();
    client.close();
  }

  private final class Create implements CallWindow.Create {
    final String queue;
    final Task task;
    final RetryBudgets budgets = new RetryBudgets(settings);
    Status refusal;

    Create(String queue, Task task) {
      this.queue = queue;
      this.task = task;
    }

    @Override
    public String queue() {
      return queue;
    }

    @Override
    public Task task() {
      return task;
    }

    @Override
    public Deadline deadline() {
      return Deadline.after(CREATE_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void send(Consumer<Status> done) {
      client.create(queue, task, deadline(), done);
    }

    @Override
    public long onResult(Status status) throws IOException {
      boolean existed = status.getCode() == Status.Code.ALREADY_EXISTS && !task.getName().isEmpty();
      if (status.isOk() || existed) {
        deduplicated.addAndGet(existed ? 1 : 0);
        isGuarding = false;
        return CallWindow.NO_RETRY;
      }
      metrics.counter(Statuses.errorCounter(status)).incrementAndGet();
      if (status.getCode() == Status.Code.INVALID_ARGUMENT) {
        refusal = status;
        refused.add(this);
        if (held() == HELD_MAX) {
          throw guardFailure();
        }
        return CallWindow.NO_RETRY;
      }
      long backoffMillis = budgets.backoffAfter(status);
      if (backoffMillis == CallWindow.NO_RETRY) {
        throw new IOException(
            "creating a task on " + queue + outcome(status) + ": " + Statuses.describe(status),
            status.getCause());
      }
      return backoffMillis;
    }

    private String outcome(Status status) {
      String repeated = " kept failing with " + status.getCode() + " after ";
      if (Statuses.isTransient(status)) {
        return repeated + budgets.transientFailures() + " attempt(s)";
      }
      if (status.getCode() == Status.Code.NOT_FOUND) {
        return repeated + budgets.notFoundFailures() + " attempt(s)" + RetryBudgets.NOT_FOUND_HINT;
      }
      return status.getCode() == Status.Code.ALREADY_EXISTS
          ? " failed, although the task has no name"
          : " failed";
    }
  }
}
