// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.apache.flink.annotation.Internal;

/** Delivers through helper processes: one for each writer, committer and dead-letter queue. */
@Internal
public final class BridgeDelivery implements ServiceDelivery {
  private static final long serialVersionUID = 1L;

  @Override
  public Writer openWriter(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException {
    return new BridgeWriter(BridgeProcess.open(BridgeProcess.WRITER, options, listener), listener);
  }

  @Override
  public Committer openCommitter(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException {
    return new BridgeCommitter(
        BridgeProcess.open(BridgeProcess.COMMITTER, options, listener), listener);
  }

  @Override
  public DeadLetters openDeadLetters(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException {
    return BridgeDeadLetters.open(options, listener);
  }

  private static final class BridgeWriter implements Writer {
    /** Fewer than the helper reads ahead, so that writing to it never blocks. */
    private static final int BATCHES_MAX = 8;

    private final BridgeProcess bridge;
    private final Listener listener;
    private int batches; // that have no response yet

    BridgeWriter(BridgeProcess bridge, Listener listener) {
      this.bridge = bridge;
      this.listener = listener;
    }

    @Override
    public void write(EncodedTasks batch) throws IOException, InterruptedException {
      for (BridgeProcess.Response response; (response = bridge.poll()) != null;) {
        expect(BridgeProcess.WRITTEN, response);
      }
      while (batches >= BATCHES_MAX) {
        expect(BridgeProcess.WRITTEN, bridge.receive());
      }
      bridge.sendList(BridgeProcess.WRITE, batch.count(), batch.bytes(), batch.size());
      batches++;
    }

    @Override
    public void flush() throws IOException, InterruptedException {
      bridge.send(BridgeProcess.FLUSH);
      while (!expect(BridgeProcess.FLUSHED, bridge.receive())) {
      }
    }

    @Override
    public List<byte[]> takeStaged() throws IOException, InterruptedException {
      bridge.send(BridgeProcess.TAKE);
      List<byte[]> envelopes = new ArrayList<>();
      for (boolean isLast = false; !isLast;) {
        BridgeProcess.Response response = bridge.receive();
        if (expect(BridgeProcess.STAGED, response)) {
          isLast = response.in.readUInt32() == 0;
          for (int count = response.in.readUInt32(); count > 0; count--) {
            envelopes.add(response.in.readByteArray());
          }
        }
      }
      return envelopes;
    }

    /** Handles a response. True if it is the wanted one, which may come after others. */
    private boolean expect(int wanted, BridgeProcess.Response response) throws IOException {
      switch (response.kind) {
        case BridgeProcess.WRITTEN:
          batches--;
          break;
        case BridgeProcess.METRICS:
          response.readMetrics(listener);
          break;
        case BridgeProcess.FAILED_TASK:
          listener.onFailedTask(response.in.readString(), response.in.readByteArray(),
              response.in.readString(), response.in.readString());
          break;
        default:
          response.expect(wanted);
      }
      return response.kind == wanted;
    }

    @Override
    public void close() {
      bridge.close();
    }
  }

  private static final class BridgeCommitter implements Committer {
    private static final int FRAME_BYTES = 1 << 20; // roughly
    // Below the limits of one commit.
    private static final int ENVELOPES_MAX = 500_000;
    private static final long BYTES_MAX = 128L << 20;

    private final BridgeProcess bridge;
    private final Listener listener;

    BridgeCommitter(BridgeProcess bridge, Listener listener) {
      this.bridge = bridge;
      this.listener = listener;
    }

    @Override
    public BitSet commit(List<byte[]> envelopes) throws IOException, InterruptedException {
      BitSet existed = new BitSet(envelopes.size());
      for (int begin = 0; begin < envelopes.size();) {
        int end = begin;
        for (long bytes = 0;
            end < envelopes.size() && end - begin < ENVELOPES_MAX && bytes < BYTES_MAX; end++) {
          bytes += envelopes.get(end).length;
        }
        commitPart(envelopes.subList(begin, end), begin, existed);
        begin = end;
      }
      return existed;
    }

    private void commitPart(List<byte[]> part, int offset, BitSet existed)
        throws IOException, InterruptedException {
      for (int begin = 0; begin < part.size();) {
        int size = 0;
        int end = begin;
        for (; end < part.size() && size < FRAME_BYTES; end++) {
          size += CodedOutputStream.computeByteArraySizeNoTag(part.get(end));
        }
        byte[] payload = new byte[size];
        CodedOutputStream out = CodedOutputStream.newInstance(payload);
        for (byte[] envelope : part.subList(begin, end)) {
          out.writeByteArrayNoTag(envelope);
        }
        bridge.sendList(BridgeProcess.ENVELOPES, end - begin, payload, size);
        begin = end;
      }
      bridge.send(BridgeProcess.COMMIT);
      BridgeProcess.Response response = bridge.await(BridgeProcess.COMMITTED, listener);
      int count = response.in.readUInt32();
      if (count != part.size()) {
        throw new IOException(
            "sluice-sink-bridge committed " + count + " tasks, not " + part.size());
      }
      BitSet bits = BitSet.valueOf(response.in.readByteArray());
      bits.stream().forEach(bit -> existed.set(offset + bit));
    }

    @Override
    public void close() {
      bridge.close();
    }
  }
}
