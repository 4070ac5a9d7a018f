// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import com.google.protobuf.ByteString;
import java.io.IOException;
import org.apache.flink.annotation.Internal;

/**
 * Publishes dead letters to a topic. Used by one thread. After an exception only {@code close} may
 * be called.
 */
@Internal
public interface DeadLetters extends AutoCloseable {
  /** Waits only when too many dead letters are in flight. */
  void offer(String connector, String destination, String error, ByteString payload)
      throws IOException, InterruptedException;

  /** Returns when all dead letters are published. */
  void flush() throws IOException, InterruptedException;

  /** Waits for dead letters in flight, within the shutdown timeout, unless a call has failed. */
  @Override void close();
}
