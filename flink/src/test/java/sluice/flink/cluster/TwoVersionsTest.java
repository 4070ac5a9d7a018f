// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.flink.api.common.JobID;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.CloudTasksSink;
import sluice.flink.sink.QueueDestination;

/** Jobs of a session cluster that bring their own versions of the sink, with other helpers. */
@Tag("cluster")
@Tag("native")
@Timeout(300)
@ExtendWith(SharedServices.class)
class TwoVersionsTest {
  private static final String PROGRAM = "sluice-sink-bridge";

  @TempDir Path folder;

  private static Path folderOf(Class<?> type) throws Exception {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  /**
   * The classes of the sink and of the job. The helper is longer by some bytes, which it ignores.
   */
  private Path jar(int version) throws Exception {
    Path jar = folder.resolve("version-" + version + ".jar");
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
      for (Class<?> type : List.of(CloudTasksSink.class, OrdersJob.class)) {
        Path root = folderOf(type);
        try (Stream<Path> files = Files.walk(root.resolve("sluice"))) {
          for (Path file : files.filter(Files::isRegularFile).collect(Collectors.toList())) {
            out.putNextEntry(new JarEntry(root.relativize(file).toString()));
            Files.copy(file, out);
            out.write(new byte[file.endsWith(PROGRAM) ? version : 0]);
            out.closeEntry();
          }
        }
      }
    }
    return jar;
  }

  /** A job that has read its first records, and waits for a checkpoint. */
  private JobID start(JobCluster cluster, SluiceServer server, QueueDestination queue, int version)
      throws Exception {
    JobGraph job = new OrdersJob(server, queue, folder, CloudTasksDeliveryGuarantee.AT_LEAST_ONCE)
                       .checkpointsOnlyOnDemand()
                       .build();
    job.addJar(new org.apache.flink.core.fs.Path(jar(version).toUri()));
    return cluster.start(job);
  }

  private static long programBytes(ProcessHandle helper) {
    try {
      return Files.size(Path.of(helper.info().command().orElseThrow()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void eachJobUsesItsOwnHelper(JobCluster cluster, SluiceServer server) throws Exception {
    long bytes;
    try (Stream<Path> files = Files.walk(folderOf(CloudTasksSink.class))) {
      bytes = Files.size(files.filter(file -> file.endsWith(PROGRAM)).findFirst().orElseThrow());
    }
    QueueDestination[] queues = {server.pausedQueue(), server.pausedQueue()};
    JobID[] jobs = {
        start(cluster, server, queues[0], 1),
        start(cluster, server, queues[1], 2),
    };
    while (HelperProcesses.all().count() < 4) { // two subtasks each
      Thread.sleep(5);
    }
    assertEquals(Set.of(bytes + 1, bytes + 2),
        HelperProcesses.all().map(TwoVersionsTest::programBytes).collect(Collectors.toSet()));
    for (int i = 0; i < jobs.length; i++) {
      while (server.bodies(queues[i]).isEmpty()) {
        cluster.checkpoint(jobs[i]);
      }
      cluster.stop(jobs[i], folder.toUri().toString());
    }
  }
}
