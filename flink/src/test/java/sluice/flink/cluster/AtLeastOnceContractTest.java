// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.Task;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sluice.flink.delivery.EncodedTasks;
import sluice.flink.delivery.TaskDelivery;
import sluice.flink.sink.QueueDestination;

class AtLeastOnceContractTest extends DeliveryContract {
  private final List<String> refused = new ArrayList<>(); // their bodies

  private TaskDelivery.Writer open() throws IOException, InterruptedException {
    return delivery().openWriter(options, new TaskDelivery.Listener() {
      @Override
      public void onFailedTask(String path, byte[] task, String message, String cause)
          throws IOException {
        assertEquals(queue.toQueuePath(), path);
        assertEquals("CreateTask failed with INVALID_ARGUMENT", message);
        assertTrue(cause.startsWith("INVALID_ARGUMENT "), cause);
        refused.add(Task.parseFrom(task).getHttpRequest().getBody().toStringUtf8());
      }

      @Override
      public void onMetrics(Map<String, Long> values) {
        metrics.putAll(values);
      }
    });
  }

  private void deliver(EncodedTasks batch) throws IOException, InterruptedException {
    try (TaskDelivery.Writer writer = open()) {
      writer.write(batch);
      writer.flush();
      assertEquals(List.of(), writer.takeStaged());
    }
  }

  @Test
  void metricsAreKnownFromTheStart() throws Exception {
    open().close();
    assertEquals(Set.of("numRecordsSend", "numBytesSend", "numRecordsSendErrors", "recordsSkipped",
                     "tasksDeduplicated", "inFlightTasks", "parkedTasks"),
        metrics.keySet());
  }

  @Test
  void anOrderedQueueGetsTheTasksOfEachKeyInOrder() throws Exception {
    deliver(batch("", tasksForOrderedQueue()));
    assertEachKeyInOrder();
    assertEquals(Long.valueOf(ORDERED_TASKS), metrics.get("numRecordsSend"));
  }

  @Test
  void aRefusedTaskOfABatchFailsAlone() throws Exception {
    deliver(batch("", tasksAround(invalidTask("c"))));
    assertEquals(List.of("c"), refused);
    assertEquals(List.of("a", "b", "d", "e", "f", "g"), server.bodies(queue));
  }

  @Test
  void nothingOvertakesATaskThatFailsTheJob() throws Exception {
    Task[] tasks = tasksAround(withHeader(task("c"), "Sluice-Sign", "missing"));
    assertFails(() -> deliver(batch("", tasks)), "FAILED_PRECONDITION");
    assertEquals(List.of("a", "b"), server.bodies(queue));
  }

  @Test
  void aServerWithoutOrderedBatchesIsSeldomAskedForOne() throws Exception {
    Task[] tasks = tasksForOrderedQueue();
    server.removeFaults();
    server.addFault("BatchCreateTasks", queue.toQueuePath(), failure("INVALID_ARGUMENT", 1000));
    deliver(batch("",
        Arrays.stream(tasks)
            .filter(task -> task.getHttpRequest().getBody().byteAt(0) == '0')
            .toArray(Task[] ::new)));
    assertEquals(ORDERED_TASKS / 3, bodies().size());
    assertEquals(bodies(), server.bodies(queue));
    assertTrue(server.faultHits() > 0 && server.faultHits() < 8);
  }

  @Test
  void aKeyIsOneTaskInEachQueue() throws Exception {
    set("client-metrics", true);
    set("sink.channel-pool-size", 2);
    QueueDestination refunds = server.pausedQueue();
    EncodedTasks batch = batch("", task("a"), task("a"));
    batch.add(queue.toQueuePath(), "order-1", task("b"));
    batch.add(refunds.toQueuePath(), "order-1", task("b"));
    batch.add(queue.toQueuePath(), "order-1", task("b"));
    deliver(batch);
    String digest = "0bafe22156d2698c143b86040446d366ead863ba600d5c924f3d15c786ef4057";
    assertEquals(List.of(digest), server.ids(refunds));
    assertEquals(List.of("a", "a", "b"), bodies());
    assertTrue(server.ids(queue).contains(digest));
    assertEquals(1L, metrics.get("tasksDeduplicated"));
    assertEquals(5L, metrics.get("numRecordsSend"));
    assertEquals(5L, metrics.get("rpcMethod.CreateTask.operations"));
    assertTrue(metrics.containsKey("rpcMethod.CreateTask.operationTimeMillis"));
    assertEquals(0L, metrics.get("inFlightTasks"));
  }

  @Test
  void anEmulatorGetsTasks() throws Exception {
    set("emulator-endpoint", options.remove("endpoint"));
    deliver(batch("", task("a")));
    assertEquals(List.of("a"), bodies());
  }

