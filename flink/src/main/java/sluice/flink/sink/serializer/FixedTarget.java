// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink.serializer;

import org.apache.flink.annotation.Internal;

/** A serializer whose tasks have parts in common, which the service may refuse for all records. */
@Internal
public interface FixedTarget {
  /** Called before the first record. Throws if the service would refuse every task. */
  void checkFixedParts(boolean isGoogle);
}
