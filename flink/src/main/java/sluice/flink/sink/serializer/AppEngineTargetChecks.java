// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink.serializer;

import com.google.cloud.tasks.v2.AppEngineRouting;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.regex.Pattern;
import org.apache.flink.annotation.Internal;
import org.apache.flink.util.Preconditions;

/** The service's rules for requests to App Engine. {@code what} names the value in messages. */
@Internal
public final class AppEngineTargetChecks {
  private static final int URI_LENGTH_MAX = 2083;
  private static final int ROUTING_PART_LENGTH_MAX = 256;
  private static final Pattern ROUTING_PART = Pattern.compile("(?:[\\w-]+(?:\\.[\\w-]+)*)?");

  private AppEngineTargetChecks() {}

  public static String relativeUri(String what, String uri) {
    Preconditions.checkNotNull(uri, what + " must not be null");
    Preconditions.checkArgument(uri.length() <= URI_LENGTH_MAX,
        "the %s has %s characters; allowed are %s", what, uri.length(), URI_LENGTH_MAX);
    Preconditions.checkArgument(uri.chars().noneMatch(Character::isWhitespace),
        "the %s must not contain whitespace: '%s'", what, uri);
    Preconditions.checkArgument(uri.isEmpty() || isPath(uri),
        "the %s must be empty, or a path with an optional query that begins with one '/':"
            + " '%s'",
        what, uri);
    return uri;
  }

  private static boolean isPath(String uri) {
    try {
      return uri.startsWith("/") && !uri.startsWith("//") && new URI(uri).getRawFragment() == null;
    } catch (URISyntaxException e) {
      return false;
    }
  }

  public static void header(String name) {
    Preconditions.checkArgument(
        !isReservedHeader(name), "the header '%s' cannot be overridden", name);
  }

  public static boolean isReservedHeader(String name) {
    String lower = name.trim().toLowerCase(Locale.ROOT);
    return lower.equals("host") || lower.equals("content-length") || lower.startsWith("x-google-")
        || lower.startsWith("x-appengine-");
  }

  /** The service, version and instance that all records share. Empty is the default. */
  public static void fixedRouting(String... parts) {
    for (String part : parts) {
      Preconditions.checkArgument(
          part.length() <= ROUTING_PART_LENGTH_MAX && ROUTING_PART.matcher(part).matches(),
          "the routing has '%s'; allowed are at most %s letters, digits, hyphens, underscores, and"
              + " dots between them",
          part, ROUTING_PART_LENGTH_MAX);
    }
  }

  /** Returns null if no part is set. */
  static AppEngineRouting routing(String what, AppEngineRouting routing) {
    if (routing == null) {
      return null;
    }
    Preconditions.checkArgument(
        routing.getHost().isEmpty(), "the host of the %s is output-only", what);
    return routing.equals(AppEngineRouting.getDefaultInstance()) ? null : routing;
  }
}
