// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import java.util.Map;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.table.api.ValidationException;
import sluice.flink.options.ServerAddress;
import sluice.flink.table.CloudTasksConnectorOptions.TargetType;

/**
 * Refuses options that exclude or need each other, by their keys in the statement. What is wrong
 * with a single value is checked later, so that nobody corrects an option that must be removed.
 */
final class TableChecks {
  private final Map<String, String> given;

  TableChecks(Map<String, String> given) {
    this.given = given;
  }

  /** Before the options are parsed: Flink would merge both forms. */
  void checkHeaders() {
    checkHeaders(CloudTasksConnectorOptions.HTTP_HEADERS.key());
    checkHeaders(CloudTasksConnectorOptions.APP_ENGINE_HEADERS.key());
  }

  private void checkHeaders(String key) {
    check(!given.containsKey(key)
            || given.keySet().stream().noneMatch(other -> other.startsWith(key + ".")),
        "'%s' and '%s.NAME' cannot be combined: use one of them", key, key);
  }

  void checkService(boolean hasTlsOption) {
    ConfigOption<String> emulator = CloudTasksConnectorOptions.EMULATOR_ENDPOINT;
    ConfigOption<String> keyFile = CloudTasksConnectorOptions.SERVICE_ACCOUNT_KEY_FILE;
    ConfigOption<String> endpoint = CloudTasksConnectorOptions.ENDPOINT;
    boolean isHttps = has(endpoint) && ServerAddress.isHttps(given.get(endpoint.key()));
    check(!isHttps || hasTlsOption || !has(CloudTasksConnectorOptions.TLS),
        "'%s' begins with https://, but '%s' is 'false'", endpoint.key(),
        CloudTasksConnectorOptions.TLS.key());
    boolean isTls = hasTlsOption || isHttps;
    checkNotBoth(keyFile, emulator, "an emulator gets no credentials");
    checkNotBoth(CloudTasksConnectorOptions.CHANNELS, emulator, "an emulator gets one channel");
    checkNotBoth(endpoint, emulator, "both say where the service is");
    if (!isTls) {
      checkNotBoth(keyFile, endpoint, "credentials need 'tls' = 'true'");
    }
    checkNotBoth(keyFile, CloudTasksConnectorOptions.TLS_ROOT_FILE,
        "calls with a key trust the machine's certificates");
    check(!isTls || has(endpoint), "'%s' requires option '%s'",
        CloudTasksConnectorOptions.TLS.key(), endpoint.key());
    check(isTls || !has(CloudTasksConnectorOptions.TLS_ROOT_FILE),
        "'%s' requires option '%s' = 'true'", CloudTasksConnectorOptions.TLS_ROOT_FILE.key(),
        CloudTasksConnectorOptions.TLS.key());
  }

  void checkTarget(TargetType type) {
    String other = type == TargetType.HTTP ? "app-engine." : "http.";
    for (String key : given.keySet()) {
      check(!key.startsWith(other), "'%s' does not belong to target.type '%s'", key, type);
    }
  }

  void checkStaged(boolean isExactlyOnce) {
    for (ConfigOption<?> option : CloudTasksConnectorOptions.STAGED) {
      check(isExactlyOnce || !has(option), "'%s' requires option '%s' = 'exactly-once'",
          option.key(), CloudTasksConnectorOptions.DELIVERY_GUARANTEE.key());
    }
  }

  private boolean has(ConfigOption<?> option) {
    return given.containsKey(option.key());
  }

  private void checkNotBoth(ConfigOption<?> one, ConfigOption<?> other, String reason) {
    check(!has(one) || !has(other), "'%s' and '%s' cannot be combined: %s", one.key(), other.key(),
        reason);
  }

  private static void check(boolean holds, String message, Object... arguments) {
    if (!holds) {
      throw new ValidationException(String.format(message, arguments));
    }
  }
}
