// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.QueueDestination;

/** Jobs that fail in each phase of a checkpoint and restart from the last complete one. */
@Tag("cluster")
@Timeout(300)
@ExtendWith(SharedServices.class)
class CheckpointPhasesTest {
  @TempDir Path folder;

  private List<String> runWithFailure(JobCluster cluster, SluiceServer server, Failure.Point point,
      CloudTasksDeliveryGuarantee guarantee) throws Exception {
    QueueDestination queue = server.pausedQueue();
    Failure.plan(point);
    cluster.run(new OrdersJob(server, queue, folder, guarantee).build());
    assertTrue(Failure.hasHappened());
    return server.bodies(queue);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = {"HELPER_HAS_RECORDS", "SNAPSHOT_FAILS"})
  @Tag("smoke")
  void exactlyOneTaskForEachRecord(Failure.Point point, JobCluster cluster, SluiceServer server)
      throws Exception {
    List<String> bodies =
        runWithFailure(cluster, server, point, CloudTasksDeliveryGuarantee.EXACTLY_ONCE);
    assertEquals(OrdersJob.sortedOrders(), OrdersJob.sorted(bodies));
  }

  @ParameterizedTest
  @EnumSource(names = {"RECORDS_ARRIVE", "FLUSHED_AT_THE_BARRIER", "SNAPSHOT_TAKEN"})
  void atLeastOneTaskForEachRecord(Failure.Point point, JobCluster cluster, SluiceServer server)
      throws Exception {
    List<String> bodies =
        runWithFailure(cluster, server, point, CloudTasksDeliveryGuarantee.AT_LEAST_ONCE);
    int repeated = OrdersJob.repeated(bodies).size();
    assertTrue(repeated <= OrdersJob.REPEATED_MAX, repeated + " orders were repeated");
  }

  /** The next one then contains the tasks of both. */
  @Test
  void aFailedCheckpointDelaysItsTasks(JobCluster cluster, SluiceServer server) throws Exception {
    QueueDestination queue = server.pausedQueue();
    Failure.plan(Failure.Point.SNAPSHOT_FAILS);
    cluster.run(new OrdersJob(server, queue, folder, CloudTasksDeliveryGuarantee.EXACTLY_ONCE)
            .restartsNever()
            .set("execution.checkpointing.tolerable-failed-checkpoints", "1")
            .build());
    assertTrue(Failure.hasHappened());
    assertEquals(OrdersJob.sortedOrders(), OrdersJob.sorted(server.bodies(queue)));
  }
}
