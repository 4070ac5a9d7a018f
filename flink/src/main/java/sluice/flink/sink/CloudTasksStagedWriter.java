// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import java.io.IOException;
import java.util.Collection;
import java.util.stream.Collectors;
import org.apache.flink.api.connector.sink2.CommittingSinkWriter;
import org.apache.flink.api.connector.sink2.WriterInitContext;

/**
 * The exactly-once writer. The delivery names tasks and keeps them until the barrier, where
 * they pass to the checkpoint; nothing is created here. Messages contain no content of records,
 * since the job would print them at each restart.
 */
final class CloudTasksStagedWriter<T> implements CommittingSinkWriter<T, CloudTasksCommittable> {
  private final TaskSender<T> sender;

  CloudTasksStagedWriter(CloudTasksSinkConfig<T> config, WriterInitContext context)
      throws IOException, InterruptedException {
    sender = new TaskSender<>(config, context);
    sender.connect(sender.metrics());
  }

  @Override
  public void write(T element, Context context) throws IOException, InterruptedException {
    try {
      sender.write(element, context);
    } catch (RecordMapper.RecordException e) {
      throw new IOException("serialization failed: " + e.getMessage()
          + (e.getCause() == null ? "" : " (" + e.getCause().getClass().getName() + ")"));
    }
  }

  @Override
  public void flush(boolean endOfInput) throws IOException, InterruptedException {
    sender.flush();
  }

  @Override
  public Collection<CloudTasksCommittable> prepareCommit()
      throws IOException, InterruptedException {
    return sender.takeStaged()
        .stream()
        .map(CloudTasksCommittable::new)
        .collect(Collectors.toUnmodifiableList());
  }

  @Override
  public void close() {
    sender.close();
  }
}
