// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.cloud.tasks.v2.Task;
import com.google.cloud.tasks.v2beta3.HttpTarget;
import com.google.cloud.tasks.v2beta3.Queue;
import io.grpc.Deadline;
import io.grpc.Status;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks a Sluice server whether a queue is ordered, and remembers the answer. Google has no such
 * queues, and is not asked. While the server is unreachable or lacks the queue, the queue counts as
 * ordered. If the server denies the question, the queue counts as not ordered for a minute. Only
 * the task thread may call.
 */
final class OrderCheck {
  private static final Logger LOG = LoggerFactory.getLogger(OrderCheck.class);
  private static final long QUESTION_SECONDS = 2;
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long DENIAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int ANSWERS_MAX = 100_000; // all are then forgotten

  private final boolean isGoogle;
  private final TasksClient client;
  private final Map<String, Boolean> answers = new HashMap<>();
  private final Map<String, Long> deniedAtNanos = new HashMap<>();
  private long askAtNanos = System.nanoTime();

  OrderCheck(SinkSettings settings, TasksClient client) {
    isGoogle = settings.service.isGoogle();
    this.client = client;
  }

  /** Tasks without the header share one key, because the queue may send them to the same host. */
  static String keyOf(Task task) {
    Map<String, String> headers = task.hasHttpRequest()
        ? task.getHttpRequest().getHeadersMap()
        : task.getAppEngineHttpRequest().getHeadersMap();
    for (Map.Entry<String, String> header : headers.entrySet()) {
      if (header.getKey().equalsIgnoreCase("Sluice-Key")) {
        return header.getValue().trim();
      }
    }
    return "";
  }

  /** May block for two seconds. */
  boolean isOrdered(String queue) throws IOException, InterruptedException {
    if (isGoogle) {
      return false;
    }
    Boolean known = answers.get(queue);
    if (known != null) {
      return known;
    }
    Long deniedAt = deniedAtNanos.get(queue);
    if (deniedAt == null ? System.nanoTime() - askAtNanos < 0
                         : System.nanoTime() - deniedAt < DENIAL_NANOS) {
      return deniedAt == null;
    }
    return ask(queue, deniedAt != null);
  }

  private boolean ask(String queue, boolean wasDenied) throws IOException, InterruptedException {
    BlockingQueue<Map.Entry<Status, Boolean>> replies = new ArrayBlockingQueue<>(1);
    client.readQueue(queue, TasksClient.ORDER_QUESTION,
        Deadline.after(QUESTION_SECONDS, TimeUnit.SECONDS),
        (read, result) -> replies.add(Map.entry(result, result.isOk() && hasOrder(read))));
    Map.Entry<Status, Boolean> reply = replies.take();
    Status status = reply.getKey();
    boolean mayPass = Statuses.isTransient(status) || status.getCode() == Status.Code.NOT_FOUND
        || status.getCode() == Status.Code.UNAUTHENTICATED;
    if (mayPass && !wasDenied) {
      askAtNanos = System.nanoTime() + PAUSE_NANOS;
      return true;
    }
    if (answers.size() + deniedAtNanos.size() >= ANSWERS_MAX) {
      answers.clear();
      deniedAtNanos.clear();
    }
    if (!mayPass && status.getCode() != Status.Code.PERMISSION_DENIED) {
      answers.put(queue, reply.getValue());
    } else if (deniedAtNanos.put(queue, System.nanoTime()) == null) {
      LOG.warn("the server does not tell whether queue {} is ordered, so tasks are created in "
              + "any order; the sink needs the permission cloudtasks.tasks.create, and up to "
              + "Sluice 0.10.0 also cloudtasks.queues.get",
          queue);
    }
    return reply.getValue();
  }

  private static boolean hasOrder(Queue queue) {
    for (HttpTarget.HeaderOverride each : queue.getHttpTarget().getHeaderOverridesList()) {
      if (each.getHeader().getKey().equalsIgnoreCase("Sluice-Flow-Control")
          && Arrays.asList(each.getHeader().getValue().split("[ \t]", -1)).contains("ordered")) {
        return true;
      }
    }
    return false;
  }
}
