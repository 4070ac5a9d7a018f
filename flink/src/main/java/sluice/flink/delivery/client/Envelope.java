// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.cloud.tasks.v2.Task;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * A staged task with its queue and deadline: a view of a frame of version 1 of
 * docs/format/committer-state.md. Messages never contain a part of the task.
 */
final class Envelope {
  static final int TASK_BYTES_MAX = 100_000;

  private static final int MAGIC = 0x43545345;
  private static final int QUEUE_BYTES_MAX = 100_000;
  private static final int FIXED_BYTES = 32;
  private static final int QUEUE_OFFSET = 8;

  final long originMillis;
  final long deadlineMillis;
  private final byte[] frame;
  private final int queueBytes;
  private final int taskBytes;

  /** Checks the frame, but does not parse its task. */
  Envelope(byte[] frame) throws IOException {
    this.frame = frame;
    check(frame.length >= FIXED_BYTES, "the frame is too short");
    ByteBuffer in = ByteBuffer.wrap(frame);
    check(in.getInt() == MAGIC, "wrong magic");
    check(checksum(frame) == in.getInt(frame.length - Integer.BYTES), "checksum does not match");
    queueBytes = in.getInt();
    check(queueBytes > 0 && queueBytes <= Math.min(QUEUE_BYTES_MAX, frame.length - FIXED_BYTES),
        "the queue length is invalid");
    in.position(QUEUE_OFFSET + queueBytes);
    originMillis = in.getLong();
    deadlineMillis = in.getLong();
    taskBytes = in.getInt();
    check(taskBytes > 0 && taskBytes <= TASK_BYTES_MAX
            && taskBytes == frame.length - FIXED_BYTES - queueBytes,
        "the task length is invalid");
    check(deadlineMillis > originMillis, "the deadline is not after the origin");
  }

  private static void check(boolean holds, String problem) throws IOException {
    if (!holds) {
      throw new IOException("staged envelope: " + problem);
    }
  }

  static byte[] encode(byte[] queue, long originMillis, long deadlineMillis, Task task)
      throws IOException {
    int taskBytes = task.getSerializedSize();
    byte[] frame = new byte[FIXED_BYTES + queue.length + taskBytes];
    ByteBuffer out = ByteBuffer.wrap(frame);
    out.putInt(MAGIC).putInt(queue.length).put(queue);
    out.putLong(originMillis).putLong(deadlineMillis).putInt(taskBytes);
    task.writeTo(CodedOutputStream.newInstance(frame, out.position(), taskBytes));
    out.putInt(frame.length - Integer.BYTES, checksum(frame));
    return frame;
  }

  private static int checksum(byte[] frame) {
    CRC32C checksum = new CRC32C();
    checksum.update(frame, 0, frame.length - Integer.BYTES);
    return (int) checksum.getValue();
  }

  String queue() {
    return new String(frame, QUEUE_OFFSET, queueBytes, StandardCharsets.UTF_8);
  }

  Task task() throws IOException {
    try {
      return Task.parser().parseFrom(frame, frame.length - Integer.BYTES - taskBytes, taskBytes);
    } catch (InvalidProtocolBufferException e) {
      throw new IOException("staged task: encoding is not a task", e);
    }
  }

  /** Stricter options apply at once; more lenient ones do not revive an expired envelope. */
  long effectiveDeadlineMillis(long windowMillis) {
    return originMillis > Long.MAX_VALUE - windowMillis
        ? deadlineMillis
        : Math.min(deadlineMillis, originMillis + windowMillis);
  }
}
