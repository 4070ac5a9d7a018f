// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.HttpRequest;
import com.google.cloud.tasks.v2.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.junit.jupiter.api.Test;
import sluice.flink.failure.FailureHandler;
import sluice.flink.failure.FailureHandlerContext;

class CloudTasksWriterTest {
  private static final QueueDestination QUEUE = QueueDestination.of("p", "l", "q");

  private final List<String> calls = new ArrayList<>();
  private final List<FailedTask> failed = new ArrayList<>();
  private final RecordedDelivery delivery = new RecordedDelivery(calls);
  private final WriterContexts flink = new WriterContexts();
  private final FailureHandler<FailedTask> handler = new FailureHandler<>() {
    private static final long serialVersionUID = 1L;

    @Override
    public void open(FailureHandlerContext context) {
      calls.add("open handler of " + context.getSubtaskIndex());
    }

    @Override
    public void handle(FailedTask element) {
      calls.add("handle");
      failed.add(element);
    }

    @Override
    public void flush() {
      calls.add("flush handler");
    }

    @Override
    public void close() {
      calls.add("close handler");
    }
  };

  private static Task taskOf(String record) {
    return Task.newBuilder().setHttpRequest(HttpRequest.newBuilder().setUrl(record)).build();
  }

  /** The serializer fails for "bad", skips "skip", and names the task of "named". */
  private CloudTasksSinkBuilder<String> builder() {
    return CloudTasksSink.<String>builder()
        .queue(QUEUE)
        .delivery(delivery)
        .failedTaskHandler(handler)
        .serializer(record -> {
          if (record.equals("bad")) {
            throw new IOException("no JSON");
          }
          return record.equals("skip") ? null
              : record.equals("named") ? Task.newBuilder().setName("n").build()
                                       : taskOf(record);
        });
  }

  private SinkWriter<String> open(CloudTasksSinkBuilder<String> builder) throws IOException {
    SinkWriter<String> writer = builder.build().createWriter(flink.context);
    calls.clear();
    return writer;
  }

  @Test
  void opensAndClosesTheHandlerAroundTheClient() throws Exception {
    SinkWriter<String> writer = builder().build().createWriter(flink.context);
    writer.close();
    assertEquals(List.of("open handler of 3", "open", "close", "close handler"), calls);
  }

  @Test
  void sendsRecordsTogetherAfterAMoment() throws Exception {
    SinkWriter<String> writer = open(builder());
    writer.write("a", null);
    writer.write("b", null);
    assertTrue(calls.isEmpty());
    assertEquals(1, flink.timers.size());
    flink.timers.remove().onProcessingTime(5);
    assertEquals(List.of("write 2"), calls);
    writer.write("c", null);
    writer.flush(false);
    assertEquals(List.of("write 2", "write 1", "flush", "flush handler"), calls);
    writer.close();
    flink.timers.remove().onProcessingTime(10);
    assertEquals("close handler", calls.get(calls.size() - 1));
  }

  @Test
  void passesRecordsThatCannotBeTasksToTheHandler() throws Exception {
    SinkWriter<String> writer = open(builder());
    writer.write("bad", null);
    writer.write("skip", null);
    assertEquals(1, failed.size());
    assertEquals(QUEUE, failed.get(0).getDestination());
    assertNull(failed.get(0).getPayloadBytes());
    assertEquals("record could not be serialized", failed.get(0).getErrorMessage());
    assertEquals("no JSON", failed.get(0).getCause().getMessage());
    assertEquals(1, flink.errors.getCount());

    SinkWriter<String> keyed =
        open(builder().taskIdExtractor(record -> { throw new IllegalStateException("no key"); }));
    keyed.write("a", null);
    assertEquals(taskOf("a"), failed.get(1).getTask());
    assertEquals("task id could not be extracted", failed.get(1).getErrorMessage());
    assertEquals(List.of("handle"), calls);
  }

  @Test
  void passesRefusedTasksToTheHandlerBeforeItsFlush() throws Exception {
    SinkWriter<String> writer = open(builder());
    delivery.refused = taskOf("a").toByteArray();
    writer.flush(false);
    assertEquals(List.of("flush", "handle", "flush handler"), calls);
    assertEquals(taskOf("a"), Task.parseFrom(failed.get(0).getPayloadBytes()));
    assertEquals("the cause", failed.get(0).getCause().getMessage());

    SinkWriter<String> strict = open(builder().failedTaskHandler(FailureHandler.failJob()));
    String message = assertThrows(IOException.class, () -> strict.flush(false)).getMessage();
    assertEquals(
        "cloudtasks could not write to " + QUEUE.toQueuePath() + ": INVALID_ARGUMENT", message);
    RuntimeException bug = new IllegalStateException("a bug");
    SinkWriter<String> faulty = open(builder().failedTaskHandler(element -> { throw bug; }));
    assertSame(bug, assertThrows(IOException.class, () -> faulty.flush(false)).getCause());
  }

  @Test
  void mistakesOfTheJobAreNoFailedTasks() throws Exception {
    Map<CloudTasksSinkBuilder<String>, String> mistakes =
        Map.of(builder().destinationResolver((record, context) -> null), "returned null",
            builder().taskIdExtractor(record -> null), "returned null",
            builder().taskIdExtractor(record -> ""), "an empty key");
    for (Map.Entry<CloudTasksSinkBuilder<String>, String> mistake : mistakes.entrySet()) {
      SinkWriter<String> writer = open(mistake.getKey());
      String message = assertThrows(IOException.class, () -> writer.write("a", null)).getMessage();
      assertTrue(message.contains(mistake.getValue()), message);
    }
    SinkWriter<String> writer = open(builder());
    String message =
        assertThrows(IOException.class, () -> writer.write("named", null)).getMessage();
    assertTrue(message.contains("already named"), message);
    assertTrue(failed.isEmpty());
  }

  @Test
  void aHandlerThatFailsDuringAWriteFailsThatWrite() throws Exception {
    IOException full = new IOException("the disk is full");
    SinkWriter<String> writer = open(builder().failedTaskHandler(element -> { throw full; }));
    assertSame(full, assertThrows(IOException.class, () -> writer.write("bad", null)));
    delivery.refused = taskOf("a").toByteArray();
    assertSame(full, assertThrows(IOException.class, () -> writer.flush(false)));

    SinkWriter<String> strict = open(builder().failedTaskHandler(FailureHandler.failJob()));
    IOException failure = assertThrows(IOException.class, () -> strict.write("bad", null));
    assertTrue(failure.getMessage().contains("could not be serialized"), failure.getMessage());
    assertEquals("no JSON", failure.getCause().getMessage());
  }
}
