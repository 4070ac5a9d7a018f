// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The program sluice-sink-bridge. It is part of the jar, and is copied once in each JVM to the
 * folder for temporary files, unless the property {@value #PROPERTY} names an installed one.
 */
final class BridgeProgram {
  static final String PROPERTY = "sluice.sink.bridge";

  /** The folders of the jar, by os.name and os.arch. */
  private static final Map<String, String> FOLDERS = Map.of("Linux amd64", "linux-amd64",
      "Linux x86_64", "linux-amd64", "Linux aarch64", "linux-arm64", "Linux arm64", "linux-arm64");
  private static final String ADVICE = "set java.io.tmpdir to another folder, or " + PROPERTY
      + " to the path of an installed sluice-sink-bridge, with env.java.opts.taskmanager";
  private static final String NAME = "sluice-sink-bridge";
  /** The number of ETXTBSY in a message, which Java 17 and Java 25 write differently. */
  private static final Pattern BUSY = Pattern.compile("error(=|: )26\\b");
  // The offsets of the field e_machine in an ELF file.
  private static final int ELF_MACHINE = 18;
  private static final int ELF_MACHINE_END = 20;
  private static final int START_ATTEMPTS = 100;
  private static final long START_PAUSE_MILLIS = 10;

  /**
   * For each platform whose program was read, the property with the path of the copy: jobs of a
   * session cluster have class loaders of their own, but share the properties.
   */
  private static final Map<String, String> COPY_PROPERTIES = new HashMap<>();

  private BridgeProgram() {}

  static String platform() {
    return System.getProperty("os.name") + " " + System.getProperty("os.arch");
  }

  /** Whether the operator has named a program, which then has to work. */
  static boolean isConfigured() {
    return !System.getProperty(PROPERTY, "").isEmpty();
  }

  /** Starts a helper process. Its warnings go to the standard error of this JVM. */
  static Process start() throws IOException, InterruptedException {
    Path program = locate();
    for (int attempt = 1;; attempt++) {
      try {
        return new ProcessBuilder(program.toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
      } catch (IOException e) {
        // A process that another thread has just started may still hold the copy open for
        // writing.
        boolean isBusy = BUSY.matcher(String.valueOf(e.getMessage())).find();
        if (!isBusy || attempt == START_ATTEMPTS) {
          throw new HelperUnavailableException("the program " + program + " cannot be started: "
                  + e.getMessage() + ". If its folder is mounted with noexec, " + ADVICE,
              e);
        }
        Thread.sleep(START_PAUSE_MILLIS);
      }
    }
  }

  private static synchronized Path locate() throws IOException {
    String installed = System.getProperty(PROPERTY, "");
    if (!installed.isEmpty()) {
      if (!Files.isExecutable(Paths.get(installed))) {
        throw new IOException("the property " + PROPERTY + " names '" + installed
            + "', which is not a program that this user may run");
      }
      return Paths.get(installed);
    }
    String platform = platform();
    if (copied(platform) == null) {
      byte[] program = read(platform); // takes longer than to start it
      checkMachine(program, platform);
      CRC32C checksum = new CRC32C();
      checksum.update(program);
      String property = PROPERTY + ".copy." + Long.toHexString(checksum.getValue());
      COPY_PROPERTIES.put(platform, property);
      if (copied(platform) == null) {
        System.setProperty(property, copy(program).toString());
      }
    }
    return copied(platform);
  }

  /** The copy, or null if there is none yet. */
  private static Path copied(String platform) {
    String property = COPY_PROPERTIES.get(platform);
    String path = property == null ? "" : System.getProperty(property, "");
    return !path.isEmpty() && Files.isRegularFile(Paths.get(path)) ? Paths.get(path) : null;
  }

  private static byte[] read(String platform) throws IOException {
    String folder = FOLDERS.get(platform);
    try (InputStream in = folder == null ? null
                                         : BridgeProgram.class.getResourceAsStream(
                                               "/sluice/flink/bridge/" + folder + "/" + NAME)) {
      if (in == null) {
        throw new HelperUnavailableException("this jar has no " + NAME + " for " + platform
                + ", and the property " + PROPERTY + " names none",
            null);
      }
      return in.readAllBytes();
    }
  }

  /** os.arch can be overridden, and the JVM would run a program for another CPU as a script. */
  private static void checkMachine(byte[] program, String platform) throws IOException {
    byte[] jvm;
    try (InputStream in = Files.newInputStream(Paths.get("/proc/self/exe"))) {
      jvm = in.readNBytes(ELF_MACHINE_END);
    } catch (IOException e) {
      return; // starting the program will tell
    }
    if (!Arrays.equals(jvm, ELF_MACHINE, ELF_MACHINE_END, program, ELF_MACHINE, ELF_MACHINE_END)) {
      throw new HelperUnavailableException(
          NAME + " for " + platform + " is built for another CPU than this JVM", null);
    }
  }

  private static Path copy(byte[] program) throws IOException {
    String folder = System.getProperty("java.io.tmpdir");
    try {
      return write(program, Files.createTempDirectory(Paths.get(folder), "sluice-"));
    } catch (IOException e) {
      throw new HelperUnavailableException(
          "the program sluice-sink-bridge cannot be copied to the folder for"
              + " temporary files, " + folder + ": " + ADVICE,
          e);
    }
  }

  /** Writes to a folder that only this user can write to. */
  private static Path write(byte[] program, Path folder) throws IOException {
    Path copy = folder.resolve(NAME);
    Path unfinished = folder.resolve(NAME + ".new");
    try {
      Files.write(unfinished, program);
      if (!unfinished.toFile().setExecutable(true)) {
        throw new IOException(unfinished + " cannot be made executable");
      }
      Files.move(unfinished, copy, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      // The disk may be full, and each restart of the job tries again.
      Files.deleteIfExists(unfinished);
      Files.deleteIfExists(folder);
      throw e;
    }
    folder.toFile().deleteOnExit(); // the file first: they are deleted in reverse order
    copy.toFile().deleteOnExit();
    return copy;
  }
}
