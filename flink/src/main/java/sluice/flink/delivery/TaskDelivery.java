// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import java.io.IOException;
import java.io.Serializable;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.apache.flink.annotation.Internal;

/**
 * The way from the sink to its service. The sink turns records into encoded tasks, and knows
 * neither clients nor retries. {@link SelectedDelivery} chooses between the implementations.
 *
 * <p>The options of both open methods are those of docs/format/sink-bridge.md. All methods may
 * wait, and end with an InterruptedException when Flink cancels the task. After an exception only
 * {@code close} may be called.
 */
@Internal
public interface TaskDelivery extends Serializable {
  Writer openWriter(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException;

  Committer openCommitter(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException;

  /** Delivers the tasks of one subtask. Used by one thread. */
  interface Writer extends AutoCloseable {
    /** Takes a batch, which the caller may reuse afterwards. */
    void write(EncodedTasks batch) throws IOException, InterruptedException;

    /** Returns when all tasks are created, or were passed to the listener. */
    void flush() throws IOException, InterruptedException;

    /** The envelopes of the tasks since the last call; always empty at least once. */
    List<byte[]> takeStaged() throws IOException, InterruptedException;

    @Override void close();
  }

  /** Creates the tasks of envelopes. Used by one thread. */
  interface Committer extends AutoCloseable {
    /** Returns when all tasks exist. A bit is set for each that had existed before. */
    BitSet commit(List<byte[]> envelopes) throws IOException, InterruptedException;

    @Override void close();
  }

  /** Called on the thread of the caller, while one of its calls runs. */
  interface Listener {
    /**
     * A task that the service refused because of its content, which only happens to writers that
     * deliver at least once.
     */
    default void onFailedTask(String queue, byte[] task, String message, String cause)
        throws IOException {
      throw new IOException("a task was refused: " + message);
    }

    /** The current values of the metrics, by their full names. */
    void onMetrics(Map<String, Long> metrics);
  }
}
