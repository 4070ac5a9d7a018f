// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import com.google.cloud.tasks.v2.Task;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.ExtensionRegistryLite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import org.apache.flink.annotation.Internal;

/** A batch of tasks in the form that the helper process reads. The buffer is reused. */
@Internal
public final class EncodedTasks {
  /** The largest task that fits; the service takes no larger ones. */
  public static final int TASK_BYTES_MAX = 2 << 20;

  private static final int BYTES_AT_FIRST = 1 << 16;

  private byte[] bytes = new byte[BYTES_AT_FIRST];
  private int size;
  private int count;
  private String lastQueue = "";

  /**
   * Adds a task of at most {@link #TASK_BYTES_MAX} bytes.
   *
   * @param queue the path of its queue
   * @param key its deduplication key, or an empty string
   */
  public void add(String queue, String key, Task task) {
    String path = queue.equals(lastQueue) ? "" : queue;
    int taskSize = task.getSerializedSize();
    int needed = CodedOutputStream.computeStringSizeNoTag(path)
        + CodedOutputStream.computeStringSizeNoTag(key)
        + CodedOutputStream.computeUInt32SizeNoTag(taskSize) + taskSize;
    if (bytes.length - size < needed) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + needed));
    }
    CodedOutputStream out = CodedOutputStream.newInstance(bytes, size, needed);
    try {
      out.writeStringNoTag(path);
      out.writeStringNoTag(key);
      out.writeUInt32NoTag(taskSize);
      task.writeTo(out);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("the buffer is large enough", e);
    }
    size += needed;
    count++;
    lastQueue = queue;
  }

  /** Receives the tasks of a batch. */
  public interface Visitor {
    /** The key is in UTF-8, and empty if the task has none. */
    void visit(String queue, byte[] key, Task task) throws IOException, InterruptedException;
  }

  /** Decodes the tasks in their order. They do not refer to the buffer. */
  public void forEach(Visitor visitor) throws IOException, InterruptedException {
    CodedInputStream in = CodedInputStream.newInstance(bytes, 0, size);
    String queue = "";
    for (int i = 0; i < count; i++) {
      String path = in.readString();
      queue = path.isEmpty() ? queue : path;
      visitor.visit(queue, in.readByteArray(),
          in.readMessage(Task.parser(), ExtensionRegistryLite.getEmptyRegistry()));
    }
  }

  public int count() {
    return count;
  }

  public int size() {
    return size;
  }

  public void clear() {
    size = 0;
    count = 0;
    lastQueue = "";
  }

  byte[] bytes() {
    return bytes;
  }
}
