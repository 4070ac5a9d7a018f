// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.flink.api.common.JobID;
import org.apache.flink.util.ExceptionUtils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sluice.flink.options.DeliveryMode;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.CloudTasksStagedOptions;
import sluice.flink.sink.CloudTasksStagedOptions.ExpiredEnvelopePolicy;
import sluice.flink.sink.QueueDestination;

/** Jobs that begin with the savepoint or checkpoint of another one. */
@Tag("cluster")
@Timeout(300)
@ExtendWith(SharedServices.class)
class RestoreTest {
  private static final int BATCH = OrdersJob.RECORDS_PER_CHECKPOINT;

  private final JobCluster cluster;
  private final SluiceServer server;
  private final QueueDestination queue;
  @TempDir Path folder;

  RestoreTest(JobCluster cluster, SluiceServer server) throws Exception {
    this.cluster = cluster;
    this.server = server;
    queue = server.pausedQueue();
  }

  @BeforeEach
  void planNoFailure() {
    Failure.plan(null);
  }

  private OrdersJob job(CloudTasksDeliveryGuarantee guarantee) {
    return new OrdersJob(server, queue, folder, guarantee).restartsNever();
  }

  private OrdersJob exactlyOnce() {
    return job(CloudTasksDeliveryGuarantee.EXACTLY_ONCE);
  }

  private OrdersJob atLeastOnce() {
    return job(CloudTasksDeliveryGuarantee.AT_LEAST_ONCE);
  }

  /** Starts a job that pauses when the first batch of its records has arrived. */
  private JobID startFirstBatch(OrdersJob job) throws Exception {
    JobID id = cluster.start(job.checkpointsOnlyOnDemand().build());
    Failure.awaitRecords(BATCH);
    return id;
  }

  private String savepointOfFirstBatch(OrdersJob job) throws Exception {
    String savepoint = cluster.stop(startFirstBatch(job), folder.toUri().toString());
    assertEquals(BATCH, server.bodies(queue).size());
    return savepoint;
  }

  /** The checkpoint of a job that fails before it has created any of the tasks. */
  private String checkpointWithFirstBatchPending(OrdersJob job) throws Exception {
    server.addFault(
        queue, "\"when\":\"before_commit\",\"action\":\"fail\",\"code\":\"PERMISSION_DENIED\"");
    JobID id = startFirstBatch(job);
    cluster.checkpoint(id);
    assertThrows(Exception.class, () -> cluster.await(id));
    server.removeFaults();
    assertEquals(List.of(), server.bodies(queue));
    return newestState();
  }

