// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.HttpMethod;
import com.google.cloud.tasks.v2.HttpRequest;
import com.google.cloud.tasks.v2.Task;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With real helper processes, but without a service: exactly-once writers need none. */
class BridgeDeliveryTest {
  private static final String QUEUE = "projects/p/locations/l/queues/q";
  private static final Map<String, String> EXACTLY_ONCE =
      Map.of("sink.delivery-guarantee", "exactly-once", "queue", QUEUE);

  private final Map<String, Long> metrics = new HashMap<>();

  private static Task task(int bodyBytes) {
    return Task.newBuilder()
        .setHttpRequest(HttpRequest.newBuilder()
                .setUrl("http://h/")
                .setHttpMethod(HttpMethod.POST)
                .setBody(ByteString.copyFrom(new byte[bodyBytes])))
        .build();
  }

  @Test
  void stagesMoreThanAFrameAndThanTheWindow() throws Exception {
    try (TaskDelivery.Writer writer =
             new BridgeDelivery().openWriter(EXACTLY_ONCE, metrics::putAll)) {
      EncodedTasks batch = new EncodedTasks();
      for (int i = 0; i < 50; i++) {
        batch.clear();
        batch.add(QUEUE, "", task(90_000));
        batch.add(QUEUE, "key-" + i, task(10));
        writer.write(batch);
      }
      writer.flush();
      assertEquals(100L, metrics.get("stagedTasks"));
      List<byte[]> envelopes = writer.takeStaged();
      assertEquals(100, envelopes.size());
      assertTrue(envelopes.get(0).length > 90_000);
      assertTrue(writer.takeStaged().isEmpty());
    }
  }

  @Test
  void anInvalidOptionIsNamed() {
    String message = assertThrows(IOException.class,
        () -> new BridgeDelivery().openWriter(Map.of("sink.colour", "red"), metrics::putAll))
                         .getMessage();
    assertEquals("unknown option 'sink.colour'", message);
  }

  @Test
  void aHelperThatDiesIsAnError() throws Exception {
    BridgeProcess bridge = BridgeProcess.open(BridgeProcess.WRITER, EXACTLY_ONCE, metrics::putAll);
    ProcessHandle.current()
        .children()
        .filter(child -> child.pid() == bridge.pid())
        .forEach(ProcessHandle::destroyForcibly);
    String message = assertThrows(IOException.class, bridge::receive).getMessage();
    assertEquals("the helper process " + bridge.pid() + " has ended with code 137", message);
    assertThrows(IOException.class, () -> bridge.send(BridgeProcess.FLUSH));
    bridge.close();
  }

  private static void assertCannotOpen(String... words) {
    String message = assertThrows(
        IOException.class, () -> new BridgeDelivery().openWriter(Map.of(), metrics -> {}))
                         .getMessage();
    for (String word : words) {
      assertTrue(message.contains(word), message);
    }
  }

  @Test
  void aProgramThatCannotRunSaysWhatToDo(@TempDir Path folder) throws Exception {
    Path program = Files.writeString(folder.resolve("program"), "#!/nonexistent\n");
    System.setProperty(BridgeProgram.PROPERTY, program.toString());
    try {
      assertCannotOpen("names '" + program + "'", "not a program");
      assertTrue(program.toFile().setExecutable(true));
      assertCannotOpen("cannot be started", "noexec", "java.io.tmpdir", BridgeProgram.PROPERTY);
    } finally {
      System.clearProperty(BridgeProgram.PROPERTY);
    }
  }

  @Test
  void aFolderForTemporaryFilesThatIsMissingSaysWhatToDo(@TempDir Path folder) {
    Properties before = (Properties) System.getProperties().clone();
    // Otherwise the copy of an earlier test is used.
    System.getProperties().keySet().removeIf(
        key -> key.toString().startsWith(BridgeProgram.PROPERTY));
    System.setProperty("java.io.tmpdir", folder.resolve("missing").toString());
    try {
      assertCannotOpen(folder.resolve("missing").toString(), "set java.io.tmpdir");
    } finally {
      System.setProperties(before);
    }
  }

  @Test
  void anotherPlatformSaysWhatToDo() {
    String before = System.setProperty("os.arch", "riscv64");
    try {
      String message = assertThrows(IOException.class, BridgeProgram::start).getMessage();
      assertTrue(message.contains("riscv64") && message.contains(BridgeProgram.PROPERTY), message);
    } finally {
      System.setProperty("os.arch", before);
    }
  }

  @Test
  void startsAtTheSameTimeShareOneCopy(@TempDir Path folder) throws Exception {
    Properties before = (Properties) System.getProperties().clone();
    System.getProperties().keySet().removeIf(
        key -> key.toString().startsWith(BridgeProgram.PROPERTY));
    System.setProperty("java.io.tmpdir", folder.toString());
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      Callable<Process> start = BridgeProgram::start;
      for (Future<Process> started : threads.invokeAll(Collections.nCopies(8, start))) {
        started.get().getOutputStream().close();
        assertEquals(0, started.get().waitFor());
      }
      assertEquals(1, folder.toFile().list().length);
    } finally {
      threads.shutdown();
      System.setProperties(before);
    }
  }
}
