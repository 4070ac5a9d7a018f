// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import java.io.IOException;
import org.apache.flink.streaming.api.lineage.LineageVertex;
import org.apache.flink.streaming.api.lineage.LineageVertexProvider;

/** What the sinks of both guarantees have in common. */
abstract class ConfiguredSink<T> implements VersionedSink<T>, LineageVertexProvider {
  private static final long serialVersionUID = 1L;

  private final CloudTasksSinkConfig<T> config;

  ConfiguredSink(CloudTasksSinkConfig<T> config) {
    this.config = config;
  }

  CloudTasksSinkConfig<T> config() {
    return config;
  }

  @Override
  public LineageVertex getLineageVertex() {
    return config.lineage();
  }

  /** A constructor that waits for the delivery. */
  interface Opener<W> {
    W open() throws IOException, InterruptedException;
  }

  /** Flink lets sinks throw no InterruptedException here. */
  static <W> W open(Opener<W> opener) throws IOException {
    try {
      return opener.open();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while the sink was opened", e);
    }
  }
}
