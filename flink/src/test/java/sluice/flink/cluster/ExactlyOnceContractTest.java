// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.AppEngineHttpRequest;
import com.google.cloud.tasks.v2.HttpMethod;
import com.google.cloud.tasks.v2.HttpRequest;
import com.google.cloud.tasks.v2.Task;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sluice.flink.delivery.TaskDelivery;
import sluice.flink.sink.QueueDestination;

class ExactlyOnceContractTest extends DeliveryContract {
  @BeforeEach
  void chooseExactlyOnce() {
    set("sink.delivery-guarantee", "exactly-once");
    set("queue", queue.toQueuePath());
    retryQuickly();
  }

  private List<byte[]> stage(Task... tasks) throws IOException, InterruptedException {
    try (TaskDelivery.Writer writer = delivery().openWriter(options, metrics::putAll)) {
      writer.write(batch("", tasks));
      return writer.takeStaged();
    }
  }

  private BitSet commit(List<byte[]> envelopes) throws IOException, InterruptedException {
    try (TaskDelivery.Committer committer = delivery().openCommitter(options, metrics::putAll)) {
      return committer.commit(envelopes);
    }
  }

  /** With the default request timeout. */
  private void setWindow(Duration window) {
    set("sink.staged.clock-skew-allowance", Duration.ZERO);
    set("sink.staged.name-retention", window.plusSeconds(20));
  }

  private List<byte[]> expiredEnvelope() throws Exception {
    setWindow(Duration.ofMillis(1));
    List<byte[]> envelopes = stage(task("a"));
    long staged = System.currentTimeMillis();
    waitUntil(() -> System.currentTimeMillis() > staged);
    setWindow(Duration.ofMinutes(30)); // which must not revive it
    return envelopes;
  }

  @Test
  void anOrderedQueueGetsTheTasksOfEachKeyInOrder() throws Exception {
    List<byte[]> envelopes = stage(tasksForOrderedQueue());
    commit(envelopes.subList(0, ORDERED_TASKS / 2));
    BitSet existed = commit(envelopes);
    assertEquals(ORDERED_TASKS / 2, existed.get(0, ORDERED_TASKS / 2).cardinality());
    assertEachKeyInOrder();
  }

  @Test
  void aRefusedTaskOfABatchFailsTheCommitAfterTheOthers() throws Exception {
    List<byte[]> envelopes = stage(tasksAround(withHeader(task("c"), "Sluice-Sign", "missing")));
    assertFails(() -> commit(envelopes), "FAILED_PRECONDITION");
    assertEquals(List.of("a", "b", "d", "e", "f", "g"), server.bodies(queue));
  }

  @Test
  void aBatchTakesNoExpiredEnvelopeAlong() throws Exception {
    List<byte[]> expired = expiredEnvelope();
    List<byte[]> envelopes = new ArrayList<>(stage(tasksAround(task("c"))));
    envelopes.addAll(3, expired);
    set("sink.staged.expired-envelope-policy", "drop");
    commit(envelopes);
    assertEquals(List.of("a", "b", "c", "d", "e", "f", "g"), server.bodies(queue));
    assertEquals(1L, metrics.get("expiredEnvelopesDropped"));
  }

  @Test
  void aWriterStagesAndCreatesNothing() throws Exception {
    try (TaskDelivery.Writer writer = delivery().openWriter(options, metrics::putAll)) {
      Map<String, Long> empty =
          Map.of("recordsSkipped", 0L, "numRecordsSendErrors", 0L, "stagedTasks", 0L, "stagedBytes",
              0L, "oldestStagedTaskAgeMillis", -1L, "stagedReplayBudgetMillis", -1L);
      assertEquals(empty, metrics);
      writer.write(batch("", task("a"), task("b")));
      writer.flush();
      Task named = task("a")
                       .toBuilder()
                       .setName(queue.toQueuePath() + "/tasks/"
                           + "0".repeat(32))
                       .build();
      assertEquals(2L, metrics.get("stagedTasks"));
      assertEquals(2L * (named.getSerializedSize() + 256), metrics.get("stagedBytes"));
      assertTrue(metrics.get("oldestStagedTaskAgeMillis") >= 0);
      assertTrue(metrics.get("stagedReplayBudgetMillis") > 0);
      assertEquals(2, writer.takeStaged().size());
      assertEquals(empty, metrics);
      assertEquals(List.of(), writer.takeStaged());
    }
    assertEquals(List.of(), bodies());
  }

  @Test
  void aWriterHasLimits() throws Exception {
    assertFails(() -> stage(task("a".repeat(100_000))), "1 to 100000");
    assertEquals(1L, metrics.get("numRecordsSendErrors"));
    set("sink.staged.max-tasks", 2);
    assertEquals(2, stage(task("a"), task("b")).size());
    assertFails(
        () -> stage(task("a"), task("b"), task("c")), "stagedTasks=2 of sink.staged.max-tasks=2");
    set("sink.staged.max-bytes", 500);
    assertFails(() -> stage(task("a"), task("b")), "stagedTasks=1", "sink.staged.max-bytes=500");
  }

