// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.cloud.tasks.v2.Task;
import io.grpc.Deadline;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The calls that are in flight, or wait for a retry or for their key. Those that wait are sent by
 * the I/O thread, so they continue while the task thread is elsewhere. The first failure is final,
 * and is thrown by the next wait.
 *
 * <p>The create that has the turn of its key takes those that wait behind it along, in one batch.
 * They stay in their line until the batch has their outcome, so a failed call leaves the line as it
 * was. These are the rules of lib/sink/src/key_batch.h.
 *
 * <p>The monitor of the window also guards what its calls and the conditions of waits touch. One
 * thread at a time may wait.
 */
final class CallWindow {
  static final long NO_RETRY = -1;
  // A smaller batch costs the server more CPU time than single creates do.
  private static final int BATCH_LINE_MIN = 5;

  /** An exception of any method fails the window. */
  interface Call {
    /** Runs before each attempt, with the monitor. False ends the call without that attempt. */
    default boolean admit() throws IOException {
      return true;
    }

    /** Starts an attempt, without the monitor. */
    void send(Consumer<Status> done) throws IOException;

    /** Runs with the monitor. Returns the backoff in milliseconds, or {@link #NO_RETRY}. */
    long onResult(Status status) throws IOException;
  }

  /** A call that creates a task. In a batch, it gets its result without its own {@link #send}. */
  interface Create extends Call {
    String queue();

    Task task();

    /** The deadline of the attempt that has just been admitted. */
    Deadline deadline();

    /** Runs with the monitor. Whether the attempt of an earlier create may include this one. */
    default boolean join() {
      return true;
    }
  }

  /** The creates of one key of one queue. */
  private static final class Line {
    final List<String> id;
    final Queue<Create> waiting = new ArrayDeque<>();
    Create first; // which has the turn
    TaskBatch batch; // that `first` leads, or null
    // Whether the last call has failed. The next one is then a single create, because failures
    // often come in a row, and each would waste the rest of a batch.
    boolean hasFailed;
    boolean mayExist; // whether an earlier attempt of the batch may have taken effect

    Line(List<String> id, Create first) {
      this.id = id;
      this.first = first;
    }
  }

  private final TasksClient client;
  private final ScheduledExecutorService executor;
  private final MetricSet metrics;
  private final Map<List<String>, Line> lines = new HashMap<>();
  private final BatchAllowance allowance = new BatchAllowance();
  private int waitingForKey;
  private int inFlight;
  private int parked;
  private Throwable failure;
  private BooleanSupplier awaited; // null while no thread waits

  /** For calls without a key. */
  CallWindow(ScheduledExecutorService executor, MetricSet metrics) {
    this(executor, null, metrics);
  }

  /** The client sends the batches. */
  CallWindow(ScheduledExecutorService executor, TasksClient client, MetricSet metrics) {
    this.client = client;
    this.executor = executor;
    this.metrics = metrics;
  }

  synchronized int inFlight() {
    return inFlight;
  }

  synchronized int parked() {
    return parked;
  }

  synchronized int size() {
    return inFlight + parked + waitingForKey;
  }

  synchronized boolean isEmpty() {
    return size() == 0;
  }

  /** Never waits: callers limit the size with {@link #await}. */
  void start(Call call) {
    attempt(call, null, false);
  }

  /** Tasks with the same queue and key are created in the order of their start. Null: no order. */
  void start(Create create, String key) {
    Line line = key == null ? null : beginTurn(create, List.of(create.queue(), key));
    if (key == null || line != null) {
      attempt(create, line, false);
    }
  }

  /** Returns null if the create has to wait for an earlier one. */
  private synchronized Line beginTurn(Create create, List<String> id) {
    Line line = lines.get(id);
    if (line == null) {
      line = new Line(id, create);
      lines.put(id, line);
      return line;
    }
    line.waiting.add(create);
    waitingForKey++;
    return null;
  }

  /** Lets the next create of the key begin. */
  private synchronized void passTurn(Line line) {
    if (line == null || failure != null) {
      return;
    }
    if (line.waiting.isEmpty()) {
      lines.remove(line.id);
      return;
    }
    advance(line);
    park(line.first, line, 0);
  }

  private synchronized void advance(Line line) {
    line.first = line.waiting.remove();
    waitingForKey--;
  }

  private synchronized void park(Call call, Line line, long millis) {
    parked++;
    executor.schedule(() -> attempt(call, line, true), millis, TimeUnit.MILLISECONDS);
  }

  /** The line is null for a call without a key. */
  private void attempt(Call call, Line line, boolean isParked) {
    try {
      if (!admit(call, line, isParked)) {
        return;
      }
      TaskBatch batch = line == null ? null : batchOf(line);
      if (batch == null) {
        call.send(status -> onResult(call, line, status, List.of()));
      } else {
        client.create(batch, line.first.deadline(),
            (status, outcomes) -> onResult(call, line, status, outcomes));
      }
    } catch (Throwable e) { // the I/O thread would swallow it
      fail(e);
    }
  }

