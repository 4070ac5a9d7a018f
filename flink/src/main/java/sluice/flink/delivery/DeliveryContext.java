// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import org.apache.flink.annotation.Internal;
import sluice.flink.failure.FailureHandlerContext;
import sluice.flink.options.DeliveryMode;

/** The context that the sink passes to its handler, so that dead letters use the sink's mode. */
@Internal
public interface DeliveryContext extends FailureHandlerContext {
  DeliveryMode getDeliveryMode();

  static DeliveryMode modeOf(FailureHandlerContext context) {
    return context instanceof DeliveryContext ? ((DeliveryContext) context).getDeliveryMode()
                                              : DeliveryMode.AUTO;
  }
}
