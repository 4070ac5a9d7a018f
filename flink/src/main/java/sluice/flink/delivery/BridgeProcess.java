// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A helper process and its frames (docs/format/sink-bridge.md). Used by the task thread; a thread
 * of its own reads the responses, since reading from a process cannot be interrupted.
 */
final class BridgeProcess implements AutoCloseable {
  static final int VERSION = 2;
  static final int WRITER = 1;
  static final int COMMITTER = 2;
  static final int DEAD_LETTER_QUEUE = 3;

  static final int OPEN = 1;
  static final int WRITE = 2;
  static final int FLUSH = 3;
  static final int TAKE = 4;
  static final int ENVELOPES = 5;
  static final int COMMIT = 6;
  static final int DEAD_LETTER = 7;
  static final int CLOSE = 8;
  static final int OPENED = 65;
  static final int WRITTEN = 66;
  static final int FLUSHED = 67;
  static final int STAGED = 68;
  static final int COMMITTED = 69;
  static final int FAILED_TASK = 70;
  static final int METRICS = 71;
  static final int CLOSED = 73;
  private static final int ERROR = 72;
  private static final int END = 0; // not a response: the output of the process has ended

  private static final int FRAME_BYTES_MAX = 12 << 20;
  private static final byte[] NOTHING = new byte[0];
  private static final long END_SECONDS = 10;

  /** A response, whose payload the caller reads. */
  static final class Response {
    final int kind;
    final CodedInputStream in;

    Response(int kind, byte[] payload) {
      this.kind = kind;
      this.in = CodedInputStream.newInstance(payload);
    }

    /** The payload of {@link #METRICS}. */
    void readMetrics(TaskDelivery.Listener listener) throws IOException {
      Map<String, Long> metrics = new HashMap<>();
      for (int count = in.readUInt32(); count > 0; count--) {
        metrics.put(in.readString(), in.readSInt64());
      }
      listener.onMetrics(metrics);
    }

    void expect(int wanted) throws IOException {
      if (kind != wanted) {
        throw new IOException("sluice-sink-bridge sent the response " + kind + ", not " + wanted);
      }
    }
  }

  private final Process process;
  private final OutputStream requests;
  private final LinkedBlockingQueue<Response> responses = new LinkedBlockingQueue<>();
  private IOException failure;
  private boolean hasResponded;

  private BridgeProcess(Process process) {
    this.process = process;
    this.requests = process.getOutputStream();
    Thread reader = new Thread(this::readResponses, "sluice-sink-bridge-" + process.pid());
    reader.setDaemon(true);
    reader.start();
  }

  /** Starts a process, and returns it when it has accepted the options. */
  static BridgeProcess open(int role, Map<String, String> options, TaskDelivery.Listener listener)
      throws IOException, InterruptedException {
    BridgeProcess bridge = new BridgeProcess(BridgeProgram.start());
    try {
      bridge.sendOpen(role, options);
      bridge.await(OPENED, listener);
      return bridge;
    } catch (IOException | InterruptedException | RuntimeException e) {
      bridge.close();
      throw e;
    }
  }

  long pid() {
    return process.pid();
  }

  private void sendOpen(int role, Map<String, String> options)
      throws IOException, InterruptedException {
    ByteArrayOutputStream payload = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(payload);
    out.writeUInt32NoTag(VERSION);
    out.writeUInt32NoTag(role);
    out.writeUInt32NoTag(options.size());
    for (Map.Entry<String, String> option : options.entrySet()) {
      out.writeStringNoTag(option.getKey());
      out.writeStringNoTag(option.getValue());
    }
    out.flush();
    send(OPEN, payload.toByteArray());
  }

  void send(int kind) throws IOException, InterruptedException {
    send(kind, NOTHING, NOTHING, 0);
  }

  void send(int kind, byte[] payload) throws IOException, InterruptedException {
    send(kind, NOTHING, payload, payload.length);
  }

  /** Sends a list whose elements are already encoded. */
  void sendList(int kind, int count, byte[] elements, int size)
      throws IOException, InterruptedException {
    byte[] head = new byte[CodedOutputStream.computeUInt32SizeNoTag(count)];
    CodedOutputStream.newInstance(head).writeUInt32NoTag(count);
    send(kind, head, elements, size);
  }

  private void send(int kind, byte[] head, byte[] rest, int restSize)
      throws IOException, InterruptedException {
    if (failure != null) {
      throw failure;
    }
    int length = 1 + head.length + restSize;
    if (length > FRAME_BYTES_MAX) {
      throw new IOException("a request of " + length + " bytes is too large");
    }
    ByteBuffer start = ByteBuffer.allocate(5 + head.length).order(ByteOrder.LITTLE_ENDIAN);
    start.putInt(length).put((byte) kind).put(head);
    try {
      requests.write(start.array());
      requests.write(rest, 0, restSize);
      requests.flush();
    } catch (IOException e) {
      // The process has ended, and so have its responses: the last one says why.
      while (true) {
        receive();
      }
    }
  }

  /** The next response, or null if there is none yet. */
  Response poll() throws IOException {
    if (failure != null) {
      throw failure;
    }
    Response response = responses.poll();
    return response == null ? null : checked(response);
  }

  /** Waits for the next response. */
  Response receive() throws IOException, InterruptedException {
    if (failure != null) {
      throw failure;
    }
    return checked(responses.take());
  }

  /** Waits for this response, and passes on the metrics that come before it. */
  Response await(int wanted, TaskDelivery.Listener listener)
      throws IOException, InterruptedException {
    Response response = receive();
    for (; response.kind == METRICS; response = receive()) {
      response.readMetrics(listener);
    }
    response.expect(wanted);
    return response;
  }

  private Response checked(Response response) throws IOException {
    if (response.kind == END) {
      String code = hasExited() ? " with code " + process.exitValue() : "";
      failure = hasResponded
          ? new IOException("the helper process " + process.pid() + " has ended" + code)
          : new HelperUnavailableException("sluice-sink-bridge exited" + code
                    + " before its first response on " + BridgeProgram.platform(),
                null);
    } else if (response.kind == ERROR) {
      response.in.readUInt32(); // the code, which the message contains where it matters
      failure = new IOException(response.in.readString());
    }
    hasResponded = true;
    if (failure != null) {
      throw failure;
    }
    return response;
  }

  /** Its output ends a moment before the process does. */
  private boolean hasExited() {
    try {
      return process.waitFor(END_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void readResponses() {
    try (DataInputStream in = new DataInputStream(process.getInputStream())) {
      while (true) {
        int length = Integer.reverseBytes(in.readInt());
        if (length < 1 || length > FRAME_BYTES_MAX) {
          throw new IOException("it sent a frame of " + length + " bytes");
        }
        int kind = in.readUnsignedByte();
        byte[] payload = new byte[length - 1];
        in.readFully(payload);
        responses.add(new Response(kind, payload));
      }
    } catch (IOException e) {
      // Usually an EOFException.
    } finally {
      // Also when memory is short: the task thread waits for a response without a limit.
      responses.add(new Response(END, NOTHING));
    }
  }

  /** Ends the process, which cancels what it does. */
  @Override
  public void close() {
    try {
      requests.close();
    } catch (IOException e) {
      // It has already ended.
    }
    try {
      if (!process.waitFor(END_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}
