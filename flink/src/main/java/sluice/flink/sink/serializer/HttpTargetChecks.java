// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink.serializer;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.apache.flink.annotation.Internal;
import org.apache.flink.util.Preconditions;

/** The service's rules for the URL and the headers of an HTTP request. */
@Internal
public final class HttpTargetChecks {
  private static final int URL_LENGTH_MAX = 2083; // after percent-encoding
  private static final Pattern HOST = Pattern.compile("https?://(?>(?:[^/?#]*@)?)[^:/?#]");
  private static final Pattern HEADER_NAME = Pattern.compile("[\\w!#$%&'*+.^`|~-]+");

  private HttpTargetChecks() {}

  public static void url(String url, boolean hasToken, boolean isGoogle) {
    Preconditions.checkArgument(hasHost(url), "the URL '%s' has no host", url);
    String fault = faultOfUrlText(url, false);
    Preconditions.checkArgument(fault == null, fault);
    Preconditions.checkArgument(!isGoogle || !hasToken || url.startsWith("https://"),
        "Google's Cloud Tasks refuses an OIDC or OAuth token for an http:// URL; use https://");
  }

  public static boolean hasHost(String url) {
    return HOST.matcher(url).lookingAt();
  }

  /**
   * Why the server refuses the characters or the length of a URL or a relative URI, or null if it
   * accepts them. The result does not quote the URL.
   */
  public static String faultOfUrlText(String url, boolean allowsControlCharacters) {
    if (!allowsControlCharacters && url.chars().anyMatch(Character::isISOControl)) {
      return "the URL has a control character, such as a line break";
    }
    int length = 0;
    for (byte b : url.getBytes(StandardCharsets.UTF_8)) {
      length += b > ' ' && b != 0x7f ? 1 : 3; // bytes outside ASCII are negative
    }
    return length <= URL_LENGTH_MAX
        ? null
        : "the URL has " + length + " characters when encoded; the limit is " + URL_LENGTH_MAX;
  }

  public static void header(String name, String value) {
    Preconditions.checkArgument(
        HEADER_NAME.matcher(name).matches(), "'%s' is not a valid header name", name);
    Preconditions.checkArgument(value.chars().allMatch(c -> c == '\t' || (c >= ' ' && c != 0x7f)),
        "the value of the header '%s' has a control character", name);
  }
}
