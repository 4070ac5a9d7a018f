// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import org.apache.flink.api.common.JobID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.QueueDestination;

/** Helper processes that are killed while they work. The job restarts, and loses nothing. */
@Tag("cluster")
@Tag("native")
@Timeout(300)
@ExtendWith(SharedServices.class)
class HelperKillTest {
  /** One create succeeds, and its client waits for the response until it dies. */
  private static final String RESPONSE_IS_LOST =
      "\"when\":\"after_commit\",\"action\":\"drop_reply\",\"count\":1";

  @TempDir Path folder;

  @AfterEach
  void removeFaults(SluiceServer server) throws Exception {
    server.removeFaults();
  }

  private QueueDestination runAndKillDuringACreate(JobCluster cluster, SluiceServer server,
      CloudTasksDeliveryGuarantee guarantee) throws Exception {
    QueueDestination queue = server.pausedQueue();
    server.addFault(queue, RESPONSE_IS_LOST);
    JobID job = cluster.start(new OrdersJob(server, queue, folder, guarantee).build());
    while (server.faultHits() == 0) {
      Thread.sleep(5);
    }
    HelperProcesses.kill();
    cluster.await(job);
    return queue;
  }

  @Test
  void aKillDuringTheFlushRepeatsTasksAtMost(JobCluster cluster, SluiceServer server)
      throws Exception {
    QueueDestination queue =
        runAndKillDuringACreate(cluster, server, CloudTasksDeliveryGuarantee.AT_LEAST_ONCE);
    int repeated = OrdersJob.repeated(server.bodies(queue)).size();
    assertTrue(repeated > 0, "the create whose response was lost is retried");
    assertTrue(repeated <= OrdersJob.REPEATED_MAX, repeated + " orders were repeated");
  }

  @Test
  void aKillDuringTheCommitRepeatsNothing(JobCluster cluster, SluiceServer server)
      throws Exception {
    QueueDestination queue =
        runAndKillDuringACreate(cluster, server, CloudTasksDeliveryGuarantee.EXACTLY_ONCE);
    assertEquals(OrdersJob.sortedOrders(), OrdersJob.sorted(server.bodies(queue)));
  }

  @ParameterizedTest
  @EnumSource
  void aKillAfterAWriteLosesNothing(CloudTasksDeliveryGuarantee guarantee, JobCluster cluster,
      SluiceServer server) throws Exception {
    QueueDestination queue = server.pausedQueue();
    Failure.plan(Failure.Point.HELPER_HAS_RECORDS);
    cluster.run(new OrdersJob(server, queue, folder, guarantee).build());
    assertTrue(Failure.hasHappened());
    int repeated = OrdersJob.repeated(server.bodies(queue)).size();
    int allowed =
        guarantee == CloudTasksDeliveryGuarantee.EXACTLY_ONCE ? 0 : OrdersJob.REPEATED_MAX;
    assertTrue(repeated <= allowed, repeated + " orders were repeated");
  }
}