  private String newestState() throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      List<Path> found =
          files.filter(file -> file.endsWith("_metadata")).collect(Collectors.toList());
      assertEquals(1, found.size(), found::toString);
      return found.get(0).getParent().toUri().toString();
    }
  }

  private static void assertFails(String reason, Executable run) {
    Exception failure = assertThrows(Exception.class, run);
    assertTrue(ExceptionUtils.findThrowableWithMessage(failure, reason).isPresent(),
        () -> reason + " is not in " + ExceptionUtils.stringifyException(failure));
  }

  private void assertOneTaskEach() throws Exception {
    assertEquals(OrdersJob.sortedOrders(), OrdersJob.sorted(server.bodies(queue)));
  }

  private void assertOnlyFirstBatchIsMissing() throws Exception {
    List<String> bodies = server.bodies(queue);
    assertEquals(OrdersJob.RECORDS - BATCH, bodies.size());
    assertEquals(bodies.size(), bodies.stream().distinct().count());
  }

  @ParameterizedTest
  @CsvSource({"1, 3", "2, 1"})
  void aSavepointContinuesWithOtherSubtasks(int before, int after) throws Exception {
    String savepoint = savepointOfFirstBatch(exactlyOnce().parallelism(before));
    cluster.run(exactlyOnce().parallelism(after).from(savepoint).build());
    assertOneTaskEach();
  }

  @ParameterizedTest
  @CsvSource({"1, 3", "2, 1"})
  void pendingTasksAreCreatedByOtherSubtasks(int before, int after) throws Exception {
    String checkpoint = checkpointWithFirstBatchPending(exactlyOnce().parallelism(before));
    cluster.run(exactlyOnce().parallelism(after).from(checkpoint).build());
    assertOneTaskEach();
  }

  @ParameterizedTest
  @CsvSource({"NATIVE, JAVA", "JAVA, NATIVE"})
  void aSavepointContinuesWithTheOtherDelivery(DeliveryMode before, DeliveryMode after)
      throws Exception {
    String savepoint = savepointOfFirstBatch(exactlyOnce().delivery(before));
    cluster.run(exactlyOnce().delivery(after).from(savepoint).build());
    assertOneTaskEach();
  }

  @ParameterizedTest
  @CsvSource({"NATIVE, JAVA", "JAVA, NATIVE"})
  void pendingTasksAreCreatedByTheOtherDelivery(DeliveryMode before, DeliveryMode after)
      throws Exception {
    String checkpoint = checkpointWithFirstBatchPending(exactlyOnce().delivery(before));
    cluster.run(exactlyOnce().delivery(after).from(checkpoint).build());
    assertOneTaskEach();
  }

  @Test
  void aSinkMovesToAnotherQueueWithANewUid() throws Exception {
    String savepoint = savepointOfFirstBatch(exactlyOnce());
    QueueDestination other = server.pausedQueue();
    OrdersJob moved = new OrdersJob(server, other, folder, CloudTasksDeliveryGuarantee.EXACTLY_ONCE)
                          .restartsNever()
                          .from(savepoint);
    assertFails("original fixed destination", () -> cluster.run(moved.build()));
    assertEquals(List.of(), server.bodies(other));

    cluster.run(moved.sinkUid("moved").ignoresUnclaimedState().build());
    List<String> bodies = server.bodies(queue);
    bodies.addAll(server.bodies(other));
    assertEquals(OrdersJob.sortedOrders(), OrdersJob.sorted(bodies));
  }

  @Test
  void aJobThatIsCanceledDuringACreateContinues() throws Exception {
    server.addFault(queue, "\"when\":\"after_commit\",\"action\":\"drop_reply\",\"count\":1");
    JobID job = startFirstBatch(exactlyOnce());
    cluster.checkpoint(job);
    while (server.faultHits() == 0) {
      Thread.sleep(5);
    }
    cluster.cancel(job);
    server.removeFaults();
    cluster.run(exactlyOnce().from(newestState()).build());
    assertOneTaskEach();
  }

  @Test
  void anAtLeastOnceJobContinuesExactlyOnceAndBack() throws Exception {
    String savepoint = savepointOfFirstBatch(atLeastOnce());
    Failure.plan(null);
    JobID job = startFirstBatch(exactlyOnce().from(savepoint));
    savepoint = cluster.stop(job, folder.toUri().toString());
    cluster.run(atLeastOnce().from(savepoint).ignoresUnclaimedState().build());
    assertOneTaskEach();
  }

  @Test
  void pendingTasksAreLostAtLeastOnceOnlyOnRequest() throws Exception {
    String checkpoint = checkpointWithFirstBatchPending(exactlyOnce());
    assertFails("allowNonRestoredState", () -> cluster.run(atLeastOnce().from(checkpoint).build()));
    cluster.run(atLeastOnce().from(checkpoint).ignoresUnclaimedState().build());
    assertOnlyFirstBatchIsMissing();
  }

  @Test
  void aSavepointWhoseJobFailsInItsCommitLosesNothing() throws Exception {
    Failure.plan(Failure.Point.HALF_COMMITTED, BATCH);
    JobID job = startFirstBatch(exactlyOnce().restarts());
    assertFails("savepoint", () -> cluster.stop(job, folder.toUri().toString()));
    assertThrows(Exception.class, () -> cluster.await(job));
    cluster.run(exactlyOnce().from(newestState()).build());
    assertOneTaskEach();
  }

  @ParameterizedTest
  @CsvSource({"ASSUME_COMMITTED, false", "CREATE_ANYWAY, true", "DROP, false"})
  void aPolicyDecidesAboutTasksThatAreTooOld(ExpiredEnvelopePolicy policy, boolean creates)
      throws Exception {
    CloudTasksStagedOptions oneMillisecond = CloudTasksStagedOptions.builder()
                                                 .nameRetention(Duration.ofMillis(1001))
                                                 .clockSkewAllowance(Duration.ZERO)
                                                 .requestTimeout(Duration.ofSeconds(1))
                                                 .build();
    String checkpoint = checkpointWithFirstBatchPending(exactlyOnce().staged(oneMillisecond));
    assertFails("expired", () -> cluster.run(exactlyOnce().from(checkpoint).build()));
    assertEquals(List.of(), server.bodies(queue));
    cluster.run(exactlyOnce()
            .from(checkpoint)
            .staged(CloudTasksStagedOptions.builder().expiredEnvelopePolicy(policy).build())
            .build());
    if (creates) {
      assertOneTaskEach();
    } else {
      assertOnlyFirstBatchIsMissing();
    }
  }

  @Test
  void aSavepointThatIsTooOldIsAssumedCommitted() throws Exception {
    String savepoint = savepointOfFirstBatch(exactlyOnce());
    CloudTasksStagedOptions.Builder oneMillisecond = CloudTasksStagedOptions.builder()
                                                         .nameRetention(Duration.ofMillis(1001))
                                                         .clockSkewAllowance(Duration.ZERO)
                                                         .requestTimeout(Duration.ofSeconds(1));
    OrdersJob late = exactlyOnce().from(savepoint);
    assertFails("expired", () -> cluster.run(late.staged(oneMillisecond.build()).build()));
    Failure.plan(null);
    oneMillisecond.expiredEnvelopePolicy(ExpiredEnvelopePolicy.ASSUME_COMMITTED);
    cluster.cancel(startFirstBatch(late.staged(oneMillisecond.build())));
    assertEquals(BATCH, server.bodies(queue).size());
  }
}
