// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.JobID;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;

/** A session cluster in this JVM, which the jobs of all tests share. */
final class JobCluster implements AutoCloseable {
  private static final int SLOTS = 4;
  private static final long JOB_SECONDS = 120;

  private final MiniCluster cluster;

  JobCluster() throws Exception {
    Configuration settings = new Configuration();
    for (String key : new String[] {"rest.bind-address", "jobmanager.bind-host"}) {
      settings.setString(key, "127.0.0.1");
    }
    settings.setString("metrics.reporter.seen.factory.class", SeenMetrics.Factory.class.getName());
    cluster = new MiniCluster(new MiniClusterConfiguration.Builder()
            .setConfiguration(settings)
            .setNumSlotsPerTaskManager(SLOTS)
            .withRandomPorts()
            .build());
    cluster.start();
  }

  JobID start(JobGraph job) throws Exception {
    return get(cluster.submitJob(job)).getJobID();
  }

  /** Returns when the job has finished, and throws its failure if it has not. */
  void await(JobID job) throws Exception {
    get(cluster.requestJobResult(job)).toJobExecutionResult(getClass().getClassLoader());
  }

  void run(JobGraph job) throws Exception {
    await(start(job));
  }

  /** Returns when the job has ended. */
  void cancel(JobID job) throws Exception {
    get(cluster.cancelJob(job));
    get(cluster.requestJobResult(job));
  }

  void checkpoint(JobID job) throws Exception {
    get(cluster.triggerCheckpoint(job));
  }

  /** Takes a savepoint and finishes the job. Returns the path of the savepoint. */
  String stop(JobID job, String folder) throws Exception {
    return get(cluster.stopWithSavepoint(job, folder, false, SavepointFormatType.CANONICAL));
  }

  /** The cause of a failure, and not the exception of the future that brings it. */
  private static <V> V get(CompletableFuture<V> future) throws Exception {
    try {
      return future.get(JOB_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception ? (Exception) e.getCause() : e;
    }
  }

  @Override
  public void close() throws Exception {
    Future<Void> closed = cluster.closeAsync();
    closed.get(JOB_SECONDS, TimeUnit.SECONDS);
  }
}
