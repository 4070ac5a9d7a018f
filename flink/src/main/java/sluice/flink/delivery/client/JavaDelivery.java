// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import java.io.IOException;
import java.util.Map;
import org.apache.flink.annotation.Internal;
import sluice.flink.delivery.DeadLetters;
import sluice.flink.delivery.ServiceDelivery;

/**
 * Delivers from the JVM with Google's client libraries, and needs no native code. It follows the
 * rules of lib/sink; the tests that extend DeliveryContract keep the two the same.
 */
@Internal
public final class JavaDelivery implements ServiceDelivery {
  private static final long serialVersionUID = 1L;

  @Override
  public Writer openWriter(Map<String, String> options, Listener listener) throws IOException {
    SinkSettings settings = new SinkSettings(options);
    MetricSet metrics = new MetricSet(listener);
    Writer writer = settings.isExactlyOnce
        ? new StagedWriter(settings, metrics, System::currentTimeMillis)
        : new EagerWriter(settings, TasksClient.open(settings, metrics), metrics, listener);
    metrics.report();
    return writer;
  }

  @Override
  public Committer openCommitter(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException {
    SinkSettings settings = new SinkSettings(options);
    if (!settings.isExactlyOnce) {
      throw new IOException("only exactly-once delivery has a committer");
    }
    MetricSet metrics = new MetricSet(listener);
    TasksClient client = TasksClient.open(settings, metrics);
    try {
      if (settings.verifiesRetention && !settings.service.isEmulator) {
        RetentionCheck.run(settings, client, metrics);
      }
      Committer committer = new StagedCommitter(settings, client, metrics);
      metrics.report();
      return committer;
    } catch (Throwable e) {
      client.close();
      throw e;
    }
  }

  @Override
  public DeadLetters openDeadLetters(Map<String, String> options, Listener listener)
      throws IOException {
    MetricSet metrics = new MetricSet(listener);
    DeadLetters letters = new DeadLetterPublisher(new OptionReader(options), metrics);
    metrics.report();
    return letters;
  }
}