  private synchronized boolean admit(Call call, Line line, boolean isParked) {
    if (isParked) {
      parked--;
    }
    boolean isAdmitted = false;
    try {
      isAdmitted = failure == null && call.admit();
    } catch (Throwable e) { // before the monitor is released, or an empty window looks like success
      fail(e);
    }
    if (isAdmitted) {
      inFlight++;
    } else {
      passTurn(line);
    }
    wakeIfDue();
    return isAdmitted;
  }

  /** Returns null if the first create of the line has to go alone. */
  private synchronized TaskBatch batchOf(Line line) {
    if (line.batch != null || line.hasFailed || line.waiting.size() < BATCH_LINE_MIN) {
      return line.batch;
    }
    TaskBatch batch = new TaskBatch(line.first.queue(), allowance.bytesLeft());
    batch.add(line.first.task());
    for (Create each : line.waiting) {
      if (!batch.hasRoomFor(each.task()) || !each.join()) {
        break;
      }
      batch.add(each.task());
    }
    if (batch.size() > 1) {
      line.batch = batch;
      allowance.hold(batch);
    }
    return line.batch;
  }

  /** Only a batch that has succeeded has outcomes. */
  private synchronized void onResult(Call call, Line line, Status status, List<Status> outcomes) {
    inFlight--;
    if (failure != null) {
      return;
    }
    try {
      if (line == null || line.batch == null) {
        onOutcome(call, line, status);
      } else {
        onBatchResult(line, status, outcomes);
      }
      wakeIfDue();
    } catch (Throwable e) {
      fail(e);
    }
  }

  private synchronized void onBatchResult(Line line, Status status, List<Status> outcomes)
      throws IOException {
    boolean isTransient = Statuses.isTransient(status);
    // With these two codes, a server says that it has no ordered batches.
    boolean lacksBatches = status.getCode() == Status.Code.INVALID_ARGUMENT
        || status.getCode() == Status.Code.UNIMPLEMENTED;
    // A gateway reports a message that is too large as RESOURCE_EXHAUSTED.
    boolean singlesMayPass = !isTransient || status.getCode() == Status.Code.RESOURCE_EXHAUSTED;
    boolean isRefused = !status.isOk() && (line.mayExist ? lacksBatches : singlesMayPass);
    // Only the same call with the same id keeps unnamed tasks from being created again.
    line.mayExist = !status.isOk() && !isRefused && line.batch.hasId();
    if (!line.mayExist) {
      allowance.release(line.batch);
      line.batch = null;
    }
    if (isRefused) {
      allowance.onRefused();
    }
    if (status.isOk()) {
      allowance.onAccepted();
      // All tasks but the last exist, so each hands its turn straight to the next.
      for (Status outcome : outcomes.subList(0, outcomes.size() - 1)) {
        line.first.onResult(outcome);
        advance(line);
      }
      onOutcome(line.first, line, outcomes.get(outcomes.size() - 1));
    } else if (!isRefused || isTransient) {
      onOutcome(line.first, line, status);
    } else {
      if (!lacksBatches) {
        metrics.counter(Statuses.errorCounter(status)).incrementAndGet();
      }
      line.hasFailed = true; // a single create finds out what this means
      park(line.first, line, 0);
    }
  }

  private synchronized void onOutcome(Call call, Line line, Status status) throws IOException {
    long backoffMillis = call.onResult(status);
    if (backoffMillis == NO_RETRY) {
      passTurn(line);
    } else {
      park(call, line, backoffMillis);
    }
    if (line != null) {
      line.hasFailed = !Statuses.taskExists(status);
    }
  }

  private synchronized void wakeIfDue() {
    if (awaited != null && awaited.getAsBoolean()) {
      awaited = null;
      notifyAll();
    }
  }

  synchronized void fail(Throwable cause) {
    if (failure == null) {
      failure = cause;
      notifyAll();
    }
  }

  void await(BooleanSupplier condition) throws IOException, InterruptedException {
    await(condition, Long.MAX_VALUE);
  }

  /** Returns false after the timeout. Reports metrics while it waits, and before it throws. */
  boolean await(BooleanSupplier condition, long timeoutNanos)
      throws IOException, InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    long begin = System.nanoTime();
    while (true) {
      Throwable cause;
      synchronized (this) {
        cause = failure;
        if (cause == null) {
          if (condition.getAsBoolean()) {
            return true;
          }
          long left = timeoutNanos - (System.nanoTime() - begin);
          if (left <= 0) {
            return false;
          }
          awaited = condition;
          try {
            TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, MetricSet.INTERVAL_NANOS));
          } finally {
            awaited = null;
          }
        }
      }
      if (cause != null) {
        metrics.report();
        throw cause instanceof IOException ? (IOException) cause : new IOException(cause);
      }
      metrics.reportIfDue();
    }
  }

  /** Stops retries, and ignores the results that are still to come. */
  void close() {
    fail(new IOException("the delivery is closed"));
  }
}
