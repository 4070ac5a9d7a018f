// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.Task;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sluice.flink.failure.FailureHandler;
import sluice.flink.options.DeliveryMode;
import sluice.flink.pubsub.PubSubDeadLetterQueue;
import sluice.flink.pubsub.TopicDestination;
import sluice.flink.sink.CloudTasksSink;
import sluice.flink.sink.QueueDestination;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;

@Tag("cluster")
@Timeout(300)
@ExtendWith(SharedServices.class)
class DeadLetterTopicTest {
  private static final Pattern DATA = Pattern.compile("\"data\": ?\"([^\"]*)\"");

  @ParameterizedTest
  @EnumSource(names = {"NATIVE", "JAVA"})
  void aTaskThatTheServiceRefusesIsAMessage(
      DeliveryMode mode, JobCluster cluster, SluiceServer server) throws Exception {
    TopicDestination topic = TopicDestination.of("test", "dead-letters-" + mode);
    String subscription = "v1/projects/test/subscriptions/dead-letters-" + mode;
    server.call("PUT", "v1/" + topic.toTopicPath(), "{}");
    server.call("PUT", subscription, "{\"topic\":\"" + topic.toTopicPath() + "\"}");
    QueueDestination queue = server.pausedQueue();
    StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
    env.fromData("good", "bad")
        .sinkTo(CloudTasksSink.<String>builder()
                .queue(queue)
                .deliveryMode(mode)
                .endpoint(server.address())
                .failedTaskHandler(
                    FailureHandler.sendToDeadLetterQueue(PubSubDeadLetterQueue.builder()
                            .topic(topic)
                            .endpoint(server.address())
                            .build()))
                .serializer(CloudTasksSerializationSchema.httpTarget("http://h/")
                        .withBody(new SimpleStringSchema())
                        .withUrl(
                            order -> "http://h/" + (order.equals("bad") ? "a".repeat(3000) : "")))
                .build());
    // Only the sink's mode can override this, so the dead-letter queue has to follow it.
    String before = System.setProperty(DeliveryMode.PROPERTY, "neither");
    try {
      cluster.run(env.getStreamGraph().getJobGraph());
    } finally {
      System.setProperty(DeliveryMode.PROPERTY, before == null ? "" : before);
    }
    assertEquals(List.of("good"), server.bodies(queue));
    String pulled = server.call("POST", subscription + ":pull", "{\"maxMessages\":10}");
    List<String> bodies = new ArrayList<>();
    for (Matcher data = DATA.matcher(pulled); data.find();) {
      Task task = Task.parseFrom(Base64.getDecoder().decode(data.group(1)));
      bodies.add(task.getHttpRequest().getBody().toStringUtf8());
    }
    assertEquals(List.of("bad"), bodies);
    assertTrue(pulled.contains(queue.toQueuePath()), pulled);
    assertTrue(pulled.contains("INVALID_ARGUMENT"), pulled);
  }
}
