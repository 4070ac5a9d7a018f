// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import org.apache.flink.annotation.Internal;

/** Publishes dead letters through a helper process. */
@Internal
public final class BridgeDeadLetters implements DeadLetters {
  private final BridgeProcess bridge;
  private final TaskDelivery.Listener listener;
  private boolean isWaiting; // for a response

  private BridgeDeadLetters(BridgeProcess bridge, TaskDelivery.Listener listener) {
    this.bridge = bridge;
    this.listener = listener;
  }

  /** The options are those of a dead-letter queue in docs/format/sink-bridge.md. */
  public static BridgeDeadLetters open(Map<String, String> options, TaskDelivery.Listener listener)
      throws IOException, InterruptedException {
    return new BridgeDeadLetters(
        BridgeProcess.open(BridgeProcess.DEAD_LETTER_QUEUE, options, listener), listener);
  }

  @Override
  public void offer(String connector, String destination, String error, ByteString payload)
      throws IOException, InterruptedException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.writeStringNoTag(connector);
    out.writeStringNoTag(destination);
    out.writeStringNoTag(error);
    out.writeBytesNoTag(payload);
    out.flush();
    call(BridgeProcess.DEAD_LETTER, bytes.toByteArray(), BridgeProcess.WRITTEN);
  }

  @Override
  public void flush() throws IOException, InterruptedException {
    call(BridgeProcess.FLUSH, new byte[0], BridgeProcess.FLUSHED);
  }

  private void call(int kind, byte[] payload, int wanted) throws IOException, InterruptedException {
    isWaiting = true;
    bridge.send(kind, payload);
    bridge.await(wanted, listener);
    isWaiting = false;
  }

  @Override
  public void close() {
    try {
      if (!isWaiting) {
        call(BridgeProcess.CLOSE, new byte[0], BridgeProcess.CLOSED);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      // The helper has ended. What was not flushed is offered again after a restart.
    } finally {
      bridge.close();
    }
  }
}
