// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.flink.annotation.PublicEvolving;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ConfigOptions;
import org.apache.flink.configuration.MemorySize;
import sluice.flink.options.DeliveryMode;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.CloudTasksStagedOptions.ExpiredEnvelopePolicy;

/**
 * The options of a table, besides {@code format} and {@code sink.parallelism}. Those without a
 * default here have that of the sink's builder.
 */
@PublicEvolving
public final class CloudTasksConnectorOptions {
  /** The kinds of target. */
  @PublicEvolving
  public enum TargetType implements CloudTasksTargetType {
    HTTP("http"),
    APP_ENGINE("app-engine");

    private final String value;

    TargetType(String value) {
      this.value = value;
    }

    @Override
    public String toString() {
      return value;
    }
  }

  public static final ConfigOption<String> PROJECT = text("project");
  public static final ConfigOption<String> LOCATION = text("location");
  public static final ConfigOption<String> QUEUE = text("queue");
  public static final ConfigOption<String> SERVICE_ACCOUNT_KEY_FILE =
      text("service-account-key-file");
  public static final ConfigOption<String> EMULATOR_ENDPOINT = text("emulator-endpoint");
  public static final ConfigOption<String> ENDPOINT = text("endpoint");
  public static final ConfigOption<String> TLS_ROOT_FILE = text("tls-root-file");
  public static final ConfigOption<Boolean> TLS =
      ConfigOptions.key("tls").booleanType().defaultValue(false);
  public static final ConfigOption<Boolean> CLIENT_METRICS =
      ConfigOptions.key("client-metrics.export-to-flink").booleanType().defaultValue(false);

  public static final ConfigOption<TargetType> TARGET_TYPE =
      ConfigOptions.key("target.type").enumType(TargetType.class).defaultValue(TargetType.HTTP);
  public static final ConfigOption<String> HTTP_URL = text("http.url");
  public static final ConfigOption<RequestMethod> HTTP_METHOD = method("http.method");
  public static final ConfigOption<Map<String, String>> HTTP_HEADERS = map("http.headers");
  public static final ConfigOption<String> OIDC_EMAIL = text("http.oidc.service-account-email");
  public static final ConfigOption<String> OIDC_AUDIENCE = text("http.oidc.audience");
  public static final ConfigOption<String> OAUTH_EMAIL = text("http.oauth.service-account-email");
  public static final ConfigOption<String> OAUTH_SCOPE = text("http.oauth.scope");
  public static final ConfigOption<String> APP_ENGINE_URI = text("app-engine.relative-uri");
  public static final ConfigOption<RequestMethod> APP_ENGINE_METHOD = method("app-engine.method");
  public static final ConfigOption<Map<String, String>> APP_ENGINE_HEADERS =
      map("app-engine.headers");
  public static final ConfigOption<String> APP_ENGINE_SERVICE = text("app-engine.service");
  public static final ConfigOption<String> APP_ENGINE_VERSION = text("app-engine.version");
  public static final ConfigOption<String> APP_ENGINE_INSTANCE = text("app-engine.instance");

  public static final ConfigOption<CloudTasksDeliveryGuarantee> DELIVERY_GUARANTEE =
      ConfigOptions.key("sink.delivery-guarantee")
          .enumType(CloudTasksDeliveryGuarantee.class)
          .noDefaultValue();
  public static final ConfigOption<DeliveryMode> DELIVERY_MODE =
      ConfigOptions.key("sink.delivery-mode").enumType(DeliveryMode.class).noDefaultValue();
  public static final ConfigOption<Integer> MAX_TASKS = number("sink.in-flight.max-tasks");
  public static final ConfigOption<Integer> CHANNELS = number("sink.channel-pool-size");
  public static final ConfigOption<Duration> INITIAL_BACKOFF =
      duration("sink.recovery.initial-backoff");
  public static final ConfigOption<Duration> MAX_BACKOFF = duration("sink.recovery.max-backoff");
  public static final ConfigOption<Integer> MAX_ATTEMPTS = number("sink.recovery.max-attempts");
  public static final ConfigOption<Duration> NOT_FOUND_INITIAL_BACKOFF =
      duration("sink.recovery.not-found.initial-backoff");
  public static final ConfigOption<Duration> NOT_FOUND_MAX_BACKOFF =
      duration("sink.recovery.not-found.max-backoff");
  public static final ConfigOption<Integer> NOT_FOUND_MAX_ATTEMPTS =
      number("sink.recovery.not-found.max-attempts");
  public static final ConfigOption<Duration> QUEUE_WAKE_TIME =
      duration("sink.recovery.queue-wake-time");
  public static final ConfigOption<Boolean> PER_DESTINATION_METRICS =
      ConfigOptions.key("sink.metrics.per-destination").booleanType().noDefaultValue();

