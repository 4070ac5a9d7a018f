// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.CloudTasksWriterOptions;
import sluice.flink.sink.QueueDestination;

/** A server that refuses calls, and loses responses of calls that had an effect. */
@Tag("cluster")
@Timeout(300)
@ExtendWith(SharedServices.class)
class FaultsTest {
  @AfterEach
  void removeFaults(SluiceServer server) throws Exception {
    server.removeFaults();
  }

  @ParameterizedTest
  @EnumSource
  void ordersWithKeysAreOneTaskEach(CloudTasksDeliveryGuarantee guarantee, JobCluster cluster,
      SluiceServer server, @TempDir Path folder) throws Exception {
    QueueDestination queue = server.pausedQueue();
    server.addFault(queue, "\"when\":\"before_commit\",\"action\":\"fail\",\"probability\":0.1");
    server.addFault(queue,
        "\"when\":\"before_commit\",\"action\":\"fail\",\"code\":\"RESOURCE_EXHAUSTED\","
            + "\"probability\":0.1");
    server.addFault(queue, "\"when\":\"after_commit\",\"action\":\"fail\",\"probability\":0.1");
    OrdersJob job = new OrdersJob(server, queue, folder, guarantee).restartsNever();
    job.sink()
        .taskIdExtractor(order -> order)
        .writerOptions(CloudTasksWriterOptions.builder()
                .recoveryInitialBackoff(Duration.ofMillis(1))
                .recoveryMaxAttempts(20)
                .build());
    cluster.run(job.build());
    assertTrue(server.faultHits() > OrdersJob.RECORDS / 10, "the faults hit many calls");
    assertEquals(OrdersJob.sortedOrders(), OrdersJob.sorted(server.bodies(queue)));
  }
}