  private static Task http(Consumer<HttpRequest.Builder> change) {
    Task.Builder task = task("a").toBuilder();
    change.accept(task.getHttpRequestBuilder());
    return task.build();
  }

  private static Task appEngine(Consumer<AppEngineHttpRequest.Builder> change) {
    Task.Builder task = Task.newBuilder();
    change.accept(task.getAppEngineHttpRequestBuilder()
            .setHttpMethod(HttpMethod.PUT)
            .setBody(ByteString.copyFromUtf8("a")));
    return task.build();
  }

  @Test
  void aWriterChecksTargets() throws Exception {
    assertEquals(2,
        stage(http(request -> request.setHttpMethod(HttpMethod.PATCH)),
            appEngine(request -> request.setRelativeUri("/a%20b?c=ü")))
            .size());
    for (Task invalid :
        List.of(Task.getDefaultInstance(), http(request -> request.setUrl("ftp://h/")),
            http(request -> request.setHttpMethod(HttpMethod.GET)),
            http(request -> request.clearBody().clearHttpMethod()),
            http(request -> request.getOidcTokenBuilder().setServiceAccountEmail(" ")),
            http(request -> request.getOauthTokenBuilder().setScope("s")),
            appEngine(request -> request.setHttpMethod(HttpMethod.PATCH)),
            appEngine(request -> request.setRelativeUri("//h")),
            appEngine(request -> request.setRelativeUri("/a%2")),
            appEngine(request -> request.setRelativeUri("/a#b")),
            appEngine(request -> request.putHeaders("X-Google-A", "b")),
            appEngine(request -> request.getAppEngineRoutingBuilder().setHost("h")))) {
      assertFails(() -> stage(invalid), "violates its target constraints");
    }
  }

  private static Task to(String url) {
    return http(request -> request.setUrl(url));
  }

  @Test
  void aWriterRefusesAUrlThatTheServerAlwaysRefuses() throws Exception {
    String longest = "http://secret/".concat("a".repeat(2069));
    Map<Task, String> reasons = new HashMap<>();
    reasons.put(to("secret/1"), "does not begin with http://");
    reasons.put(to("https://secret@:80/"), "has no host");
    reasons.put(to("http://secret/\r"), "has a control character");
    reasons.put(to(longest + "a"), "has 2084 characters when encoded; the limit is 2083");
    String uri = "/".concat("é".repeat(348));
    reasons.put(appEngine(request -> request.setRelativeUri(uri)), "has 2089 characters");
    reasons.forEach((task, reason) -> {
      String message = assertFails(() -> stage(task), "the URL " + reason);
      assertFalse(message.contains("secret"), message);
    });
    commit(stage(to(longest), to("http://h/Ann Lee"), to("https://u@[::1]:1/café")));
    assertEquals(List.of("a", "a", "a"), bodies());
  }

  @Test
  void aRepeatedCommitCreatesNothingTwice() throws Exception {
    set("sink.in-flight.max-tasks", 2);
    List<byte[]> envelopes = stage(task("a"), task("b"), task("c"));
    metrics.clear();
    assertEquals("{}", commit(envelopes.subList(1, 2)).toString());
    assertEquals("{1}", commit(envelopes).toString());
    assertEquals(List.of("a", "b", "c"), bodies());
    assertEquals(Map.of("tasksDeduplicated", 1L, "currentCommitOldestTaskAgeMillis", -1L,
                     "currentCommitReplayBudgetMillis", -1L, "expiredEnvelopesFailed", 0L,
                     "expiredEnvelopesAssumedCommitted", 0L, "expiredEnvelopesDropped", 0L,
                     "expiredEnvelopeCreatesAuthorized", 0L),
        metrics);
  }

  @Test
  void aLostResponseIsRetriedAfterTheRequestTimeout() throws Exception {
    set("sink.staged.request-timeout", Duration.ofSeconds(1));
    set("sink.staged.verify-queue-retention", false);
    set("sink.recovery.max-attempts", 100);
    server.addFault(queue, lostResponse());
    assertEquals("{0}", commit(stage(task("a"))).toString());
    assertTrue(errors("DEADLINE_EXCEEDED") >= 1, metrics::toString);
    assertEquals(List.of("a"), bodies());
  }

  @Test
  void aCommitReportsMetricsAndCanBeInterrupted() throws Exception {
    server.addFault(queue, lostResponse());
    List<byte[]> envelopes = stage(task("a"));
    assertInterruptible(()
                            -> commit(envelopes),
        () -> metrics.getOrDefault("currentCommitReplayBudgetMillis", -1L) > 0);
  }

  @Test
  void aCommitHasBothRetryBudgets() throws Exception {
    set("sink.metrics.per-destination", true);
    set("sink.recovery.max-attempts", 4);
    failCreates("NOT_FOUND", 2);
    failCreates("UNAVAILABLE", 4);
    List<byte[]> envelopes = stage(task("a"));
    assertFails(()
                    -> commit(envelopes),
        "failed with UNAVAILABLE, transientFailures=4, notFoundFailures=2");
    assertEquals(1L, metrics.get("destination." + queue.toQueuePath() + ".recordsSend"));
    assertEquals(1L, metrics.get("destination." + queue.toQueuePath() + ".sendErrors"));
    failCreates("NOT_FOUND", 3);
    assertFails(
        () -> commit(envelopes), "failed with NOT_FOUND, transientFailures=0, notFoundFailures=3");
  }

