// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import java.io.IOException;

/** The helper process cannot run on this machine. Invalid options are a different error. */
final class HelperUnavailableException extends IOException {
  private static final long serialVersionUID = 1L;

  HelperUnavailableException(String message, Throwable cause) {
    super(message, cause);
  }
}
