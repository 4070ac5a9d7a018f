// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.HttpRequest;
import com.google.cloud.tasks.v2.Task;
import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class FailedTaskTest {
  private static final QueueDestination QUEUE = QueueDestination.of("p", "l", "q");
  private static final Task TASK = Task.newBuilder()
                                       .setHttpRequest(HttpRequest.newBuilder()
                                               .setUrl("http://h/")
                                               .setBody(ByteString.copyFromUtf8("a secret")))
                                       .build();

  @Test
  void hasWhatAHandlerNeeds() throws Exception {
    Exception cause = new IllegalStateException("why");
    FailedTask failed = FailedTask.of(QUEUE, TASK, "refused", cause);
    assertEquals("cloudtasks", failed.getConnector());
    assertEquals("projects/p/locations/l/queues/q", failed.describeDestination());
    assertSame(QUEUE, failed.getDestination());
    assertSame(TASK, failed.getTask());
    assertSame(cause, failed.getCause());
    assertEquals("refused", failed.getErrorMessage());
    assertEquals(TASK, Task.parseFrom(failed.getPayloadBytes()));
    assertTrue(failed.toString().contains(TASK.getSerializedSize() + " bytes"));
    assertFalse(failed.toString().contains("secret"));
  }

  @Test
  void theTaskMayBeMissingButNotTheRest() {
    FailedTask failed = FailedTask.of(QUEUE, null, "no JSON", null);
    assertNull(failed.getTask());
    assertNull(failed.getPayloadBytes());
    assertTrue(failed.toString().contains("task=null"));
    String destination =
        assertThrows(NullPointerException.class, () -> FailedTask.of(null, null, "m", null))
            .getMessage();
    assertTrue(destination.contains("destination"), destination);
    String message =
        assertThrows(NullPointerException.class, () -> FailedTask.of(QUEUE, null, null, null))
            .getMessage();
    assertTrue(message.contains("errorMessage"), message);
  }
}
