// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.HttpMethod;
import com.google.cloud.tasks.v2.Task;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import sluice.flink.delivery.BridgeDelivery;
import sluice.flink.delivery.EncodedTasks;
import sluice.flink.delivery.TaskDelivery;

class EnvelopeTest {
  private static final String QUEUE = "projects/p/locations/l/queues/q";
  private static final Map<String, String> OPTIONS =
      Map.of("sink.delivery-guarantee", "exactly-once", "queue", QUEUE);

  private static byte[] stage(TaskDelivery.Writer writer, String key, Task task) throws Exception {
    try (writer) {
      EncodedTasks batch = new EncodedTasks();
      batch.add(QUEUE, key, task);
      writer.write(batch);
      return writer.takeStaged().get(0);
    }
  }

  /** With one header at most: Protocol Buffers leaves the order of a map's entries open. */
  private static List<Task> tasks() {
    Task.Builder http = Task.newBuilder();
    http.getScheduleTimeBuilder().setSeconds(2_000_000_000).setNanos(1000);
    http.getDispatchDeadlineBuilder().setSeconds(60);
    http.getHttpRequestBuilder()
        .setUrl("https://h/ü")
        .setHttpMethod(HttpMethod.PUT)
        .putHeaders("Empty", "")
        .setBody(ByteString.copyFrom(new byte[90_000]))
        .getOidcTokenBuilder()
        .setServiceAccountEmail("a@b")
        .setAudience("c");
    Task.Builder appEngine = Task.newBuilder();
    appEngine.getAppEngineHttpRequestBuilder()
        .setHttpMethod(HttpMethod.GET)
        .setRelativeUri("/a")
        .getAppEngineRoutingBuilder()
        .setService("s");
    return List.of(http.build(), appEngine.build());
  }

  @Test
  void bothDeliveriesWriteTheSameBytes() throws Exception {
    for (Task task : tasks()) {
      byte[] expected = stage(new BridgeDelivery().openWriter(OPTIONS, metrics -> {}), "kéy", task);
      long origin = new Envelope(expected).originMillis;
      StagedWriter writer =
          new StagedWriter(new SinkSettings(OPTIONS), new MetricSet(metrics -> {}), () -> origin);
      assertArrayEquals(expected, stage(writer, "kéy", task));
    }
  }

  @Test
  void wrongLengthsAreFoundDespiteAValidChecksum() throws Exception {
    byte[] valid = stage(new JavaDelivery().openWriter(OPTIONS, metrics -> {}), "", tasks().get(1));
    for (int offset : new int[] {4, 8 + QUEUE.length() + 16}) {
      for (int length : new int[] {-1, 0, 1, valid.length, Integer.MAX_VALUE}) {
        ByteBuffer frame = ByteBuffer.wrap(valid.clone()).putInt(offset, length);
        CRC32C checksum = new CRC32C();
        checksum.update(frame.array(), 0, valid.length - 4);
        frame.putInt(valid.length - 4, (int) checksum.getValue());
        String message =
            assertThrows(IOException.class, () -> new Envelope(frame.array())).getMessage();
        assertTrue(message.contains("length is invalid"), message);
      }
    }
  }
}
