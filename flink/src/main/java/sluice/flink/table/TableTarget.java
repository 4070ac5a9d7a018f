// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import com.google.cloud.tasks.v2.OAuthToken;
import com.google.cloud.tasks.v2.OidcToken;
import java.io.Serializable;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Map;
import java.util.TreeMap;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.util.Preconditions;
import sluice.flink.sink.serializer.AppEngineTargetChecks;
import sluice.flink.sink.serializer.HttpTargetChecks;

/** What the options of a table say about its requests. Rows may replace most of it. */
final class TableTarget implements Serializable {
  private static final long serialVersionUID = 1L;

  final boolean isAppEngine;
  final String address; // a URL or a relative URI; null: each row has one
  final RequestMethod method;
  final TreeMap<String, String> headers;
  final OidcToken oidcToken; // null: none
  final OAuthToken oauthToken; // null: none
  final String service;
  final String version;
  final String instance;

  private TableTarget(ReadableConfig options) {
    isAppEngine = options.get(CloudTasksConnectorOptions.TARGET_TYPE)
        == CloudTasksConnectorOptions.TargetType.APP_ENGINE;
    ConfigOption<String> place = isAppEngine ? CloudTasksConnectorOptions.APP_ENGINE_URI
                                             : CloudTasksConnectorOptions.HTTP_URL;
    address = options.getOptional(place).orElse(null);
    if (address != null) {
      checkedAddress(place.key(), address);
    }
    method = options.get(isAppEngine ? CloudTasksConnectorOptions.APP_ENGINE_METHOD
                                     : CloudTasksConnectorOptions.HTTP_METHOD);
    headers = headersOf(options, isAppEngine);
    String oidc = text(options, CloudTasksConnectorOptions.OIDC_EMAIL);
    String audience = text(options, CloudTasksConnectorOptions.OIDC_AUDIENCE);
    String oauth = text(options, CloudTasksConnectorOptions.OAUTH_EMAIL);
    String scope = text(options, CloudTasksConnectorOptions.OAUTH_SCOPE);
    checkNeeds(audience, CloudTasksConnectorOptions.OIDC_AUDIENCE, oidc,
        CloudTasksConnectorOptions.OIDC_EMAIL);
    checkNeeds(scope, CloudTasksConnectorOptions.OAUTH_SCOPE, oauth,
        CloudTasksConnectorOptions.OAUTH_EMAIL);
    Preconditions.checkArgument(oidc.isEmpty() || oauth.isEmpty(),
        "'%s' and '%s' exclude each other", CloudTasksConnectorOptions.OIDC_EMAIL.key(),
        CloudTasksConnectorOptions.OAUTH_EMAIL.key());
    oidcToken = oidc.isEmpty()
        ? null
        : OidcToken.newBuilder().setServiceAccountEmail(oidc).setAudience(audience).build();
    oauthToken = oauth.isEmpty()
        ? null
        : OAuthToken.newBuilder().setServiceAccountEmail(oauth).setScope(scope).build();
    service = options.getOptional(CloudTasksConnectorOptions.APP_ENGINE_SERVICE).orElse("");
    version = options.getOptional(CloudTasksConnectorOptions.APP_ENGINE_VERSION).orElse("");
    instance = options.getOptional(CloudTasksConnectorOptions.APP_ENGINE_INSTANCE).orElse("");
    AppEngineTargetChecks.fixedRouting(service, version, instance);
  }

  static TableTarget of(ReadableConfig options) {
    try {
      return new TableTarget(options);
    } catch (IllegalArgumentException e) {
      throw new ValidationException("the target of the table is invalid: " + e.getMessage(), e);
    }
  }

  /** The option, or the metadata column, for an address. */
  String addressOption() {
    return isAppEngine ? CloudTasksConnectorOptions.APP_ENGINE_URI.key()
                       : CloudTasksConnectorOptions.HTTP_URL.key();
  }

  WritableMetadata addressColumn() {
    return isAppEngine ? WritableMetadata.RELATIVE_URI : WritableMetadata.URL;
  }

  String checkedAddress(String what, String value) {
    if (isAppEngine) {
      return AppEngineTargetChecks.relativeUri(what, value);
    }
    Preconditions.checkArgument(
        isUrl(value), "%s must be an absolute http or https URL, not '%s'", what, value);
    return value;
  }

  private static TreeMap<String, String> headersOf(ReadableConfig options, boolean isAppEngine) {
    ConfigOption<Map<String, String>> option = isAppEngine
        ? CloudTasksConnectorOptions.APP_ENGINE_HEADERS
        : CloudTasksConnectorOptions.HTTP_HEADERS;
    try {
      TreeMap<String, String> headers =
          Headers.checked(options.getOptional(option).orElse(Map.of()));
      if (isAppEngine) {
        headers.keySet().forEach(AppEngineTargetChecks::header);
      }
      headers.forEach(HttpTargetChecks::header);
      return headers;
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("in '" + option.key() + "', " + e.getMessage(), e);
    }
  }

  private static boolean isUrl(String value) {
    try {
      URI uri = new URI(value);
      return ("http".equals(uri.getScheme()) || "https".equals(uri.getScheme()))
          && uri.getRawAuthority() != null;
    } catch (URISyntaxException e) {
      return false;
    }
  }

  private static String text(ReadableConfig options, ConfigOption<String> option) {
    String value = options.getOptional(option).orElse("");
    Preconditions.checkArgument(options.getOptional(option).isEmpty() || !value.isBlank(),
        "'%s' must not be blank", option.key());
    return value;
  }

  private static void checkNeeds(
      String value, ConfigOption<String> option, String needed, ConfigOption<String> other) {
    Preconditions.checkArgument(value.isEmpty() || !needed.isEmpty(), "'%s' requires option '%s'",
        option.key(), other.key());
  }
}
