// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sluice.flink.options.DeliveryMode;

/** Opens exactly-once writers, which need no service. */
@Timeout(120)
class SelectedDeliveryTest {
  private static final Map<String, String> OPTIONS =
      Map.of("sink.delivery-guarantee", "exactly-once", "queue", "projects/p/locations/l/queues/q");

  private final Properties before = (Properties) System.getProperties().clone();
  @TempDir Path folder;

  @AfterEach
  void restoreProperties() {
    System.setProperties(before);
  }

  private static DeliveryMode selected(DeliveryMode mode) throws IOException, InterruptedException {
    try (TaskDelivery.Writer writer =
             new SelectedDelivery(mode).openWriter(OPTIONS, metrics -> {})) {
      return writer.getClass().getEnclosingClass() == BridgeDelivery.class ? DeliveryMode.NATIVE
                                                                           : DeliveryMode.JAVA;
    }
  }

  private static void assertFails(DeliveryMode mode, String... words) {
    String message = assertThrows(IOException.class, () -> selected(mode)).getMessage();
    for (String word : words) {
      assertTrue(message.contains(word), message);
    }
  }

  private static void assertFallsBack(String cause) throws Exception {
    assertEquals(DeliveryMode.JAVA, selected(DeliveryMode.AUTO));
    assertFails(DeliveryMode.NATIVE, "delivery mode is native", cause);
  }

  /** Makes a new copy of the helper, and returns it. */
  private Path copyInto(Path temporary) throws Exception {
    System.getProperties().keySet().removeIf(
        key -> key.toString().startsWith(BridgeProgram.PROPERTY));
    System.setProperty("java.io.tmpdir", temporary.toString());
    selected(DeliveryMode.AUTO);
    return System.getProperties()
        .stringPropertyNames()
        .stream()
        .filter(key -> key.startsWith(BridgeProgram.PROPERTY))
        .map(key -> Path.of(System.getProperty(key)))
        .findAny()
        .orElse(null);
  }

  @Test
  void theSinkDecidesAndThenTheProperty() throws Exception {
    assertEquals(DeliveryMode.NATIVE, selected(DeliveryMode.AUTO));
    assertEquals(DeliveryMode.JAVA, selected(DeliveryMode.JAVA));
    System.setProperty(DeliveryMode.PROPERTY, "java");
    assertEquals(DeliveryMode.JAVA, selected(DeliveryMode.AUTO));
    assertEquals(DeliveryMode.NATIVE, selected(DeliveryMode.NATIVE));
    System.setProperty(DeliveryMode.PROPERTY, "jvm");
    assertFails(DeliveryMode.AUTO, DeliveryMode.PROPERTY, "auto, native or java, not 'jvm'");
  }

  @Test
  void anotherPlatformUsesJava() throws Exception {
    System.setProperty("os.arch", "riscv64");
    assertFallsBack("no sluice-sink-bridge for Linux riscv64");
    System.setProperty(DeliveryMode.PROPERTY, "native");
    assertFails(DeliveryMode.AUTO, DeliveryMode.PROPERTY + " is native", "riscv64");
  }

  @Test
  void anArchitectureHasTwoNames() throws Exception {
    System.setProperty(
        "os.arch", System.getProperty("os.arch").equals("amd64") ? "x86_64" : "arm64");
    assertEquals(DeliveryMode.NATIVE, selected(DeliveryMode.AUTO));
  }

  @Test
  void anUnusableTemporaryFolderUsesJava() throws Exception {
    assertNull(copyInto(folder.resolve("missing")));
    assertFallsBack("cannot be copied");
  }

  @Test
  void aHelperThatMayNotBeExecutedUsesJava() throws Exception {
    assertTrue(copyInto(folder).toFile().setExecutable(false, false)); // EACCES, as with noexec
    assertFallsBack("cannot be started");
  }

  @Test
  void aHelperThatExitsAtOnceUsesJava() throws Exception {
    Files.writeString(copyInto(folder), "#!/bin/sh\nexit 126\n");
    assertFallsBack("exited with code 126 before its first response");
  }

  @Test
  void aConfiguredHelperHasToWork() throws Exception {
    Path program = folder.resolve("program");
    System.setProperty(BridgeProgram.PROPERTY, program.toString());
    assertFails(DeliveryMode.AUTO, BridgeProgram.PROPERTY, program.toString());
    assertTrue(Files.writeString(program, "#!/bin/sh\nexit 3\n").toFile().setExecutable(true));
    assertFails(DeliveryMode.AUTO, "exited with code 3");
  }
}
