// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static sluice.flink.table.CreatedTable.assertRefused;

import com.google.cloud.tasks.v2.AppEngineHttpRequest;
import com.google.cloud.tasks.v2.AppEngineRouting;
import com.google.cloud.tasks.v2.HttpMethod;
import com.google.cloud.tasks.v2.HttpRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.catalog.Column;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.StringData;
import org.junit.jupiter.api.Test;
import sluice.flink.options.DeliveryMode;
import sluice.flink.sink.CloudTasksSink;
import sluice.flink.sink.QueueDestination;
import sluice.flink.sink.SinkSettings;

/** The options of a table: what they set, and what is refused. */
class CloudTasksDynamicTableFactoryTest {
  private static final String[] APP_ENGINE = {
      "http.url", null, "target.type", "app-engine", "app-engine.relative-uri", "/o"};
  private static final GenericRowData ROW = GenericRowData.of(StringData.fromString("Alice & Bob"));

  private static String[] appEngine(String... more) {
    String[] all = java.util.Arrays.copyOf(APP_ENGINE, APP_ENGINE.length + more.length);
    System.arraycopy(more, 0, all, APP_ENGINE.length, more.length);
    return all;
  }

  private static HttpRequest requestOf(String... options) throws Exception {
    return SinkSettings.serialize(new CreatedTable(options).build(), ROW).getHttpRequest();
  }

  @Test
  void hasTheDocumentedOptions() {
    CloudTasksDynamicTableFactory factory = new CloudTasksDynamicTableFactory();
    Set<ConfigOption<?>> all = new HashSet<>(factory.requiredOptions());
    assertEquals(Set.of("project", "location", "queue", "format"), keysOf(all));
    all.addAll(factory.optionalOptions());
    assertEquals(44, all.size());
    assertEquals(44, keysOf(all).size());
    Set<String> withDefaults =
        keysOf(all.stream().filter(ConfigOption::hasDefaultValue).collect(Collectors.toSet()));
    assertEquals(Set.of("target.type", "http.method", "app-engine.method", "tls",
                     "client-metrics.export-to-flink"),
        withDefaults);
  }

  private static Set<String> keysOf(Set<ConfigOption<?>> options) {
    return options.stream().map(ConfigOption::key).collect(Collectors.toSet());
  }

  @Test
  void withoutOptionsTheBuilderHasItsDefaults() throws Exception {
    CreatedTable table = new CreatedTable();
    assertEquals("Cloud Tasks table sink", table.sink.asSummaryString());
    assertEquals(SinkSettings.deliveryOptions(CloudTasksSink.<Long>builder()
                         .queue(QueueDestination.of("p", "l", "q"))
                         .serializer(element -> null)
                         .build()),
        SinkSettings.deliveryOptions(table.build()));
    assertEquals(Optional.empty(), table.parallelism());
    HttpRequest request = requestOf();
    assertEquals("http://h/", request.getUrl());
    assertEquals("{\"a\":\"Alice & Bob\"}", request.getBody().toStringUtf8());
  }

  @Test
  void theDeliveryModeReachesTheSink() {
    assertEquals(DeliveryMode.AUTO, SinkSettings.deliveryMode(new CreatedTable().build()));
    assertEquals(DeliveryMode.JAVA,
        SinkSettings.deliveryMode(new CreatedTable("sink.delivery-mode", "java").build()));
  }

