// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import java.io.Serializable;
import org.apache.flink.annotation.PublicEvolving;

/**
 * Returns the key by which a duplicate of a record is recognized. The digest of the key
 * becomes the id of the task; as long as the queue remembers it, the same key creates no second
 * task.
 */
@PublicEvolving
@FunctionalInterface
public interface TaskIdExtractor<T> extends Serializable {
  /** Neither null nor empty: a task without a name would be created again. */
  String extractTaskId(T element);
}
