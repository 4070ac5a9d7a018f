// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import sluice.flink.delivery.EncodedTasks;
import sluice.flink.delivery.SelectedDelivery;
import sluice.flink.delivery.TaskDelivery;
import sluice.flink.options.DeliveryMode;

/** The real delivery, with the points where a {@link Failure} can happen. */
final class FailingDelivery implements TaskDelivery {
  private static final long serialVersionUID = 1L;

  private final TaskDelivery real;

  FailingDelivery(DeliveryMode mode) {
    real = new SelectedDelivery(mode);
  }

  @Override
  public Writer openWriter(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException {
    Writer writer = real.openWriter(options, listener);
    return new Writer() {
      @Override
      public void write(EncodedTasks batch) throws IOException, InterruptedException {
        writer.write(batch);
        if (Failure.happensAt(Failure.Point.HELPER_HAS_RECORDS)) {
          HelperProcesses.kill();
        }
      }

      @Override
      public void flush() throws IOException, InterruptedException {
        writer.flush();
        Failure.at(Failure.Point.FLUSHED_AT_THE_BARRIER);
      }

      @Override
      public List<byte[]> takeStaged() throws IOException, InterruptedException {
        List<byte[]> staged = writer.takeStaged();
        Failure.at(Failure.Point.TAKEN_AT_THE_BARRIER);
        return staged;
      }

      @Override
      public void close() {
        writer.close();
      }
    };
  }

  @Override
  public Committer openCommitter(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException {
    Committer committer = real.openCommitter(options, listener);
    return new Committer() {
      @Override
      public BitSet commit(List<byte[]> envelopes) throws IOException, InterruptedException {
        Failure.at(Failure.Point.CHECKPOINT_COMPLETE);
        if (envelopes.size() > 1 && Failure.isDue(Failure.Point.HALF_COMMITTED)) {
          committer.commit(envelopes.subList(0, envelopes.size() / 2));
          Failure.at(Failure.Point.HALF_COMMITTED);
        }
        BitSet existed = committer.commit(envelopes);
        Failure.at(Failure.Point.COMMITTED);
        return existed;
      }

      @Override
      public void close() {
        committer.close();
      }
    };
  }
}
