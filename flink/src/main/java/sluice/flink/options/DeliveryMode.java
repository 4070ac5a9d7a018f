// SPDX-License-Identifier: Apache-2.0
package sluice.flink.options;

import java.util.Locale;
import org.apache.flink.annotation.PublicEvolving;

/**
 * Which code calls the service. Guarantees, metrics and checkpoints are the same for both, so the
 * mode may change between restarts and differ between TaskManagers.
 */
@PublicEvolving
public enum DeliveryMode {
  /**
   * What the system property {@value #PROPERTY} of the TaskManager says. By default that is the
   * native helper if it can start there, and otherwise Java.
   */
  AUTO,
  /** The helper process in the jar. The job fails where that cannot start. */
  NATIVE,
  /** Google's client for Java, which runs on any JVM and takes more CPU time. */
  JAVA;

  public static final String PROPERTY = "sluice.sink.delivery-mode";

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