  @ParameterizedTest
  @CsvSource({"UNAVAILABLE, UNAVAILABLE", "DEADLINE_EXCEEDED, DEADLINE_EXCEEDED",
      "RESOURCE_EXHAUSTED, RESOURCE_EXHAUSTED", "INTERNAL, INTERNAL", "CANCELLED, UNAVAILABLE",
      "NOT_FOUND, NOT_FOUND"})
  void
  someFailuresAreRetried(String code, String errorClass) throws Exception {
    retryQuickly();
    failCreates(code, 2);
    deliver(batch("", task("a")));
    assertEquals(List.of("a"), bodies());
    assertEquals(2, errors(errorClass));
    assertEquals(1L, metrics.get("numRecordsSend"));
    assertEquals(task("a").getSerializedSize(), metrics.get("numBytesSend"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"PERMISSION_DENIED", "UNAUTHENTICATED", "FAILED_PRECONDITION", "ABORTED",
                   "UNKNOWN", "ALREADY_EXISTS"})
  void
  otherFailuresAreFinal(String code) throws Exception {
    failCreates(code, 1);
    assertFails(() -> deliver(batch("", task("a"))), code, queue.toQueuePath());
    assertEquals(1, errors(code));
    assertEquals(List.of(), bodies());
  }

  @Test
  void theTwoRetryBudgetsAreSeparate() throws Exception {
    retryQuickly();
    set("sink.recovery.max-attempts", 3);
    failCreates("UNAVAILABLE", 2);
    failCreates("NOT_FOUND", 2);
    deliver(batch("", task("a")));
    failCreates("UNAVAILABLE", 3);
    assertFails(() -> deliver(batch("", task("b"))), "UNAVAILABLE after 3 attempt(s)");
    assertEquals(List.of("a"), bodies());
  }

  @Test
  void aMissingQueueFailsAfterItsAttempts() throws Exception {
    retryQuickly();
    set("sink.recovery.not-found.max-attempts", 2);
    queue = QueueDestination.of("test", "local", "missing");
    try (TaskDelivery.Writer writer = open()) {
      writer.write(batch("", task("a")));
      String message = assertFails(writer::flush, "NOT_FOUND after 2 attempt(s)",
          queue.toQueuePath(), "sink.recovery.queue-wake-time");
      assertEquals(message, assertFails(writer::flush));
    }
  }

  @Test
  void theQueueWakeTimeExtendsTheBudgetForNotFound() throws Exception {
    retryQuickly();
    set("sink.recovery.queue-wake-time", Duration.ofMinutes(5));
    failCreates("NOT_FOUND", 10);
    deliver(batch("", task("a")));
    assertEquals(10, errors("NOT_FOUND"));
  }

  @Test
  void aClosedPortIsUnavailable() throws Exception {
    retryQuickly();
    try (Socket bound = new Socket()) {
      bound.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      set("endpoint", "127.0.0.1:" + bound.getLocalPort());
      assertFails(() -> deliver(batch("", task("a"))), "UNAVAILABLE after 8 attempt(s)");
    }
  }

  @Test
  void retriesContinueWithoutFurtherCalls() throws Exception {
    retryQuickly();
    failCreates("UNAVAILABLE", 3);
    try (TaskDelivery.Writer writer = open()) {
      writer.write(batch("", task("a")));
      waitUntil(() -> bodies().equals(List.of("a")));
    }
  }

  @Test
  void aRetryAfterALostResponseIsDeduplicatedByItsKey() throws Exception {
    retryQuickly();
    server.addFault(queue, lostResponse() + ",\"duration\":\"0s\"");
    deliver(batch("key", task("a")));
    assertEquals(List.of("a"), bodies());
    assertEquals(1L, metrics.get("tasksDeduplicated"));
  }

  @Test
  void theWindowLimitsCallsAndAWaitReportsMetricsAndCanBeInterrupted() throws Exception {
    set("sink.in-flight.max-tasks", 1);
    server.addFault(queue, lostResponse());
    assertInterruptible(() -> {
      deliver(batch("", task("a"), task("b")));
      return null;
    }, () -> server.faultHits() == 1 && metrics.getOrDefault("inFlightTasks", 0L) == 1);
    assertEquals(List.of("a"), bodies());
  }

  @Test
  void aRefusedTaskGoesToTheListener() throws Exception {
    set("sink.metrics.per-destination", true);
    deliver(batch("", invalidTask("bad"), task("good")));
    assertEquals(List.of("bad"), refused);
    assertEquals(List.of("good"), bodies());
    assertEquals(1, errors("INVALID_ARGUMENT"));
    assertEquals(1L, metrics.get("numRecordsSendErrors"));
    assertEquals(2L, metrics.get("destination." + queue.toQueuePath() + ".recordsSend"));
    assertEquals(1L, metrics.get("destination." + queue.toQueuePath() + ".sendErrors"));
  }

  private EncodedTasks invalidTasks(int count) {
    return batch("", Collections.nCopies(count, invalidTask("bad")).toArray(new Task[0]));
  }

  @Test
  void theStartupGuardReleasesRefusedTasksAfterTheFirstCreate() throws Exception {
    set("sink.startup-guard", true);
    EncodedTasks batch = invalidTasks(99);
    batch.add(queue.toQueuePath(), "", task("good"));
    batch.add(queue.toQueuePath(), "", invalidTask("bad"));
    deliver(batch);
    assertEquals(100, refused.size());
    assertEquals(0L, metrics.get("heldTasks"));
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "150, 100"})
  void theStartupGuardFailsAtAFlushAndAtItsLimit(int written, long held) {
    set("sink.startup-guard", true);
    assertFails(
        () -> deliver(invalidTasks(written)), "startup guard", "refused " + held + " task(s)");
    assertEquals(List.of(), refused);
    assertEquals(held, metrics.get("heldTasks"));
    assertEquals(held, metrics.get("numRecordsSend"));
  }

  @Test
  void unusableSettingsFailTheOpen() {
    set("tls", true);
    set("tls-root-file", "/nonexistent/roots.pem");
    assertFails(this::open, "/nonexistent/roots.pem");
    options.remove("tls-root-file");
    set("service-account-key-file", "/nonexistent/secret.json");
    assertFalse(assertFails(this::open, "key file could not be loaded").contains("secret"));
    set("sink.colour", "red");
    assertEquals("unknown option 'sink.colour'", assertFails(this::open));
  }
}
