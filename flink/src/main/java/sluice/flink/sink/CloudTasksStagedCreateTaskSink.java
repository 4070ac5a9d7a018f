// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import java.io.IOException;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.CommittingSinkWriter;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.ExecutionOptions;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.core.execution.CheckpointingMode;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.streaming.api.connector.sink2.CommittableMessage;
import org.apache.flink.streaming.api.connector.sink2.SupportsPreCommitTopology;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.CheckpointConfig;
import org.apache.flink.util.Preconditions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The exactly-once sink. It refuses jobs whose checkpoints cannot carry its guarantee. */
final class CloudTasksStagedCreateTaskSink<T> extends ConfiguredSink<T>
    implements SupportsCommitter<CloudTasksCommittable>,
               SupportsPreCommitTopology<CloudTasksCommittable, CloudTasksCommittable> {
  private static final long serialVersionUID = 1L;
  private static final Logger LOG = LoggerFactory.getLogger(CloudTasksStagedCreateTaskSink.class);

  CloudTasksStagedCreateTaskSink(CloudTasksSinkConfig<T> config) {
    super(config);
  }

  @Override
  public CommittingSinkWriter<T, CloudTasksCommittable> createWriter(WriterInitContext context)
      throws IOException {
    return open(() -> new CloudTasksStagedWriter<>(config(), context));
  }

  @Override
  public Committer<CloudTasksCommittable> createCommitter(CommitterInitContext context)
      throws IOException {
    return open(() -> new CloudTasksStagedCommitter(config(), context));
  }

  @Override
  public SimpleVersionedSerializer<CloudTasksCommittable> getCommittableSerializer() {
    return new CloudTasksCommittableSerializer();
  }

  @Override
  public SimpleVersionedSerializer<CloudTasksCommittable> getWriteResultSerializer() {
    return new CloudTasksCommittableSerializer();
  }

  /** Adds nothing to the graph: Flink calls this when it builds it, which is when to check. */
  @Override
  public DataStream<CommittableMessage<CloudTasksCommittable>> addPreCommitTopology(
      DataStream<CommittableMessage<CloudTasksCommittable>> committables) {
    ReadableConfig settings = committables.getExecutionEnvironment().getConfiguration();
    CheckpointConfig checkpoints = committables.getExecutionEnvironment().getCheckpointConfig();
    check(settings.get(ExecutionOptions.RUNTIME_MODE) == RuntimeExecutionMode.STREAMING,
        "execution.runtime-mode=STREAMING");
    check(checkpoints.isCheckpointingEnabled(), "execution.checkpointing.interval to be set");
    check(checkpoints.getCheckpointingConsistencyMode() == CheckpointingMode.EXACTLY_ONCE,
        "execution.checkpointing.mode=EXACTLY_ONCE");
    check(settings.get(CheckpointingOptions.ENABLE_CHECKPOINTS_AFTER_TASKS_FINISH),
        "execution.checkpointing.checkpoints-after-tasks-finish=true");
    LOG.info(
        "staged tasks wait for their checkpoint: {} may be in flight, and {} may fail in a row",
        checkpoints.getMaxConcurrentCheckpoints(),
        checkpoints.getTolerableCheckpointFailureNumber());
    return committables;
  }

  private static void check(boolean holds, String needed) {
    Preconditions.checkState(holds, "the deliveryGuarantee EXACTLY_ONCE needs %s", needed);
  }
}
