// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import java.time.Duration;
import org.apache.flink.annotation.PublicEvolving;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.util.Preconditions;
import sluice.flink.delivery.SelectedDelivery;
import sluice.flink.delivery.TaskDelivery;
import sluice.flink.failure.FailureHandler;
import sluice.flink.options.DeliveryMode;
import sluice.flink.options.OptionChecks;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;

/**
 * Collects the settings of a sink. A serializer and a queue, or a resolver, are required. Setters
 * refuse invalid values at once, {@link #build} settings that exclude each other.
 */
@PublicEvolving
public final class CloudTasksSinkBuilder<T> {
  private static final Duration GOOGLE_TIMEOUT_MAX = Duration.ofSeconds(30);

  private final CloudTasksSinkConfig<T> config = new CloudTasksSinkConfig<>();

  CloudTasksSinkBuilder() {}

  /** One queue for all records. The last call of this and the next method takes effect. */
  public CloudTasksSinkBuilder<T> queue(QueueDestination queue) {
    config.destinationResolver = new FixedDestinationResolver(OptionChecks.notNull("queue", queue));
    return this;
  }

  public CloudTasksSinkBuilder<T> destinationResolver(DestinationResolver<? super T> resolver) {
    config.destinationResolver = OptionChecks.notNull("destinationResolver", resolver);
    return this;
  }

  public CloudTasksSinkBuilder<T> serializer(CloudTasksSerializationSchema<? super T> serializer) {
    config.serializer = OptionChecks.notNull("serializer", serializer);
    return this;
  }

  /** Names tasks by a key of their records, so that a duplicate record has no effect. */
  public CloudTasksSinkBuilder<T> taskIdExtractor(TaskIdExtractor<? super T> extractor) {
    config.taskIdExtractor = OptionChecks.notNull("taskIdExtractor", extractor);
    return this;
  }

  public CloudTasksSinkBuilder<T> writerOptions(CloudTasksWriterOptions options) {
    config.writerOptions = OptionChecks.notNull("writerOptions", options);
    return this;
  }

  /** For records that cannot become tasks. Default: {@link FailureHandler#failJob}. */
  public CloudTasksSinkBuilder<T> failedTaskHandler(FailureHandler<? super FailedTask> handler) {
    config.failedTaskHandler = OptionChecks.notNull("failedTaskHandler", handler);
    return this;
  }

  /** Default: at least once. */
  public CloudTasksSinkBuilder<T> deliveryGuarantee(CloudTasksDeliveryGuarantee guarantee) {
    config.guarantee = OptionChecks.notNull("deliveryGuarantee", guarantee);
    return this;
  }

  public CloudTasksSinkBuilder<T> stagedOptions(CloudTasksStagedOptions options) {
    config.stagedOptions = OptionChecks.notNull("stagedOptions", options);
    return this;
  }

  /**
   * The path of a key file for Google's service, on each machine that runs the sink. Default:
   * application default credentials.
   */
  public CloudTasksSinkBuilder<T> serviceAccountKeyFile(String path) {
    config.service = config.service.withKeyFile(path);
    return this;
  }

  /** An emulator as {@code host:port} or a URL: one connection, no credentials. */
  public CloudTasksSinkBuilder<T> emulatorEndpoint(String hostPort) {
    config.service = config.service.withEmulator(hostPort);
    return this;
  }

  /**
   * A Sluice server as {@code host:port} or a URL; plaintext unless that begins with {@code
   * https://}. The last call of this and the next methods takes effect.
   */
  public CloudTasksSinkBuilder<T> endpoint(String hostPort) {
    config.service = config.service.withEndpoint(hostPort);
    return this;
  }

  /** The same with TLS, and a certificate that the machine trusts. */
  public CloudTasksSinkBuilder<T> tlsEndpoint(String hostPort) {
    config.service = config.service.withTlsEndpoint(hostPort);
    return this;
  }

  /** The same with certificates to trust: a PEM file on each machine that runs the sink. */
  public CloudTasksSinkBuilder<T> tlsEndpoint(String hostPort, String rootFile) {
    config.service = config.service.withTlsEndpoint(hostPort, rootFile);
    return this;
  }

  /** Adds counters of calls, and of the time that they took. Default: false. */
  public CloudTasksSinkBuilder<T> exportClientMetricsToFlink(boolean value) {
    config.exportsClientMetrics = value;
    return this;
  }

  /** Forces the native or the Java delivery, also for dead letters. Default: automatic. */
  public CloudTasksSinkBuilder<T> deliveryMode(DeliveryMode mode) {
    config.deliveryMode = OptionChecks.notNull("deliveryMode", mode);
    return delivery(new SelectedDelivery(mode));
  }

  /** Tests replace the delivery. */
  CloudTasksSinkBuilder<T> delivery(TaskDelivery delivery) {
    config.delivery = delivery;
    return this;
  }

  public Sink<T> build() {
    Preconditions.checkState(config.serializer != null, "a serializer must be set");
    Preconditions.checkState(
        config.destinationResolver != null, "a queue or a destinationResolver must be set");
    if (config.fixedQueue() != null) {
      config.fixedQueue().checkName();
    }
    config.service.check();
    Preconditions.checkState(
        !config.service.isEmulator() || config.writerOptions.getChannelPoolSize() == null,
        "channelPoolSize and emulatorEndpoint exclude each other: an emulator always gets"
            + " one channel");
    if (!config.isExactlyOnce()) {
      Preconditions.checkState(
          config.stagedOptions == null, "stagedOptions need the deliveryGuarantee EXACTLY_ONCE");
      return new CloudTasksCreateTaskSink<>(config.clone());
    }
    Preconditions.checkState(
        config.fixedQueue() != null, "EXACTLY_ONCE needs a fixed queue, not a destinationResolver");
    Preconditions.checkState(FailureHandler.failJob().equals(config.failedTaskHandler),
        "EXACTLY_ONCE takes the failedTaskHandler failJob only: another one may drop"
            + " records");
    Preconditions.checkState(!config.writerOptions.isStartupGuard(),
        "startupGuard needs the deliveryGuarantee AT_LEAST_ONCE: with EXACTLY_ONCE every refused"
            + " task fails the job");
    checkTimeout();
    return new CloudTasksStagedCreateTaskSink<>(config.clone());
  }

  private void checkTimeout() {
    Duration timeout =
        config.stagedOptions == null ? Duration.ZERO : config.stagedOptions.getRequestTimeout();
    Preconditions.checkState(
        !config.service.isGoogle() || timeout.compareTo(GOOGLE_TIMEOUT_MAX) <= 0,
        "requestTimeout is %s, and Google's service takes at most %s", timeout, GOOGLE_TIMEOUT_MAX);
  }
}
