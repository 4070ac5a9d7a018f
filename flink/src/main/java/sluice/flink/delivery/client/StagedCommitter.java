// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.cloud.tasks.v2.Task;
import io.grpc.Deadline;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import sluice.flink.delivery.TaskDelivery;

/**
 * Exactly once: creates the tasks of envelopes. An attempt starts only while the queue still
 * remembers the name of its task, unless the policy for expired envelopes says otherwise (ADR
 * 0011).
 */
final class StagedCommitter implements TaskDelivery.Committer {
  private final SinkSettings settings;
  private final TasksClient client;
  private final MetricSet metrics;
  private final CallWindow window;
  private final OrderCheck order;
  private final ReplayGauges gauges;
  private final AtomicLong expiredFailed;
  private final AtomicLong expiredAssumedCommitted;
  private final AtomicLong expiredDropped;
  private final AtomicLong expiredAuthorized;
  private final AtomicLong deduplicated;
  private IOException refusal; // the first one; guarded by the window

  StagedCommitter(SinkSettings settings, TasksClient client, MetricSet metrics) {
    this.settings = settings;
    this.client = client;
    this.metrics = metrics;
    window = new CallWindow(client.executor(), client, metrics);
    order = new OrderCheck(settings, client);
    gauges = new ReplayGauges(metrics, "currentCommitOldestTaskAgeMillis",
        "currentCommitReplayBudgetMillis", System::currentTimeMillis);
    expiredFailed = metrics.counter("expiredEnvelopesFailed");
    expiredAssumedCommitted = metrics.counter("expiredEnvelopesAssumedCommitted");
    expiredDropped = metrics.counter("expiredEnvelopesDropped");
    expiredAuthorized = metrics.counter("expiredEnvelopeCreatesAuthorized");
    deduplicated = metrics.counter("tasksDeduplicated");
  }

  @Override
  public BitSet commit(List<byte[]> frames) throws IOException, InterruptedException {
    BitSet existed = new BitSet(frames.size()); // guarded by the window
    try {
      countForQueue(0, 0);
      List<Envelope> envelopes = checkHeaders(frames);
      boolean isOrdered = !envelopes.isEmpty() && order.isOrdered(settings.queue);
      for (int i = 0; i < envelopes.size(); i++) {
        window.await(() -> window.size() < settings.maxInFlight);
        Create create = new Create(envelopes.get(i), existed, i);
        window.start(create, isOrdered ? OrderCheck.keyOf(create.task) : null);
        metrics.reportIfDue();
      }
      window.await(window::isEmpty);
      synchronized (window) {
        if (refusal != null) {
          throw refusal;
        }
      }
      return existed;
    } finally {
      gauges.clear();
      metrics.report();
    }
  }

  /** Runs before the first create, so that a foreign envelope is not found halfway through. */
  private List<Envelope> checkHeaders(List<byte[]> frames) throws IOException {
    List<Envelope> envelopes = new ArrayList<>(frames.size());
    for (byte[] frame : frames) {
      Envelope envelope = new Envelope(frame);
      if (!envelope.queue().equals(settings.queue)) {
        throw new IOException("staged committer of queue " + settings.queue
            + ": an envelope belongs to queue " + envelope.queue()
            + "; restore it with its original fixed destination");
      }
      gauges.add(envelope.originMillis, envelope.effectiveDeadlineMillis(settings.windowMillis));
      envelopes.add(envelope);
    }
    return envelopes;
  }

  private void countForQueue(int sent, int errors) {
    if (settings.countsPerDestination) {
      metrics.countForQueue(settings.queue, sent, errors);
    }
  }

  @Override
  public void close() {
    window.close();
    client.close();
  }

  private final class Create implements CallWindow.Create {
    private final Envelope envelope;
    private final Task task;
    private final BitSet existed;
    private final int index;
    private final RetryBudgets budgets = new RetryBudgets(settings);
    private Deadline callDeadline; // of the current attempt
    private boolean wasSent;

