// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.HttpMethod;
import com.google.cloud.tasks.v2.HttpRequest;
import com.google.cloud.tasks.v2.Task;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import sluice.flink.delivery.EncodedTasks;
import sluice.flink.delivery.SelectedDelivery;
import sluice.flink.options.DeliveryMode;
import sluice.flink.sink.QueueDestination;

/**
 * The contract of {@link TaskDelivery}: each test of a subclass runs with the native and with the
 * Java delivery, against a real server and without Flink.
 */
@Tag("cluster")
@Tag("contract")
@Timeout(300)
@ExtendWith(SharedServices.class)
@ParameterizedClass
@EnumSource(names = {"NATIVE", "JAVA"})
abstract class DeliveryContract {
  static final int ORDERED_TASKS = 600;

  @Parameter DeliveryMode mode;

  final Map<String, String> options = new HashMap<>();
  final Map<String, Long> metrics = new ConcurrentHashMap<>();
  SluiceServer server;
  QueueDestination queue;

  @BeforeEach
  void createQueue(SluiceServer shared) throws Exception {
    server = shared;
    queue = server.pausedQueue();
    options.put("endpoint", server.address());
  }

  @AfterEach
  void removeFaults() throws Exception {
    server.removeFaults();
  }

  SelectedDelivery delivery() {
    return new SelectedDelivery(mode);
  }

  void set(String key, Object value) {
    options.put(
        key, value instanceof Duration time ? Long.toString(time.toNanos()) : value.toString());
  }

  void retryQuickly() {
    for (String prefix : List.of("sink.recovery.", "sink.recovery.not-found.")) {
      set(prefix + "initial-backoff", Duration.ofMillis(1));
      set(prefix + "max-backoff", Duration.ofMillis(4));
    }
  }

  /** The next creates fail without effect. */
  void failCreates(String code, int count) throws Exception {
    server.addFault(queue, failure(code, count));
  }

  static String failure(String code, int count) {
    return "\"when\":\"before_commit\",\"action\":\"fail\",\"code\":\"" + code
        + "\",\"count\":" + count;
  }

  /** The next call takes effect, but gets no response. */
  static String lostResponse() {
    return "\"when\":\"after_commit\",\"action\":\"drop_reply\",\"count\":1";
  }

  static Task task(String body) {
    return task("http://h/", body);
  }

  /** The server refuses it, for the length of its URL. An at-least-once writer does not. */
  static Task invalidTask(String body) {
    return task("http://h/"
            + "a".repeat(3000),
        body);
  }

  private static Task task(String url, String body) {
    return Task.newBuilder()
        .setHttpRequest(HttpRequest.newBuilder()
                .setUrl(url)
                .setHttpMethod(HttpMethod.POST)
                .setBody(ByteString.copyFromUtf8(body)))
        .build();
  }

  /** Makes the queue ordered, and returns tasks of three keys. Some of their calls will fail. */
  Task[] tasksForOrderedQueue() throws Exception {
    orderQueue();
    failCreates("UNAVAILABLE", 5);
    server.addFault("BatchCreateTasks", queue.toQueuePath(),
        "\"when\":\"after_commit\",\"action\":\"fail\",\"code\":\"UNAVAILABLE\",\"count\":2");
    Task[] tasks = new Task[ORDERED_TASKS];
    for (int i = 0; i < tasks.length; i++) {
      tasks[i] = withHeader(task(i % 3 + "-" + (1000 + i)), "Sluice-Key", "key" + i % 3);
    }
    return tasks;
  }

  void orderQueue() throws Exception {
    server.call("PATCH", "v2/" + queue.toQueuePath() + "?updateMask=httpTarget",
        "{\"httpTarget\":{\"headerOverrides\":[{\"header\":"
            + "{\"key\":\"Sluice-Flow-Control\",\"value\":\"ordered\"}}]}}");
  }

  static Task withHeader(Task task, String name, String value) {
    Task.Builder changed = task.toBuilder();
    changed.getHttpRequestBuilder().putHeaders(name, value);
    return changed.build();
  }

  /** Makes the queue ordered, and returns tasks that will share a batch, after a first one. */
  Task[] tasksAround(Task middle) throws Exception {
    orderQueue();
    failCreates("UNAVAILABLE", 2); // so that the others wait behind the first
    return new Task[] {task("a"), task("b"), middle, task("d"), task("e"), task("f"), task("g")};
  }

  void assertEachKeyInOrder() throws Exception {
    List<String> byKey = server.bodies(queue);
    assertEquals(ORDERED_TASKS, byKey.size());
    byKey.sort(Comparator.comparingInt(body -> body.charAt(0))); // which is stable
    assertEquals(bodies(), byKey);
    assertEquals(7, server.faultHits(), "two batches have lost their response");
  }

  EncodedTasks batch(String key, Task... tasks) {
    EncodedTasks batch = new EncodedTasks();
    for (Task task : tasks) {
      batch.add(queue.toQueuePath(), key, task);
    }
    return batch;
  }

  List<String> bodies() throws Exception {
    return OrdersJob.sorted(server.bodies(queue));
  }

  long errors(String code) {
    return metrics.getOrDefault("errorClass." + code + ".errors", 0L);
  }

  static String assertFails(Executable call, String... words) {
    String message = assertThrows(IOException.class, call).getMessage();
    for (String word : words) {
      assertTrue(message.contains(word), message);
    }
    return message;
  }

  static void waitUntil(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      Thread.sleep(5);
    }
  }

  /** Interrupts a call once it has reached a state, as Flink does when it cancels a task. */
  static void assertInterruptible(Callable<?> call, Callable<Boolean> state) throws Exception {
    FutureTask<?> result = new FutureTask<>(call);
    Thread thread = new Thread(result);
    thread.start();
    waitUntil(() -> result.isDone() || state.call());
    thread.interrupt();
    assertInstanceOf(
        InterruptedException.class, assertThrows(ExecutionException.class, result::get).getCause());
  }
}