  @Test
  void eachOptionReachesTheSink() {
    CreatedTable table = new CreatedTable("endpoint", "h:1", "tls", "true", "tls-root-file", "/ca",
        "sink.recovery.queue-wake-time", "1 min", "client-metrics.export-to-flink", "true",
        "sink.delivery-guarantee", "exactly-once", "sink.in-flight.max-tasks", "5",
        "sink.channel-pool-size", "2", "sink.recovery.initial-backoff", "1 ms",
        "sink.recovery.max-backoff", "2 ms", "sink.recovery.max-attempts", "3",
        "sink.recovery.not-found.initial-backoff", "4 ms", "sink.recovery.not-found.max-backoff",
        "5 ms", "sink.recovery.not-found.max-attempts", "6", "sink.metrics.per-destination", "true",
        "sink.staged.name-retention", "2 h", "sink.staged.clock-skew-allowance", "1 min",
        "sink.staged.request-timeout", "10 s", "sink.staged.max-tasks", "7",
        "sink.staged.max-bytes", "12345", "sink.staged.verify-queue-retention", "false",
        "sink.staged.expired-envelope-policy", "create-anyway", "sink.parallelism", "3");
    Map<String, String> options = SinkSettings.deliveryOptions(table.build());
    Map<String, String> expected = Map.ofEntries(Map.entry("endpoint", "h:1"),
        Map.entry("tls", "true"), Map.entry("tls-root-file", "/ca"),
        Map.entry("sink.recovery.queue-wake-time", "60000000000"),
        Map.entry("client-metrics", "true"), Map.entry("sink.delivery-guarantee", "exactly-once"),
        Map.entry("sink.in-flight.max-tasks", "5"), Map.entry("sink.channel-pool-size", "2"),
        Map.entry("sink.recovery.initial-backoff", "1000000"),
        Map.entry("sink.recovery.max-backoff", "2000000"),
        Map.entry("sink.recovery.max-attempts", "3"),
        Map.entry("sink.recovery.not-found.initial-backoff", "4000000"),
        Map.entry("sink.recovery.not-found.max-backoff", "5000000"),
        Map.entry("sink.recovery.not-found.max-attempts", "6"),
        Map.entry("sink.metrics.per-destination", "true"), Map.entry("sink.startup-guard", "false"),
        Map.entry("sink.staged.name-retention", "7200000000000"),
        Map.entry("sink.staged.clock-skew-allowance", "60000000000"),
        Map.entry("sink.staged.request-timeout", "10000000000"),
        Map.entry("sink.staged.max-tasks", "7"), Map.entry("sink.staged.max-bytes", "12345"),
        Map.entry("sink.staged.verify-queue-retention", "false"),
        Map.entry("sink.staged.expired-envelope-policy", "create-anyway"),
        Map.entry("queue", "projects/p/locations/l/queues/q"));
    assertEquals(expected, options);
    assertEquals(Optional.of(3), table.parallelism());
    for (String policy : new String[] {"fail", "assume-committed", "create-anyway", "drop"}) {
      CreatedTable other = new CreatedTable(
          "sink.delivery-guarantee", "exactly-once", "sink.staged.expired-envelope-policy", policy);
      assertEquals(policy,
          SinkSettings.deliveryOptions(other.build()).get("sink.staged.expired-envelope-policy"));
    }
    assertEquals("67108864",
        SinkSettings
            .deliveryOptions(new CreatedTable(
                "sink.delivery-guarantee", "exactly-once", "sink.staged.max-bytes", "64mb")
                    .build())
            .get("sink.staged.max-bytes"));
    assertEquals("h:1",
        SinkSettings.deliveryOptions(new CreatedTable("emulator-endpoint", "h:1").build())
            .get("emulator-endpoint"));
    assertEquals("/k",
        SinkSettings.deliveryOptions(new CreatedTable("service-account-key-file", "/k").build())
            .get("service-account-key-file"));
  }

  @Test
  void theTargetComesFromTheOptions() throws Exception {
    HttpRequest http = requestOf("http.method", "PUT", "http.headers", "X-A:1,X-B:2",
        "http.oidc.service-account-email", "a@b", "http.oidc.audience", "c");
    assertEquals(HttpMethod.PUT, http.getHttpMethod());
    assertEquals(Map.of("X-A", "1", "X-B", "2"), http.getHeadersMap());
    assertEquals("c", http.getOidcToken().getAudience());
    assertEquals("s",
        requestOf("http.oauth.service-account-email", "a@b", "http.oauth.scope", "s")
            .getOauthToken()
            .getScope());
    AppEngineHttpRequest appEngine =
        SinkSettings
            .serialize(
                new CreatedTable(appEngine("app-engine.method", "PUT", "app-engine.headers.X-A",
                                     "1", "app-engine.service", "s", "app-engine.version", "v",
                                     "app-engine.instance", "i"))
                    .build(),
                ROW)
            .getAppEngineHttpRequest();
    assertEquals("/o", appEngine.getRelativeUri());
    assertEquals(HttpMethod.PUT, appEngine.getHttpMethod());
    assertEquals(Map.of("X-A", "1"), appEngine.getHeadersMap());
    assertEquals(
        AppEngineRouting.newBuilder().setService("s").setVersion("v").setInstance("i").build(),
        appEngine.getAppEngineRouting());
  }

