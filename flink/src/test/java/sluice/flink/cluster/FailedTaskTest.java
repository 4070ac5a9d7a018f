// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.Task;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.util.ExceptionUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import sluice.flink.failure.FailedElement;
import sluice.flink.failure.FailureHandler;
import sluice.flink.sink.CloudTasksSink;
import sluice.flink.sink.CloudTasksWriterOptions;
import sluice.flink.sink.QueueDestination;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;

@Tag("cluster")
@Timeout(300)
@ExtendWith(SharedServices.class)
class FailedTaskTest {
  private static final List<Task> REFUSED = new CopyOnWriteArrayList<>();
  private static final List<String> CAUSES = new CopyOnWriteArrayList<>();
  private static final String LONG_URL = "http://h/"
      + "a".repeat(3000); // the service takes 2083

  @Test
  void aTaskThatTheServiceRefusesReachesTheHandlerWithItsBytes(
      JobCluster cluster, SluiceServer server) throws Exception {
    QueueDestination queue = server.pausedQueue();
    FailureHandler<FailedElement> handler = element -> {
      REFUSED.add(Task.parseFrom(element.getPayloadBytes()));
      CAUSES.add(element.getErrorMessage() + ": " + element.getCause().getMessage());
    };
    StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
    env.fromData("good", "bad", "fine")
        .sinkTo(CloudTasksSink.<String>builder()
                .queue(queue)
                .emulatorEndpoint(server.address())
                .failedTaskHandler(handler)
                .serializer(CloudTasksSerializationSchema.httpTarget("http://h/")
                        .withBody(new SimpleStringSchema())
                        .withUrl(order -> order.equals("bad") ? LONG_URL : "http://h/"))
                .build());
    cluster.run(env.getStreamGraph().getJobGraph());
    assertEquals(List.of("fine", "good"), OrdersJob.sorted(server.bodies(queue)));
    assertEquals(1, REFUSED.size());
    assertEquals(LONG_URL, REFUSED.get(0).getHttpRequest().getUrl());
    assertEquals("bad", REFUSED.get(0).getHttpRequest().getBody().toStringUtf8());
    assertTrue(CAUSES.get(0).contains("INVALID_ARGUMENT"), CAUSES.get(0));
  }

  /** Drops refused tasks, behind the startup guard. The service refuses the record "bad". */
  private static JobGraph guardedJob(
      SluiceServer server, QueueDestination queue, String... orders) {
    StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
    env.setParallelism(1);
    env.fromData(orders).sinkTo(CloudTasksSink.<String>builder()
            .queue(queue)
            .endpoint("http://" + server.address())
            .failedTaskHandler(FailureHandler.logAndDrop())
            .writerOptions(CloudTasksWriterOptions.builder().startupGuard(true).build())
            .serializer(CloudTasksSerializationSchema.httpTarget("http://h/")
                    .withBody(new SimpleStringSchema())
                    .withUrl(order -> order.equals("bad") ? LONG_URL : "http://h/"))
            .build());
    return env.getStreamGraph().getJobGraph();
  }

  @Test
  void theStartupGuardFailsAJobThatCreatesNoTask(JobCluster cluster, SluiceServer server)
      throws Exception {
    QueueDestination queue = server.pausedQueue();
    Exception failure =
        assertThrows(Exception.class, () -> cluster.run(guardedJob(server, queue, "bad", "bad")));
    assertTrue(ExceptionUtils.findThrowableWithMessage(failure, "refused 2 task(s)").isPresent(),
        ExceptionUtils.stringifyException(failure));
    cluster.run(guardedJob(server, queue, "bad", "good"));
    assertEquals(List.of("good"), server.bodies(queue));
  }
}
