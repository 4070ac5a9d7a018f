// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.protobuf.FieldMask;
import io.grpc.Deadline;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.flink.util.TimeUtils;

/**
 * Verifies that a queue keeps the names of deleted tasks as long as the sink assumes. Transient
 * failures are retried within the request timeout, NOT_FOUND within the budget that creates have.
 */
final class RetentionCheck implements CallWindow.Call {
  private static final Duration TTL_DEFAULT = Duration.ofHours(1);
  private static final long FIRST_BACKOFF_MILLIS = 50;

  private final SinkSettings settings;
  private final TasksClient client;
  private final RetryBudgets budgets;
  private Deadline deadline; // null: the next attempt starts a new request timeout
  private long backoffMillis;
  private volatile Duration ttl;

  private RetentionCheck(SinkSettings settings, TasksClient client) {
    this.settings = settings;
    this.client = client;
    budgets = new RetryBudgets(settings);
  }

  static void run(SinkSettings settings, TasksClient client, MetricSet metrics)
      throws IOException, InterruptedException {
    CallWindow window = new CallWindow(client.executor(), metrics);
    try {
      window.start(new RetentionCheck(settings, client));
      window.await(window::isEmpty);
    } finally {
      window.close();
    }
  }

  @Override
  public boolean admit() {
    if (deadline == null) {
      deadline = Deadline.after(settings.requestTimeout.toNanos(), TimeUnit.NANOSECONDS);
      backoffMillis = FIRST_BACKOFF_MILLIS / 2;
    }
    return true;
  }

  @Override
  public void send(Consumer<Status> done) throws IOException {
    client.readQueue(settings.queue, FieldMask.getDefaultInstance(), deadline, (queue, status) -> {
      ttl = queue == null || !queue.hasTombstoneTtl()
          ? TTL_DEFAULT
          : Duration.ofSeconds(
                queue.getTombstoneTtl().getSeconds(), queue.getTombstoneTtl().getNanos());
      done.accept(status);
    });
  }

  @Override
  public long onResult(Status status) throws IOException {
    if (status.isOk()) {
      checkTtl();
      return CallWindow.NO_RETRY;
    }
    String hint = "";
    if (Statuses.isTransient(status)) {
      backoffMillis *= 2;
      if (backoffMillis < deadline.timeRemaining(TimeUnit.MILLISECONDS)) {
        return backoffMillis;
      }
    } else if (status.getCode() == Status.Code.NOT_FOUND) {
      deadline = null;
      long millis = budgets.backoffAfter(status);
      if (millis != CallWindow.NO_RETRY) {
        return millis;
      }
      throw new IOException(
          "queue " + settings.queue + " was not found (NOT_FOUND)" + RetryBudgets.NOT_FOUND_HINT,
          status.getCause());
    } else if (status.getCode() == Status.Code.PERMISSION_DENIED) {
      hint = "; it needs the permission cloudtasks.queues.get";
    }
    throw new IOException("reading how long queue " + settings.queue
            + " keeps task names failed with " + status.getCode() + hint,
        status.getCause());
  }

  private void checkTtl() throws IOException {
    if (ttl.compareTo(settings.nameRetention) < 0) {
      throw new IOException("queue " + settings.queue + ": tombstoneTtl is shorter ("
          + TimeUtils.formatWithHighestUnit(ttl) + ") than the nameRetention of the sink ("
          + TimeUtils.formatWithHighestUnit(settings.nameRetention)
          + "); a name could be free again while its task may still be sent");
    }
  }
}