  @Test
  void formsHaveOneContentType() throws Exception {
    String type = "application/x-www-form-urlencoded";
    HttpRequest form = requestOf("format", "form-urlencoded", "http.headers.X-A", "1",
        "http.headers.content-type", " Application/X-WWW-Form-Urlencoded ");
    assertEquals("a=Alice+%26+Bob", form.getBody().toStringUtf8());
    assertEquals(Map.of("X-A", "1", "Content-Type", type), form.getHeadersMap());
    assertFalse(requestOf("format", "form-urlencoded", "http.method", "GET")
            .containsHeaders("Content-Type"));
    assertRefused("Content-Type...charset", "format", "form-urlencoded",
        "http.headers.Content-Type", type + "; charset=utf-8");
    assertRefused("Content-Type...charset",
        appEngine("format", "form-urlencoded", "app-engine.headers.Content-Type",
            type + "; charset=utf-8"));
    assertRefused("form-urlencoded...'n'...INT...cast it to STRING",
        List.of(Column.physical("n", DataTypes.INT())), "format", "form-urlencoded");
  }

  @Test
  void refusesOptionsThatExcludeOrNeedEachOther() {
    assertRefused(
        "'http.headers'...use one of them", "http.headers", "X-A:1", "http.headers.X-B", "2");
    assertRefused("'app-engine.headers'...use one of them",
        appEngine("app-engine.headers", "X-A:1", "app-engine.headers.X-B", "2"));
    String[] both = {"service-account-key-file", "k", "emulator-endpoint", "no endpoint"};
    assertRefused("'service-account-key-file'...'emulator-endpoint'...cannot be combined", both);
    assertRefused("'sink.channel-pool-size'...'emulator-endpoint'...cannot be combined",
        "sink.channel-pool-size", "2", "emulator-endpoint", "h:1");
    assertRefused(
        "'endpoint'...'emulator-endpoint'", "endpoint", "h:1", "emulator-endpoint", "i:1");
    assertRefused("credentials need 'tls'", "endpoint", "h:1", "service-account-key-file", "k");
    assertRefused("'service-account-key-file'...'tls-root-file'", "endpoint", "h:1", "tls", "true",
        "tls-root-file", "f", "service-account-key-file", "k");
    assertRefused("'tls' requires option 'endpoint'", "tls", "true");
    assertRefused("'tls-root-file' requires option 'tls'", "endpoint", "h:1", "tls-root-file", "f");
    assertRefused("'app-engine.service' does not belong to target.type 'http'",
        "app-engine.service", "s", "emulator-endpoint", "no endpoint");
    assertRefused("'http.method' does not belong", appEngine("http.method", "POST"));
    assertRefused("'http.oidc.audience' requires option", "http.oidc.audience", "c");
    assertRefused("'http.oauth.scope' requires option", "http.oauth.scope", "s");
    assertRefused("exclude each other", "http.oidc.service-account-email", "a@b",
        "http.oauth.service-account-email", "a@b");
    for (ConfigOption<?> option : CloudTasksConnectorOptions.STAGED) {
      String value = option.key().endsWith("policy") ? "fail"
          : option.key().endsWith("retention")       ? "true"
                                                     : "100000";
      value = option.key().endsWith("name-retention") ? "1 h" : value;
      String wanted = "'" + option.key() + "' requires option 'sink.delivery-guarantee'";
      assertRefused(wanted, option.key(), value);
      assertRefused(wanted, option.key(), value, "sink.delivery-guarantee", "at-least-once");
    }
  }