    /** Checks the task before the policy for expired envelopes could hide that it is corrupt. */
    Create(Envelope envelope, BitSet existed, int index) throws IOException {
      this.envelope = envelope;
      this.existed = existed;
      this.index = index;
      task = envelope.task();
      if (!StagedTaskChecks.hasStagedName(task, settings.queue)) {
        throw new IOException("staged task: name is not one this sink gave under its queue");
      }
      if (!StagedTaskChecks.hasValidTarget(task)) {
        throw new IOException("staged task violates its target constraints");
      }
    }

    @Override
    public String queue() {
      return settings.queue;
    }

    @Override
    public Task task() {
      return task;
    }

    @Override
    public Deadline deadline() {
      return callDeadline;
    }

    @Override
    public boolean join() {
      if (System.currentTimeMillis() < envelope.effectiveDeadlineMillis(settings.windowMillis)) {
        return true;
      }
      boolean isAuthorized = settings.expiredPolicy.equals("create-anyway");
      expiredAuthorized.addAndGet(isAuthorized ? 1 : 0);
      return isAuthorized;
    }

    @Override
    public boolean admit() throws IOException {
      // The monotonic clock is read first: a stall between the two reads then shortens the call,
      // not the safety margin after the deadline of the envelope.
      callDeadline = Deadline.after(settings.requestTimeout.toNanos(), TimeUnit.NANOSECONDS);
      long now = System.currentTimeMillis();
      long deadline = envelope.effectiveDeadlineMillis(settings.windowMillis);
      if (now >= deadline && !admitExpired(deadline, now)) {
        return false;
      }
      countAsSent();
      return true;
    }

    private void countAsSent() {
      if (!wasSent) {
        wasSent = true;
        countForQueue(1, 0);
      }
    }

    private boolean admitExpired(long deadline, long now) throws IOException {
      switch (settings.expiredPolicy) {
        case "assume-committed":
          expiredAssumedCommitted.incrementAndGet();
          existed.set(index);
          return false;
        case "drop":
          expiredDropped.incrementAndGet();
          return false;
        case "create-anyway":
          expiredAuthorized.incrementAndGet();
          return true;
        default:
          expiredFailed.incrementAndGet();
          throw new IOException("staged envelope expired: queue " + settings.queue + ", origin "
              + envelope.originMillis + " ms, effective deadline " + deadline + " ms, now " + now
              + (" ms; choose an expiredEnvelopePolicy after reading "
                  + "docs/operations/sink-recovery.md"));
      }
    }

    @Override
    public void send(Consumer<Status> done) {
      client.create(settings.queue, task, callDeadline, done);
    }

    @Override
    public long onResult(Status status) throws IOException {
      countAsSent();
      if (status.isOk()) {
        return CallWindow.NO_RETRY;
      }
      if (status.getCode() == Status.Code.ALREADY_EXISTS) {
        deduplicated.incrementAndGet();
        existed.set(index);
        return CallWindow.NO_RETRY;
      }
      metrics.counter(Statuses.errorCounter(status)).incrementAndGet();
      long backoffMillis = budgets.backoffAfter(status);
      if (backoffMillis != CallWindow.NO_RETRY) {
        return backoffMillis;
      }
      countForQueue(0, 1);
      // Other messages of the service may quote the task. The cause is a local error.
      boolean isUnknownSecret = Statuses.isUnknownSecret(status);
      IOException failure = new IOException("staged commit to queue " + settings.queue
              + " failed with " + status.getCode() + ", transientFailures="
              + budgets.transientFailures() + ", notFoundFailures=" + budgets.notFoundFailures()
              + (isUnknownSecret ? ": " + status.getDescription() : ""),
          status.getCause());
      if (status.getCode() != Status.Code.INVALID_ARGUMENT && !isUnknownSecret) {
        throw failure;
      }
      // Only this task is refused. The others are created first, since they could expire.
      if (refusal == null) {
        refusal = failure;
      }
      return CallWindow.NO_RETRY;
    }
  }
}
