// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import java.io.Serializable;
import org.apache.flink.annotation.PublicEvolving;
import sluice.flink.table.CloudTasksConnectorOptions.TargetType;

/**
 * The name that {@code flink-connector-gcp} uses for {@link TargetType}. It is a supertype with the
 * same constants, not a second enum, so that {@link CloudTasksConnectorOptions#TARGET_TYPE} accepts
 * the constants under both names.
 */
@PublicEvolving
public interface CloudTasksTargetType extends Serializable {
  TargetType HTTP = TargetType.HTTP;
  TargetType APP_ENGINE = TargetType.APP_ENGINE;

  static TargetType[] values() {
    return TargetType.values();
  }

  static TargetType valueOf(String name) {
    return TargetType.valueOf(name);
  }

  String name();

  int ordinal();
}