  @Test
  void anEndpointMayBeAUrl() {
    Map<String, String> options = SinkSettings.deliveryOptions(
        new CreatedTable("endpoint", "https://h:1", "tls-root-file", "/ca").build());
    assertEquals("h:1", options.get("endpoint"));
    assertEquals("true", options.get("tls"));
    assertRefused("'endpoint'...plaintext", "endpoint", "http://h:1", "tls", "true");
    assertRefused("'endpoint'...'tls' is 'false'", "endpoint", "https://h:1", "tls", "false");
  }

  @Test
  void refusesFixedValuesThatTheServiceRefusesForEveryRow() {
    assertRefused("queue...'my_queue'", "queue", "my_queue");
    assertRefused("'http.headers'...'X A'", "http.headers.X A", "1");
    assertRefused("routing...'a b'", appEngine("app-engine.service", "a b"));
  }

  @Test
  void refusesInvalidValuesByTheirKeys() {
    assertRefused("sink.colour", "sink.colour", "red");
    for (String bad : new String[] {"localhost", ""}) {
      assertRefused("emulator-endpoint must have the form host:port...'" + bad + "'",
          "emulator-endpoint", bad);
    }
    for (String key : new String[] {"http.oidc.service-account-email", "http.oidc.audience",
             "http.oauth.service-account-email", "http.oauth.scope"}) {
      assertRefused("'" + key + "' must not be blank", key, " ");
    }
    for (String bad : new String[] {"https://", "http://h/a b", "ftp://h/"}) {
      assertRefused("http.url must be an absolute http", "http.url", bad);
    }
    assertRefused("http.method", "http.method", "HTTP_METHOD_UNSPECIFIED");
    for (String bad : new String[] {"tasks", "/a b", "/a#b"}) {
      assertRefused("app-engine.relative-uri", appEngine("app-engine.relative-uri", bad));
    }
    assertRefused("'app-engine.headers'...'Host' cannot be overridden",
        appEngine("app-engine.headers.Host", "h"));
    assertRefused("'http.headers'...given twice", "http.headers.X-A", "1", "http.headers.x-a", "2");
    assertRefused(
        "given twice", appEngine("app-engine.headers.X-A", "1", "app-engine.headers.x-a", "2"));
    assertRefused("'http.headers'...has no name", "http.headers. ", "1");
    assertRefused("'app-engine.headers'...has no name", appEngine("app-engine.headers. ", "1"));
    assertRefused("app-engine.method", appEngine("app-engine.method", "UNRECOGNIZED"));
    assertRefused("queue must not contain '/'", "queue", "a/b");
    assertRefused("Option 'service-account-key-file' is invalid", "service-account-key-file", " ");
    assertRefused("Option 'sink.in-flight.max-tasks' is invalid...must be positive",
        "sink.in-flight.max-tasks", "0");
  }

  @Test
  void refusesInvalidStagedValuesByTheirKeys() {
    String[][] cases = {{"sink.staged.name-retention", "0 s", "positive"},
        {"sink.staged.request-timeout", "0 s", "positive"},
        {"sink.staged.max-tasks", "0", "positive"}, {"sink.staged.max-bytes", "0", "positive"},
        {"sink.staged.name-retention", "400000 d", "292 years"},
        {"sink.staged.clock-skew-allowance", "400000 d", "292 years"},
        {"sink.staged.request-timeout", "400000 d", "292 years"}};
    for (String[] tried : cases) {
      assertRefused("Option '" + tried[0] + "' is invalid..." + tried[2], "sink.delivery-guarantee",
          "exactly-once", tried[0], tried[1]);
    }
    assertRefused("sink.staged.clock-skew-allowance", "sink.delivery-guarantee", "exactly-once",
        "sink.staged.clock-skew-allowance", "-1 ms");
    String keys = "sink.staged.name-retention...sink.staged.clock-skew-allowance...sink.staged"
        + ".request-timeout...one whole millisecond";
    String[][] windows = {
        {"1 s", "0 s", "1 s"}, {"1000001 ns", "0 s", "1000000 ns"}, {"1 s", "2 s", "1 ms"}};
    for (String[] window : windows) {
      assertRefused(keys, "sink.delivery-guarantee", "exactly-once", "sink.staged.name-retention",
          window[0], "sink.staged.clock-skew-allowance", window[1], "sink.staged.request-timeout",
          window[2]);
    }
  }
}