  @Test
  void aRefusedTaskFailsTheCommitAfterTheOthersAreCreated() throws Exception {
    set("sink.in-flight.max-tasks", 1);
    // Only the server finds that these are the same header.
    Task refused = http(request -> request.putHeaders("X-A", "1").putHeaders("x-a", "2"));
    assertEquals("staged commit to queue " + queue.toQueuePath()
            + " failed with INVALID_ARGUMENT, transientFailures=0, notFoundFailures=0",
        assertFails(() -> commit(stage(refused, task("b"), task("c")))));
    assertEquals(List.of("b", "c"), bodies());
  }

  @Test
  void anUnknownSecretIsNamedAndFailsTheCommitAfterTheOthersAreCreated() throws Exception {
    set("sink.in-flight.max-tasks", 1);
    var signed = task("a").toBuilder();
    signed.getHttpRequestBuilder().putHeaders("Sluice-Sign", "removed/acme");
    assertFails(() -> commit(stage(signed.build(), task("b"), task("c"))), "no secret \"removed\"");
    assertEquals(List.of("b", "c"), bodies());
  }

  @Test
  void aDamagedOrForeignEnvelopeIsFoundBeforeTheFirstCreate() throws Exception {
    List<byte[]> envelopes = stage(task("a"), task("b"));
    envelopes.get(1)[envelopes.get(1).length - 5] ^= 1;
    assertFails(() -> commit(envelopes), "checksum does not match");
    QueueDestination own = queue;
    queue = server.pausedQueue();
    set("queue", queue.toQueuePath());
    assertFails(()
                    -> commit(List.of(stage(task("c")).get(0), envelopes.get(0))),
        "belongs to queue " + own.toQueuePath());
    assertEquals(List.of(), bodies());
    assertEquals(List.of(), server.bodies(own));
  }

  @Test
  void anExpiredEnvelopeFailsByDefault() throws Exception {
    assertFails(() -> commit(expiredEnvelope()), "staged envelope expired");
    assertEquals(1L, metrics.get("expiredEnvelopesFailed"));
    assertEquals(List.of(), bodies());
  }

  @ParameterizedTest
  @CsvSource({"assume-committed, expiredEnvelopesAssumedCommitted, true, 0",
      "drop, expiredEnvelopesDropped, false, 0",
      "create-anyway, expiredEnvelopeCreatesAuthorized, false, 1"})
  void
  aPolicyDecidesAboutAnExpiredEnvelope(String policy, String counter, boolean existed, int tasks)
      throws Exception {
    set("sink.staged.expired-envelope-policy", policy);
    assertEquals(existed, commit(expiredEnvelope()).get(0));
    assertEquals(1L, metrics.get(counter));
    assertEquals(tasks, bodies().size());
  }

  @Test
  void aShorterWindowAppliesToEachRetry() throws Exception {
    set("sink.recovery.max-attempts", 1_000_000);
    failCreates("UNAVAILABLE", 1_000_000);
    List<byte[]> envelopes = stage(task("a"));
    setWindow(Duration.ofMillis(500));
    assertFails(() -> commit(envelopes), "staged envelope expired");
  }

  @Test
  void theRetentionOfTheQueueIsChecked() throws Exception {
    set("sink.staged.name-retention", Duration.ofHours(2));
    assertFails(() -> commit(List.of()), "tombstoneTtl is shorter", queue.toQueuePath());
    server.call("PATCH", "v2beta3/" + queue.toQueuePath() + "?updateMask=tombstoneTtl",
        "{\"tombstoneTtl\":\"7200s\"}");
    server.addFault("GetQueue", queue.toQueuePath(), failure("UNAVAILABLE", 2));
    server.addFault("GetQueue", queue.toQueuePath(), failure("NOT_FOUND", 2));
    commit(List.of());
    assertEquals(4, server.faultHits());
    server.addFault("GetQueue", queue.toQueuePath(), failure("NOT_FOUND", 3));
    assertFails(() -> commit(List.of()), "not found (NOT_FOUND)", "sink.recovery.queue-wake-time");
  }

  @Test
  void theRetentionCheckNeedsAPermissionUnlessItIsOffOrForAnEmulator() throws Exception {
    server.addFault("GetQueue", queue.toQueuePath(), failure("PERMISSION_DENIED", 10));
    assertFails(() -> commit(List.of()), "cloudtasks.queues.get");
    set("sink.staged.verify-queue-retention", false);
    commit(List.of());
    set("sink.staged.verify-queue-retention", true);
    set("emulator-endpoint", options.remove("endpoint"));
    commit(List.of());
    assertEquals(1, server.faultHits());
  }
}
