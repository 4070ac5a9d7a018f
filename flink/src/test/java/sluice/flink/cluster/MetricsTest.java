// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.HttpRequest;
import com.google.cloud.tasks.v2.Task;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.apache.flink.api.common.JobID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.CloudTasksWriterOptions;
import sluice.flink.sink.QueueDestination;

/** The metrics of a job as Flink reports them. */
@Tag("cluster")
@Timeout(300)
@ExtendWith(SharedServices.class)
class MetricsTest {
  private static final int BATCH = OrdersJob.RECORDS_PER_CHECKPOINT;
  private static final long WINDOW_MILLIS = 3_280_000; // of the default options

  @AfterEach
  void removeFaults(SluiceServer server) throws Exception {
    server.removeFaults();
  }

  /** Waits until an operator reports such a value. */
  private static void await(String name, LongPredicate isExpected) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (SeenMetrics.values(name).noneMatch(isExpected::test)) {
      assertTrue(System.nanoTime() < deadline,
          () -> name + " is " + SeenMetrics.values(name).collect(Collectors.toList()));
      Thread.sleep(5);
    }
  }

  @Test
  void aCommitThatHangsIsVisible(JobCluster cluster, SluiceServer server, @TempDir Path folder)
      throws Exception {
    QueueDestination queue = server.pausedQueue();
    server.addFault(queue, "\"when\":\"before_commit\",\"action\":\"delay\",\"duration\":\"1h\"");
    Failure.plan(null);
    JobID job =
        cluster.start(new OrdersJob(server, queue, folder, CloudTasksDeliveryGuarantee.EXACTLY_ONCE)
                .parallelism(1)
                .checkpointsOnlyOnDemand()
                .build());
    Failure.awaitRecords(BATCH);
    cluster.checkpoint(job);
    await("pendingCommittables", value -> value == BATCH);
    await("currentCommitOldestTaskAgeMillis", value -> value >= 0);
    await("currentCommitReplayBudgetMillis", value -> value > 0 && value <= WINDOW_MILLIS);
    await("stagedTasks", value -> value == 0);
    await("stagedReplayBudgetMillis", value -> value == -1);
    cluster.cancel(job);
  }

  /** Skips one order, fails for one, and makes one task that the service refuses. */
  private static Task taskOf(String order) throws IOException {
    if (order.equals(OrdersJob.orderOf(1))) {
      return null;
    }
    if (order.equals(OrdersJob.orderOf(2))) {
      throw new IOException("no JSON");
    }
    String path = order.equals(OrdersJob.orderOf(3)) ? "a".repeat(3000) : "";
    return Task.newBuilder()
        .setHttpRequest(HttpRequest.newBuilder().setUrl("http://h/" + path))
        .build();
  }

  @Test
  void aWriterAddsItsCountsToThoseOfItsHelper(
      JobCluster cluster, SluiceServer server, @TempDir Path folder) throws Exception {
    QueueDestination queue = server.pausedQueue();
    Failure.plan(null);
    OrdersJob orders =
        new OrdersJob(server, queue, folder, CloudTasksDeliveryGuarantee.AT_LEAST_ONCE);
    orders.sink()
        .serializer(MetricsTest::taskOf)
        .failedTaskHandler(failed -> {})
        .exportClientMetricsToFlink(true)
        .writerOptions(CloudTasksWriterOptions.builder().perDestinationMetrics(true).build());
    JobID job = cluster.start(orders.parallelism(1).checkpointsOnlyOnDemand().build());
    Failure.awaitRecords(BATCH);
    cluster.checkpoint(job);
    await("recordsSkipped", value -> value == 1);
    await("numRecordsSendErrors", value -> value == 2);
    await("destination." + queue.toQueuePath() + ".sendErrors", value -> value == 2);
    await("errorClass.INVALID_ARGUMENT.errors", value -> value == 1);
    await("tasksDeduplicated", value -> value == 0);
    await("parkedTasks", value -> value == 0);
    // The checkpoint lets the next records in.
    await("numRecordsSend", value -> value >= BATCH - 2);
    await("rpcMethod.CreateTask.operations", value -> value >= BATCH - 2);
    await("rpcMethod.CreateTask.operationTimeMillis", value -> value >= 0);
    await("numBytesSend", value -> value > 0);
    await("inFlightTasks", value -> value >= 0);
    assertEquals(0, SeenMetrics.values("currentSendTime").count());
    cluster.cancel(job);
  }

  @Test
  void aCommitterCountsItsCalls(JobCluster cluster, SluiceServer server, @TempDir Path folder)
      throws Exception {
    Failure.plan(null);
    OrdersJob orders = new OrdersJob(
        server, server.pausedQueue(), folder, CloudTasksDeliveryGuarantee.EXACTLY_ONCE);
    orders.sink().exportClientMetricsToFlink(true);
    JobID job = cluster.start(orders.parallelism(1).checkpointsOnlyOnDemand().build());
    Failure.awaitRecords(BATCH);
    cluster.checkpoint(job);
    await("successfulCommittables", value -> value == BATCH);
    await("rpcMethod.CreateTask.operations", value -> value == BATCH);
    cluster.cancel(job);
  }
}
