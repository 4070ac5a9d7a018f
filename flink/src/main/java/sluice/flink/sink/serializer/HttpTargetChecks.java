// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink.serializer;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.apache.flink.annotation.Internal;
import org.apache.flink.util.Preconditions;

/** The service's rules for the parts of an HTTP request that all records share. */
@Internal
public final class HttpTargetChecks {
  private static final int URL_LENGTH_MAX = 2083; // after percent-encoding
  private static final Pattern HOST = Pattern.compile("https?://(?>(?:[^/?#]*@)?)[^:/?#]");
  private static final Pattern HEADER_NAME = Pattern.compile("[\\w!#$%&'*+.^`|~-]+");

  private HttpTargetChecks() {}

  public static void url(String url, boolean hasToken, boolean isGoogle) {
    Preconditions.checkArgument(HOST.matcher(url).lookingAt(), "the URL '%s' has no host", url);
    Preconditions.checkArgument(
        url.chars().noneMatch(Character::isISOControl), "the URL has a control character");
    int length = 0;
    for (byte b : url.getBytes(StandardCharsets.UTF_8)) {
      length += b > ' ' ? 1 : 3; // bytes outside ASCII are negative
    }
    Preconditions.checkArgument(length <= URL_LENGTH_MAX,
        "the URL has %s characters when encoded; allowed are %s", length, URL_LENGTH_MAX);
    Preconditions.checkArgument(!isGoogle || !hasToken || url.startsWith("https://"),
        "Google's Cloud Tasks refuses an OIDC or OAuth token for an http:// URL; use https://");
  }

  public static void header(String name, String value) {
    Preconditions.checkArgument(
        HEADER_NAME.matcher(name).matches(), "'%s' is not a valid header name", name);
    Preconditions.checkArgument(value.chars().allMatch(c -> c == '\t' || (c >= ' ' && c != 0x7f)),
        "the value of the header '%s' has a control character", name);
  }
}
