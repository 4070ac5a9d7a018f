// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import java.util.concurrent.TimeUnit;

/** Decides how large the next batch may be. The monitor of its {@link CallWindow} guards it. */
final class BatchAllowance {
  // For all unfinished batches together, since they share the link and must each arrive within the
  // timeout of a call. It is also below 1 MiB, the largest request that nginx accepts by default.
  private static final int BYTES_MAX = 900_000;
  private static final long PAUSE_MIN_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long PAUSE_MAX_NANOS = TimeUnit.MINUTES.toNanos(1);

  private int bytes;
  private long pauseNanos = PAUSE_MIN_NANOS;
  private long pausedUntilNanos = System.nanoTime();

  int bytesLeft() {
    return isPaused() ? 0 : BYTES_MAX - bytes;
  }

  private boolean isPaused() {
    return System.nanoTime() - pausedUntilNanos < 0;
  }

  void hold(TaskBatch batch) {
    bytes += batch.bytes();
  }

  void release(TaskBatch batch) {
    bytes -= batch.bytes();
  }

  void onAccepted() {
    pauseNanos = PAUSE_MIN_NANOS;
  }

  /** A strict or older server or a proxy may refuse all batches, but that can change. */
  void onRefused() {
    if (!isPaused()) {
      pausedUntilNanos = System.nanoTime() + pauseNanos;
      pauseNanos = Math.min(2 * pauseNanos, PAUSE_MAX_NANOS);
    }
  }
}
