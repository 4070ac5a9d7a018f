// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.util.ExceptionUtils;
import org.junit.jupiter.api.Test;

/** Statements as the planner sees them; nothing runs. */
class TablePlanTest {
  private final TableEnvironment streaming =
      TableEnvironment.create(EnvironmentSettings.newInstance()
              .inStreamingMode()
              .withConfiguration(
                  Configuration.fromMap(Map.of("execution.checkpointing.interval", "1 s")))
              .build());

  private static void plan(TableEnvironment env, String columns, String values, String... options) {
    Map<String, String> all = new LinkedHashMap<>(Map.of("connector", "cloud-tasks", "project", "p",
        "location", "l", "queue", "q", "format", "json", "http.url", "http://h/"));
    for (int i = 0; i < options.length; i += 2) {
      if (options[i + 1] == null) {
        all.remove(options[i]);
      } else {
        all.put(options[i], options[i + 1]);
      }
    }
    String with = all.entrySet()
                      .stream()
                      .map(option -> "'" + option.getKey() + "' = '" + option.getValue() + "'")
                      .collect(Collectors.joining(", "));
    env.executeSql("DROP TEMPORARY TABLE IF EXISTS tasks");
    env.executeSql("CREATE TEMPORARY TABLE tasks (" + columns + ") WITH (" + with + ")");
    env.explainSql("INSERT INTO tasks VALUES (" + values + ")");
  }

  private void assertRefused(String word, String... options) {
    Exception refused =
        assertThrows(Exception.class, () -> plan(streaming, "a STRING", "'1'", options));
    assertTrue(ExceptionUtils.findThrowableWithMessage(refused, word).isPresent(),
        word + " is not in " + ExceptionUtils.stringifyException(refused));
  }

  @Test
  void takesEachOption() {
    plan(streaming, "a STRING, k STRING METADATA FROM 'task-id'", "'1', 'k'", "http.method", "PUT",
        "http.headers", "X-A:1,X-B:2", "http.oidc.service-account-email", "a@b",
        "http.oidc.audience", "c", "endpoint", "h:1", "tls", "true", "service-account-key-file",
        "k", "client-metrics.export-to-flink", "true", "sink.delivery-guarantee", "exactly-once",
        "sink.in-flight.max-tasks", "5", "sink.channel-pool-size", "2",
        "sink.recovery.initial-backoff", "1 ms", "sink.recovery.max-backoff", "2 ms",
        "sink.recovery.max-attempts", "3", "sink.recovery.not-found.initial-backoff", "1 ms",
        "sink.recovery.not-found.max-backoff", "2 ms", "sink.recovery.not-found.max-attempts", "3",
        "sink.metrics.per-destination", "true", "sink.staged.name-retention", "2 h",
        "sink.staged.clock-skew-allowance", "1 min", "sink.staged.request-timeout", "10 s",
        "sink.staged.max-tasks", "7", "sink.staged.max-bytes", "12345",
        "sink.staged.verify-queue-retention", "false", "sink.staged.expired-envelope-policy",
        "create-anyway", "sink.parallelism", "2");
    plan(streaming, "a STRING", "'1'", "http.url", null, "target.type", "app-engine",
        "app-engine.relative-uri", "/o", "app-engine.method", "POST", "app-engine.headers.X-A", "1",
        "app-engine.service", "s", "app-engine.version", "v", "app-engine.instance", "i",
        "emulator-endpoint", "h:1", "format", "form-urlencoded");
    plan(streaming, "a STRING, u STRING NOT NULL METADATA FROM 'url'", "'1', 'http://h/'",
        "http.url", null);
  }

  @Test
  void refusesWrongOptionsByTheirKeys() {
    assertRefused("sink.colour", "sink.colour", "red");
    assertRefused("Option 'sink.in-flight.max-tasks' is invalid", "sink.in-flight.max-tasks", "0");
    assertRefused("Option 'emulator-endpoint' is invalid", "emulator-endpoint", "h");
    assertRefused("'http.url'", "http.url", null);
    assertRefused("http.url must be an absolute http", "http.url", "ftp://h/");
    assertRefused("use one of them", "http.headers", "X-A:1", "http.headers.X-B", "2");
    assertRefused("'app-engine.service' does not belong", "app-engine.service", "s");
    assertRefused("'http.oidc.audience' requires option", "http.oidc.audience", "c");
    assertRefused("exclude each other", "http.oidc.service-account-email", "a@b",
        "http.oauth.service-account-email", "a@b");
    assertRefused("'sink.staged.max-tasks' requires option 'sink.delivery-guarantee'",
        "sink.staged.max-tasks", "100000");
    assertRefused("'service-account-key-file' and 'emulator-endpoint' cannot be combined",
        "service-account-key-file", "k", "emulator-endpoint", "h:1");
    assertRefused("sink.staged.name-retention", "sink.delivery-guarantee", "exactly-once",
        "sink.staged.name-retention", "320 s");
    assertRefused("project, location or queue", "queue", "a/b");
  }

  @Test
  void refusesTablesThatCannotWork() {
    Exception number = assertThrows(
        Exception.class, () -> plan(streaming, "n INT", "1", "format", "form-urlencoded"));
    assertTrue(
        ExceptionUtils.findThrowableWithMessage(number, "column 'n' of type INT").isPresent());
    Exception batch = assertThrows(Exception.class,
        ()
            -> plan(TableEnvironment.create(EnvironmentSettings.inBatchMode()), "a STRING", "'1'",
                "sink.delivery-guarantee", "exactly-once"));
    assertTrue(ExceptionUtils.findThrowableWithMessage(batch, "STREAMING").isPresent());
  }

  private void assertColumnRefused(String word, String key, String... options) {
    String columns = "a STRING, m STRING METADATA FROM '" + key + "'";
    Exception refused =
        assertThrows(Exception.class, () -> plan(streaming, columns, "'1', '/'", options));
    assertTrue(ExceptionUtils.findThrowableWithMessage(refused, word).isPresent(),
        word + " is not in " + ExceptionUtils.stringifyException(refused));
  }

  @Test
  void refusesNullableAddressesAndMetadataOfTheOtherTarget() {
    String[] appEngine = {"http.url", null, "target.type", "app-engine"};
    assertColumnRefused("STRING NOT NULL", "url", "http.url", null);
    assertColumnRefused("'app-engine.relative-uri'", "relative-uri", appEngine);
    assertColumnRefused("Invalid metadata key 'url'", "url", appEngine);
    assertColumnRefused("Invalid metadata key 'relative-uri'", "relative-uri");
  }
}
