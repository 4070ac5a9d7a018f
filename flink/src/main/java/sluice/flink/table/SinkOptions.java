// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import java.util.Optional;
import java.util.function.Consumer;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.MemorySize;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.data.RowData;
import sluice.flink.options.OptionChecks;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.CloudTasksSink;
import sluice.flink.sink.CloudTasksSinkBuilder;
import sluice.flink.sink.CloudTasksStagedOptions;
import sluice.flink.sink.CloudTasksWriterOptions;
import sluice.flink.sink.QueueDestination;

/** Sets what a table's options say about the sink, except its target. Errors name the option. */
final class SinkOptions {
  private final ReadableConfig options;

  private SinkOptions(ReadableConfig options) {
    this.options = options;
  }

  static boolean isExactlyOnce(ReadableConfig options) {
    return options.getOptional(CloudTasksConnectorOptions.DELIVERY_GUARANTEE).orElse(null)
        == CloudTasksDeliveryGuarantee.EXACTLY_ONCE;
  }

  static CloudTasksSinkBuilder<RowData> toBuilder(ReadableConfig options) {
    return new SinkOptions(options).toBuilder();
  }

  private CloudTasksSinkBuilder<RowData> toBuilder() {
    CloudTasksSinkBuilder<RowData> builder = CloudTasksSink.builder();
    builder.queue(checked("project, location or queue",
        ()
            -> QueueDestination.of(options.get(CloudTasksConnectorOptions.PROJECT),
                options.get(CloudTasksConnectorOptions.LOCATION),
                options.get(CloudTasksConnectorOptions.QUEUE))));
    set(CloudTasksConnectorOptions.SERVICE_ACCOUNT_KEY_FILE, builder::serviceAccountKeyFile);
    setEndpoint(CloudTasksConnectorOptions.EMULATOR_ENDPOINT, builder::emulatorEndpoint);
    setEndpoint(CloudTasksConnectorOptions.ENDPOINT, hostPort -> {
      Optional<String> rootFile = options.getOptional(CloudTasksConnectorOptions.TLS_ROOT_FILE);
      if (rootFile.isPresent()) {
        builder.tlsEndpoint(hostPort, rootFile.get());
      } else if (options.get(CloudTasksConnectorOptions.TLS)) {
        builder.tlsEndpoint(hostPort);
      } else {
        builder.endpoint(hostPort);
      }
    });
    set(CloudTasksConnectorOptions.CLIENT_METRICS, builder::exportClientMetricsToFlink);
    set(CloudTasksConnectorOptions.DELIVERY_GUARANTEE, builder::deliveryGuarantee);
    set(CloudTasksConnectorOptions.DELIVERY_MODE, builder::deliveryMode);
    builder.writerOptions(writerOptions());
    if (isExactlyOnce(options)) {
      builder.stagedOptions(stagedOptions());
    }
    return builder;
  }

  private CloudTasksWriterOptions writerOptions() {
    CloudTasksWriterOptions.Builder builder = CloudTasksWriterOptions.builder();
    set(CloudTasksConnectorOptions.MAX_TASKS, builder::maxInFlightTasks);
    set(CloudTasksConnectorOptions.CHANNELS, builder::channelPoolSize);
    set(CloudTasksConnectorOptions.INITIAL_BACKOFF, builder::recoveryInitialBackoff);
    set(CloudTasksConnectorOptions.MAX_BACKOFF, builder::recoveryMaxBackoff);
    set(CloudTasksConnectorOptions.MAX_ATTEMPTS, builder::recoveryMaxAttempts);
    set(CloudTasksConnectorOptions.NOT_FOUND_INITIAL_BACKOFF,
        builder::notFoundRecoveryInitialBackoff);
    set(CloudTasksConnectorOptions.NOT_FOUND_MAX_BACKOFF, builder::notFoundRecoveryMaxBackoff);
    set(CloudTasksConnectorOptions.NOT_FOUND_MAX_ATTEMPTS, builder::notFoundRecoveryMaxAttempts);
    set(CloudTasksConnectorOptions.QUEUE_WAKE_TIME, builder::queueWakeTime);
    set(CloudTasksConnectorOptions.PER_DESTINATION_METRICS, builder::perDestinationMetrics);
    return checked("sink.recovery.*", builder::build);
  }

  private CloudTasksStagedOptions stagedOptions() {
    CloudTasksStagedOptions.Builder builder = CloudTasksStagedOptions.builder();
    set(CloudTasksConnectorOptions.NAME_RETENTION, builder::nameRetention);
    set(CloudTasksConnectorOptions.CLOCK_SKEW, builder::clockSkewAllowance);
    set(CloudTasksConnectorOptions.REQUEST_TIMEOUT, builder::requestTimeout);
    set(CloudTasksConnectorOptions.STAGED_TASKS, builder::maxStagedTasks);
    set(CloudTasksConnectorOptions.STAGED_BYTES,
        (MemorySize size) -> builder.maxStagedBytes(size.getBytes()));
    set(CloudTasksConnectorOptions.VERIFY_RETENTION, builder::verifyQueueRetention);
    set(CloudTasksConnectorOptions.EXPIRED_POLICY, builder::expiredEnvelopePolicy);
    return checked("sink.staged.name-retention, sink.staged.clock-skew-allowance or"
            + " sink.staged.request-timeout",
        builder::build);
  }

  private <V> void set(ConfigOption<V> option, Consumer<V> setter) {
    options.getOptional(option).ifPresent(value -> checked(option.key(), () -> {
      setter.accept(value);
      return value;
    }));
  }

  /** The message names the option, not the setter. */
  private void setEndpoint(ConfigOption<String> option, Consumer<String> setter) {
    set(option, value -> setter.accept(OptionChecks.endpoint(option.key(), value)));
  }

  private static <V> V checked(String key, java.util.function.Supplier<V> value) {
    try {
      return value.get();
    } catch (IllegalArgumentException | IllegalStateException | ArithmeticException e) {
      throw new ValidationException("Option '" + key + "' is invalid: " + e.getMessage(), e);
    }
  }
}
