// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.google.cloud.tasks.v2.Task;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.StringData;
import org.junit.jupiter.api.Test;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.CloudTasksStagedOptions.ExpiredEnvelopePolicy;
import sluice.flink.sink.SinkSettings;

/** The option constants of flink-connector-gcp configure a table. */
class OptionAliasesTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final String SECOND_NANOS = "1000000000";

  private static Sink<RowData> sinkOf(Configuration options, String... more) {
    Stream<String> pairs =
        options.toMap().entrySet().stream().flatMap(e -> Stream.of(e.getKey(), e.getValue()));
    return new CreatedTable(Stream.concat(pairs, Stream.of(more)).toArray(String[] ::new)).build();
  }

  private static Task taskOf(Configuration options, String... more) throws Exception {
    return SinkSettings.serialize(
        sinkOf(options, more), GenericRowData.of(StringData.fromString("a")));
  }

  private static <T> void assertSets(ConfigOption<T> option, T value, String key, String expected) {
    assertEquals(key, option.key());
    Configuration options = new Configuration()
                                .set(CloudTasksConnectorOptions.SINK_DELIVERY_GUARANTEE,
                                    CloudTasksDeliveryGuarantee.EXACTLY_ONCE)
                                .set(option, value);
    assertEquals(expected, SinkSettings.deliveryOptions(sinkOf(options)).get(key), key);
  }

  @Test
  void writerOptionsReachTheSink() {
    assertSets(CloudTasksConnectorOptions.SINK_DELIVERY_GUARANTEE,
        CloudTasksDeliveryGuarantee.EXACTLY_ONCE, "sink.delivery-guarantee", "exactly-once");
    assertSets(
        CloudTasksConnectorOptions.SINK_IN_FLIGHT_MAX_TASKS, 5, "sink.in-flight.max-tasks", "5");
    assertSets(CloudTasksConnectorOptions.SINK_CHANNEL_POOL_SIZE, 5, "sink.channel-pool-size", "5");
    assertSets(CloudTasksConnectorOptions.SINK_RECOVERY_INITIAL_BACKOFF, SECOND,
        "sink.recovery.initial-backoff", SECOND_NANOS);
    assertSets(CloudTasksConnectorOptions.SINK_RECOVERY_MAX_BACKOFF, SECOND,
        "sink.recovery.max-backoff", SECOND_NANOS);
    assertSets(CloudTasksConnectorOptions.SINK_RECOVERY_MAX_ATTEMPTS, 5,
        "sink.recovery.max-attempts", "5");
    assertSets(CloudTasksConnectorOptions.SINK_RECOVERY_NOT_FOUND_INITIAL_BACKOFF, SECOND,
        "sink.recovery.not-found.initial-backoff", SECOND_NANOS);
    assertSets(CloudTasksConnectorOptions.SINK_RECOVERY_NOT_FOUND_MAX_BACKOFF, SECOND,
        "sink.recovery.not-found.max-backoff", SECOND_NANOS);
    assertSets(CloudTasksConnectorOptions.SINK_RECOVERY_NOT_FOUND_MAX_ATTEMPTS, 5,
        "sink.recovery.not-found.max-attempts", "5");
    assertSets(CloudTasksConnectorOptions.SINK_METRICS_PER_DESTINATION, true,
        "sink.metrics.per-destination", "true");
    Map<String, String> options = SinkSettings.deliveryOptions(sinkOf(
        new Configuration().set(CloudTasksConnectorOptions.CLIENT_METRICS_EXPORT_TO_FLINK, true)));
    assertEquals("true", options.get("client-metrics"));
  }

  @Test
  void earlyNamesSetTheCurrentKeys() {
    assertSets(
        CloudTasksConnectorOptions.SINK_MAX_IN_FLIGHT_TASKS, 5, "sink.in-flight.max-tasks", "5");
    assertSets(CloudTasksConnectorOptions.SINK_RETRY_INITIAL_BACKOFF, SECOND,
        "sink.recovery.initial-backoff", SECOND_NANOS);
    assertSets(CloudTasksConnectorOptions.SINK_RETRY_MAX_BACKOFF, SECOND,
        "sink.recovery.max-backoff", SECOND_NANOS);
    assertSets(
        CloudTasksConnectorOptions.SINK_RETRY_MAX_ATTEMPTS, 5, "sink.recovery.max-attempts", "5");
    assertSets(CloudTasksConnectorOptions.SINK_NOT_FOUND_RETRY_INITIAL_BACKOFF, SECOND,
        "sink.recovery.not-found.initial-backoff", SECOND_NANOS);
    assertSets(CloudTasksConnectorOptions.SINK_NOT_FOUND_RETRY_MAX_BACKOFF, SECOND,
        "sink.recovery.not-found.max-backoff", SECOND_NANOS);
    assertSets(CloudTasksConnectorOptions.SINK_NOT_FOUND_RETRY_MAX_ATTEMPTS, 5,
        "sink.recovery.not-found.max-attempts", "5");
  }

  @Test
  void stagedOptionsReachTheSink() {
    assertSets(CloudTasksConnectorOptions.SINK_STAGED_NAME_RETENTION, Duration.ofHours(2),
        "sink.staged.name-retention", "7200000000000");
    assertSets(CloudTasksConnectorOptions.SINK_STAGED_CLOCK_SKEW_ALLOWANCE, SECOND,
        "sink.staged.clock-skew-allowance", SECOND_NANOS);
    assertSets(CloudTasksConnectorOptions.SINK_STAGED_REQUEST_TIMEOUT, SECOND,
        "sink.staged.request-timeout", SECOND_NANOS);
    assertSets(CloudTasksConnectorOptions.SINK_STAGED_MAX_TASKS, 5, "sink.staged.max-tasks", "5");
    assertSets(CloudTasksConnectorOptions.SINK_STAGED_MAX_BYTES, 5_000_000_000L,
        "sink.staged.max-bytes", "5000000000");
    assertSets(CloudTasksConnectorOptions.SINK_STAGED_VERIFY_QUEUE_RETENTION, false,
        "sink.staged.verify-queue-retention", "false");
    assertSets(CloudTasksConnectorOptions.SINK_STAGED_EXPIRED_ENVELOPE_POLICY,
        ExpiredEnvelopePolicy.DROP, "sink.staged.expired-envelope-policy", "drop");
  }

  @Test
  void tokenOptionsReachTheTask() throws Exception {
    Task oidc = taskOf(new Configuration()
            .set(CloudTasksConnectorOptions.HTTP_OIDC_SERVICE_ACCOUNT_EMAIL, "a@b")
            .set(CloudTasksConnectorOptions.HTTP_OIDC_AUDIENCE, "c"));
    assertEquals("a@b", oidc.getHttpRequest().getOidcToken().getServiceAccountEmail());
    assertEquals("c", oidc.getHttpRequest().getOidcToken().getAudience());
    Task oauth = taskOf(new Configuration()
            .set(CloudTasksConnectorOptions.HTTP_OAUTH_SERVICE_ACCOUNT_EMAIL, "a@b")
            .set(CloudTasksConnectorOptions.HTTP_OAUTH_SCOPE, "s"));
    assertEquals("a@b", oauth.getHttpRequest().getOauthToken().getServiceAccountEmail());
    assertEquals("s", oauth.getHttpRequest().getOauthToken().getScope());
  }

  @Test
  void theTargetTypeHasBothNames() throws Exception {
    Configuration options = new Configuration();
    CloudTasksTargetType type = options.get(CloudTasksConnectorOptions.TARGET_TYPE);
    assertSame(CloudTasksTargetType.HTTP, type);
    assertSame(type, CloudTasksTargetType.valueOf(type.name()));
    assertSame(type, CloudTasksTargetType.values()[type.ordinal()]);
    assertArrayEquals(
        CloudTasksConnectorOptions.TargetType.values(), CloudTasksTargetType.values());
    options.set(CloudTasksConnectorOptions.TARGET_TYPE, CloudTasksTargetType.APP_ENGINE)
        .set(CloudTasksConnectorOptions.APP_ENGINE_RELATIVE_URI, "/o");
    assertEquals(
        "/o", taskOf(options, "http.url", null).getAppEngineHttpRequest().getRelativeUri());
  }
}