  public static final ConfigOption<Duration> NAME_RETENTION =
      duration("sink.staged.name-retention");
  public static final ConfigOption<Duration> CLOCK_SKEW =
      duration("sink.staged.clock-skew-allowance");
  public static final ConfigOption<Duration> REQUEST_TIMEOUT =
      duration("sink.staged.request-timeout");
  public static final ConfigOption<Integer> STAGED_TASKS = number("sink.staged.max-tasks");
  public static final ConfigOption<MemorySize> STAGED_BYTES =
      ConfigOptions.key("sink.staged.max-bytes").memoryType().noDefaultValue();
  public static final ConfigOption<Boolean> VERIFY_RETENTION =
      ConfigOptions.key("sink.staged.verify-queue-retention").booleanType().noDefaultValue();
  public static final ConfigOption<ExpiredEnvelopePolicy> EXPIRED_POLICY =
      ConfigOptions.key("sink.staged.expired-envelope-policy")
          .enumType(ExpiredEnvelopePolicy.class)
          .noDefaultValue();

  // The same options under the names that flink-connector-gcp uses.
  public static final ConfigOption<Boolean> CLIENT_METRICS_EXPORT_TO_FLINK = CLIENT_METRICS;
  public static final ConfigOption<String> HTTP_OIDC_SERVICE_ACCOUNT_EMAIL = OIDC_EMAIL;
  public static final ConfigOption<String> HTTP_OIDC_AUDIENCE = OIDC_AUDIENCE;
  public static final ConfigOption<String> HTTP_OAUTH_SERVICE_ACCOUNT_EMAIL = OAUTH_EMAIL;
  public static final ConfigOption<String> HTTP_OAUTH_SCOPE = OAUTH_SCOPE;
  public static final ConfigOption<String> APP_ENGINE_RELATIVE_URI = APP_ENGINE_URI;
  public static final ConfigOption<CloudTasksDeliveryGuarantee> SINK_DELIVERY_GUARANTEE =
      DELIVERY_GUARANTEE;
  public static final ConfigOption<Integer> SINK_IN_FLIGHT_MAX_TASKS = MAX_TASKS;
  public static final ConfigOption<Integer> SINK_CHANNEL_POOL_SIZE = CHANNELS;
  public static final ConfigOption<Duration> SINK_RECOVERY_INITIAL_BACKOFF = INITIAL_BACKOFF;
  public static final ConfigOption<Duration> SINK_RECOVERY_MAX_BACKOFF = MAX_BACKOFF;
  public static final ConfigOption<Integer> SINK_RECOVERY_MAX_ATTEMPTS = MAX_ATTEMPTS;
  public static final ConfigOption<Duration> SINK_RECOVERY_NOT_FOUND_INITIAL_BACKOFF =
      NOT_FOUND_INITIAL_BACKOFF;
  public static final ConfigOption<Duration> SINK_RECOVERY_NOT_FOUND_MAX_BACKOFF =
      NOT_FOUND_MAX_BACKOFF;
  public static final ConfigOption<Integer> SINK_RECOVERY_NOT_FOUND_MAX_ATTEMPTS =
      NOT_FOUND_MAX_ATTEMPTS;
  public static final ConfigOption<Boolean> SINK_METRICS_PER_DESTINATION = PER_DESTINATION_METRICS;
  public static final ConfigOption<Duration> SINK_STAGED_NAME_RETENTION = NAME_RETENTION;
  public static final ConfigOption<Duration> SINK_STAGED_CLOCK_SKEW_ALLOWANCE = CLOCK_SKEW;
  public static final ConfigOption<Duration> SINK_STAGED_REQUEST_TIMEOUT = REQUEST_TIMEOUT;
  public static final ConfigOption<Integer> SINK_STAGED_MAX_TASKS = STAGED_TASKS;
  public static final ConfigOption<Boolean> SINK_STAGED_VERIFY_QUEUE_RETENTION = VERIFY_RETENTION;
  public static final ConfigOption<ExpiredEnvelopePolicy> SINK_STAGED_EXPIRED_ENVELOPE_POLICY =
      EXPIRED_POLICY;

