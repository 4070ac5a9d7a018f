// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobStatusChangedListener;
import org.apache.flink.core.execution.JobStatusChangedListenerFactory;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.lineage.LineageDataset;
import org.apache.flink.streaming.runtime.execution.JobCreatedEvent;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import sluice.flink.sink.CloudTasksSink;
import sluice.flink.sink.QueueDestination;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;

@Tag("cluster")
@Timeout(300)
@ExtendWith(SharedServices.class)
class LineageListenerTest {
  private static final List<LineageDataset> DATASETS = new CopyOnWriteArrayList<>();

  /** Flink creates it by its name. */
  public static final class Listeners implements JobStatusChangedListenerFactory {
    @Override
    public JobStatusChangedListener createListener(Context context) {
      return event -> {
        if (event instanceof JobCreatedEvent created) {
          created.lineageGraph().sinks().forEach(sink -> DATASETS.addAll(sink.datasets()));
        }
      };
    }
  }

  @Test
  void aListenerLearnsTheQueueOfAJob(SluiceServer server) throws Exception {
    QueueDestination queue = server.pausedQueue();
    Configuration settings = new Configuration();
    settings.setString("execution.job-status-changed-listeners", Listeners.class.getName());
    StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
    env.fromData("order").sinkTo(CloudTasksSink.<String>builder()
            .queue(queue)
            .endpoint(server.address())
            .serializer(CloudTasksSerializationSchema.httpTarget("http://h/")
                    .withBody(new SimpleStringSchema()))
            .build());
    env.execute();
    assertEquals(List.of("order"), server.bodies(queue));
    assertEquals(1, DATASETS.size());
    assertEquals("cloudtasks://test/local", DATASETS.get(0).namespace());
    assertEquals(queue.getQueue(), DATASETS.get(0).name());
  }
}
