// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Those who pass the jar on need the licences of all that it contains. */
class LicensesTest {
  /** By the folder of the classes, since other jars have files of these names, too. */
  private static Path classes() throws Exception {
    return Path.of(
        BridgeDelivery.class.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  private static String read(String name) throws Exception {
    return Files.readString(classes().resolve("META-INF").resolve(name));
  }

  @Test
  void theJarHasTheLicencesOfEachHelper() throws Exception {
    assertTrue(read("LICENSE").contains("Apache License"));
    assertTrue(read("NOTICE").contains("META-INF/licenses/PLATFORM/sluice-sink-bridge.txt"));
    String[] platforms = classes().resolve("sluice/flink/bridge").toFile().list();
    assertNotEquals(0, platforms.length);
    for (String platform : platforms) {
      String licenses = read("licenses/" + platform + "/sluice-sink-bridge.txt");
      // The package of llhttp is node-llhttp on Debian 12, and libllhttp-dev on Debian 13.
      for (String part : List.of("libssl-dev", "libprotobuf-dev", "llhttp", "libc6-dev",
               "GNU LESSER GENERAL PUBLIC LICENSE", "2008 Google Inc.")) {
        assertTrue(licenses.contains(part), part);
      }
    }
  }
}
