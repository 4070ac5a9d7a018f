// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.cloud.tasks.v2.AppEngineHttpRequest;
import com.google.cloud.tasks.v2.HttpMethod;
import com.google.cloud.tasks.v2.HttpRequest;
import com.google.cloud.tasks.v2.Task;
import com.google.protobuf.ByteString;
import java.util.regex.Pattern;
import sluice.flink.sink.serializer.AppEngineTargetChecks;
import sluice.flink.sink.serializer.HttpTargetChecks;

/**
 * What a staged task must satisfy. A task that the service refuses would block its checkpoint, so
 * the writer rejects what it can.
 */
final class StagedTaskChecks {
  private static final Pattern ID = Pattern.compile("[0-9a-f]{32}(?:[0-9a-f]{32})?");
  private static final Pattern NOT_IN_URI =
      Pattern.compile("[\\x00-\\x20\\x7f#\"<>\\\\^`{|}\\[\\]]|%(?!\\p{XDigit}{2})");
  private static final int URI_CHARACTERS_MAX = 2083;

  private StagedTaskChecks() {}

  static boolean hasStagedName(Task task, String queue) {
    String prefix = queue + TaskNames.INFIX;
    String name = task.getName();
    return name.startsWith(prefix)
        && ID.matcher(name).region(prefix.length(), name.length()).matches();
  }

  static boolean hasValidTarget(Task task) {
    return task.hasHttpRequest()
        ? isValid(task.getHttpRequest())
        : task.hasAppEngineHttpRequest() && isValid(task.getAppEngineHttpRequest());
  }

  /**
   * Why the service would refuse the task's URL at every commit, or null. The committer must not
   * check this: it would then refuse a whole batch that an earlier version has staged, including
   * its valid tasks.
   */
  static String faultOfUrl(Task task, boolean isGoogle) {
    if (!task.hasHttpRequest()) {
      // Google documents only a limit in characters for a relative URI, as in hasValidTarget.
      String uri = task.getAppEngineHttpRequest().getRelativeUri();
      return isGoogle ? null : HttpTargetChecks.faultOfUrlText(uri, false);
    }
    String url = task.getHttpRequest().getUrl();
    if (!hasHttpScheme(url)) {
      return "the URL does not begin with http:// or https://";
    }
    if (!HttpTargetChecks.hasHost(url)) {
      return "the URL has no host";
    }
    // We do not know Google's rule for control characters.
    return HttpTargetChecks.faultOfUrlText(url, /* allowsControlCharacters= */ isGoogle);
  }

  private static boolean hasHttpScheme(String url) {
    return url.startsWith("http://") || url.startsWith("https://");
  }

  private static boolean isValid(HttpRequest request) {
    HttpMethod method = request.getHttpMethod();
    return hasHttpScheme(request.getUrl())
        && (method == HttpMethod.PATCH || allows(method, request.getBody()))
        && !(request.hasOidcToken()
            && request.getOidcToken().getServiceAccountEmail().trim().isEmpty())
        && !(request.hasOauthToken()
            && request.getOauthToken().getServiceAccountEmail().trim().isEmpty());
  }

  private static boolean isValid(AppEngineHttpRequest request) {
    return isRelativeUri(request.getRelativeUri())
        && request.getAppEngineRouting().getHost().isEmpty()
        && request.getHeadersMap().keySet().stream().noneMatch(
            AppEngineTargetChecks::isReservedHeader)
        && allows(request.getHttpMethod(), request.getBody());
  }

  private static boolean allows(HttpMethod method, ByteString body) {
    return method == HttpMethod.POST || method == HttpMethod.PUT
        || (body.isEmpty() && method != HttpMethod.HTTP_METHOD_UNSPECIFIED
            && method != HttpMethod.UNRECOGNIZED);
  }

  private static boolean isRelativeUri(String uri) {
    return uri.isEmpty()
        || (uri.startsWith("/") && !uri.startsWith("//")
            && uri.codePointCount(0, uri.length()) <= URI_CHARACTERS_MAX
            && !NOT_IN_URI.matcher(uri).find());
  }
}