  /** {@link #STAGED_BYTES} as a number of bytes. It cannot read a value that has a unit. */
  public static final ConfigOption<Long> SINK_STAGED_MAX_BYTES =
      ConfigOptions.key(STAGED_BYTES.key()).longType().noDefaultValue();

  // Names from early versions of flink-connector-gcp. They have the current keys.
  public static final ConfigOption<Integer> SINK_MAX_IN_FLIGHT_TASKS = MAX_TASKS;
  public static final ConfigOption<Duration> SINK_RETRY_INITIAL_BACKOFF = INITIAL_BACKOFF;
  public static final ConfigOption<Duration> SINK_RETRY_MAX_BACKOFF = MAX_BACKOFF;
  public static final ConfigOption<Integer> SINK_RETRY_MAX_ATTEMPTS = MAX_ATTEMPTS;
  public static final ConfigOption<Duration> SINK_NOT_FOUND_RETRY_INITIAL_BACKOFF =
      NOT_FOUND_INITIAL_BACKOFF;
  public static final ConfigOption<Duration> SINK_NOT_FOUND_RETRY_MAX_BACKOFF =
      NOT_FOUND_MAX_BACKOFF;
  public static final ConfigOption<Integer> SINK_NOT_FOUND_RETRY_MAX_ATTEMPTS =
      NOT_FOUND_MAX_ATTEMPTS;

  static final List<ConfigOption<?>> REQUIRED = List.of(PROJECT, LOCATION, QUEUE);
  static final List<ConfigOption<?>> STAGED = List.of(NAME_RETENTION, CLOCK_SKEW, REQUEST_TIMEOUT,
      STAGED_TASKS, STAGED_BYTES, VERIFY_RETENTION, EXPIRED_POLICY);
  static final List<ConfigOption<?>> OPTIONAL = List.of(SERVICE_ACCOUNT_KEY_FILE, EMULATOR_ENDPOINT,
      ENDPOINT, TLS, TLS_ROOT_FILE, CLIENT_METRICS, TARGET_TYPE, HTTP_URL, HTTP_METHOD,
      HTTP_HEADERS, OIDC_EMAIL, OIDC_AUDIENCE, OAUTH_EMAIL, OAUTH_SCOPE, APP_ENGINE_URI,
      APP_ENGINE_METHOD, APP_ENGINE_HEADERS, APP_ENGINE_SERVICE, APP_ENGINE_VERSION,
      APP_ENGINE_INSTANCE, DELIVERY_GUARANTEE, DELIVERY_MODE, MAX_TASKS, CHANNELS, INITIAL_BACKOFF,
      MAX_BACKOFF, MAX_ATTEMPTS, NOT_FOUND_INITIAL_BACKOFF, NOT_FOUND_MAX_BACKOFF,
      NOT_FOUND_MAX_ATTEMPTS, QUEUE_WAKE_TIME, PER_DESTINATION_METRICS);

  private CloudTasksConnectorOptions() {}

  private static ConfigOption<String> text(String key) {
    return ConfigOptions.key(key).stringType().noDefaultValue();
  }

  private static ConfigOption<Integer> number(String key) {
    return ConfigOptions.key(key).intType().noDefaultValue();
  }

  private static ConfigOption<Duration> duration(String key) {
    return ConfigOptions.key(key).durationType().noDefaultValue();
  }

  private static ConfigOption<Map<String, String>> map(String key) {
    return ConfigOptions.key(key).mapType().noDefaultValue();
  }

  private static ConfigOption<RequestMethod> method(String key) {
    return ConfigOptions.key(key).enumType(RequestMethod.class).defaultValue(RequestMethod.POST);
  }
}
