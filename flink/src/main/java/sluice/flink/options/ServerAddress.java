// SPDX-License-Identifier: Apache-2.0
package sluice.flink.options;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.flink.annotation.Internal;
import org.apache.flink.util.Preconditions;

/**
 * {@code host:port}, {@code http://host[:port]} or {@code https://host[:port]}, with or without a
 * trailing slash. Nothing is trimmed. The grammar is that of src/base/server_address.h.
 */
@Internal
public final class ServerAddress {
  private static final Pattern GRAMMAR = Pattern.compile(
      "(?:(?i:(https?))://)?([\\w.-]+|\\[[\\w.:%-]+\\])(?::0*([1-9][0-9]{0,4}))?/*");
  private static final int PORT_MAX = 65535;

  private final String scheme; // empty: none
  private final String host;
  private final int port;

  private ServerAddress(String scheme, String host, int port) {
    this.scheme = scheme;
    this.host = host;
    this.port = port;
  }

  /** {@code name} is the setting, for the message of the exception. */
  public static ServerAddress parse(String name, String text) {
    Matcher parts = GRAMMAR.matcher(OptionChecks.notNull(name, text));
    boolean isValid = parts.matches()
        && (parts.group(3) == null ? parts.group(1) != null
                                   : Integer.parseInt(parts.group(3)) <= PORT_MAX);
    Preconditions.checkArgument(isValid, "%s must have the form host:port%s, not '%s'", name,
        text.contains("://") ? ", http://host:port or https://host:port" : "", text);
    String scheme = parts.group(1) == null ? "" : parts.group(1).toLowerCase(Locale.ROOT);
    int defaultPort = scheme.equals("https") ? 443 : 80;
    return new ServerAddress(scheme, parts.group(2),
        parts.group(3) == null ? defaultPort : Integer.parseInt(parts.group(3)));
  }

  /** Whether {@code text} begins with {@code https://}; the rest is not checked. */
  public static boolean isHttps(String text) {
    return text.toLowerCase(Locale.ROOT).startsWith("https://");
  }

  public boolean isHttps() {
    return scheme.equals("https");
  }

  public boolean isHttp() {
    return scheme.equals("http");
  }

  public boolean isGoogle() {
    return host.endsWith(".googleapis.com");
  }

  /** An IPv6 address is in brackets. */
  public String host() {
    return host;
  }

  public int port() {
    return port;
  }

  public String hostPort() {
    return host + ":" + port;
  }
}
