// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import java.io.IOException;
import java.util.Map;
import org.apache.flink.annotation.Internal;

/** A delivery of tasks that also publishes dead letters. */
@Internal
public interface ServiceDelivery extends TaskDelivery {
  /** The options are those of a dead-letter queue in docs/format/sink-bridge.md. */
  DeadLetters openDeadLetters(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException;
}
