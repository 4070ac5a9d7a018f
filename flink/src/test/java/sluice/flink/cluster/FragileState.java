// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import java.io.IOException;
import org.apache.flink.core.memory.DataInputView;
import org.apache.flink.core.memory.DataOutputView;
import org.apache.flink.types.Value;

/**
 * State that cannot be written at {@link Failure.Point#SNAPSHOT_FAILS}. The job continues without
 * the checkpoint.
 */
public final class FragileState implements Value {
  private static final long serialVersionUID = 1L;

  @Override
  public void write(DataOutputView out) throws IOException {
    Failure.at(Failure.Point.SNAPSHOT_FAILS);
    out.writeBoolean(true);
  }

  @Override
  public void read(DataInputView in) throws IOException {
    in.readBoolean();
  }
}
