// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink.serializer;

import com.google.cloud.tasks.v2.HttpMethod;
import com.google.cloud.tasks.v2.HttpRequest;
import com.google.cloud.tasks.v2.OAuthToken;
import com.google.cloud.tasks.v2.OidcToken;
import com.google.cloud.tasks.v2.Task;
import java.io.IOException;
import java.util.Map;
import org.apache.flink.annotation.Internal;
import org.apache.flink.annotation.PublicEvolving;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.util.Preconditions;

/** Tasks with HTTP requests. Immutable: each method returns a new schema. */
@PublicEvolving
public final class HttpTargetSerializationSchema<T>
    implements CloudTasksSerializationSchema<T>, FixedTarget {
  /** A named type for the argument of {@link #withUrl}. */
  @PublicEvolving
  @FunctionalInterface
  public interface UrlExtractor<T> extends RecordFunction<T, String> {
    /** Returns an absolute {@code http://} or {@code https://} URL. */
    String extractUrl(T element);

    @Override
    default String apply(T element) {
      return extractUrl(element);
    }
  }

  /** A named type for the argument of {@link #withHeaders}. */
  @PublicEvolving
  @FunctionalInterface
  public interface HeadersExtractor<T> extends RecordFunction<T, Map<String, String>> {
    /** Returns the headers of the record's request, or null for none. */
    Map<String, String> extractHeaders(T element);

    @Override
    default Map<String, String> apply(T element) {
      return extractHeaders(element);
    }
  }

  private static final long serialVersionUID = 1L;

  private final HttpRequest request; // what all records have in common
  private final SerializationSchema<T> body;
  private final RecordFunction<? super T, String> url;
  private final RecordFunction<? super T, Map<String, String>> headers;

  HttpTargetSerializationSchema(String url, SerializationSchema<T> body) {
    this(HttpRequest.newBuilder().setUrl(url).setHttpMethod(HttpMethod.POST).build(),
        Preconditions.checkNotNull(body, "body must not be null"), null, null);
  }

  private HttpTargetSerializationSchema(HttpRequest request, SerializationSchema<T> body,
      RecordFunction<? super T, String> url,
      RecordFunction<? super T, Map<String, String>> headers) {
    this.request = request;
    this.body = body;
    this.url = url;
    this.headers = headers;
  }

  static String checkedUrl(String url) {
    Preconditions.checkArgument(
        url != null && (url.startsWith("http://") || url.startsWith("https://")),
        "the URL must be an absolute http:// or https:// URL, not '%s'", url);
    return url;
  }

  private HttpTargetSerializationSchema<T> with(HttpRequest.Builder changed) {
    return new HttpTargetSerializationSchema<>(changed.build(), body, url, headers);
  }

  /** Default: POST. */
  public HttpTargetSerializationSchema<T> withMethod(HttpMethod method) {
    return with(request.toBuilder().setHttpMethod(RequestParts.checkedMethod(method)));
  }

  /** The URL of each record, instead of the fixed one. */
  public HttpTargetSerializationSchema<T> withUrl(RecordFunction<? super T, String> function) {
    Preconditions.checkNotNull(function, "url must not be null");
    return new HttpTargetSerializationSchema<>(request, body, function, headers);
  }

  /** The headers of each record. The function may return null. */
  public HttpTargetSerializationSchema<T> withHeaders(
      RecordFunction<? super T, Map<String, String>> function) {
    Preconditions.checkNotNull(function, "headers must not be null");
    return new HttpTargetSerializationSchema<>(request, body, url, function);
  }

  /** Sends an OIDC token of this account, for the URL as its audience. */
  public HttpTargetSerializationSchema<T> withOidcToken(String serviceAccountEmail) {
    return withOidcToken(serviceAccountEmail, null);
  }

  public HttpTargetSerializationSchema<T> withOidcToken(
      String serviceAccountEmail, String audience) {
    checkToken(serviceAccountEmail, !request.hasOauthToken());
    OidcToken.Builder token = OidcToken.newBuilder().setServiceAccountEmail(serviceAccountEmail);
    if (audience != null) {
      token.setAudience(audience);
    }
    return with(request.toBuilder().setOidcToken(token));
  }

  /** Sends an OAuth token of this account, for APIs of Google. */
  public HttpTargetSerializationSchema<T> withOAuthToken(String serviceAccountEmail) {
    return withOAuthToken(serviceAccountEmail, null);
  }

  public HttpTargetSerializationSchema<T> withOAuthToken(String serviceAccountEmail, String scope) {
    checkToken(serviceAccountEmail, !request.hasOidcToken());
    OAuthToken.Builder token = OAuthToken.newBuilder().setServiceAccountEmail(serviceAccountEmail);
    if (scope != null) {
      token.setScope(scope);
    }
    return with(request.toBuilder().setOauthToken(token));
  }

  private static void checkToken(String email, boolean isOnlyOne) {
    Preconditions.checkArgument(
        email != null && !email.isBlank(), "serviceAccountEmail must not be blank");
    Preconditions.checkState(
        isOnlyOne, "a request has an OIDC token or an OAuth token: they are a oneof");
  }

  @Internal
  @Override
  public void checkFixedParts(boolean isGoogle) {
    if (url == null) {
      HttpTargetChecks.url(
          request.getUrl(), request.hasOidcToken() || request.hasOauthToken(), isGoogle);
    }
  }

  @Override
  public void open(SerializationSchema.InitializationContext context) throws Exception {
    body.open(context);
  }

  @Override
  public Task serialize(T element) throws IOException {
    HttpRequest.Builder builder = request.toBuilder();
    if (url != null) {
      builder.setUrl(checkedUrl(url.apply(element)));
    }
    RequestParts.addHeaders(headers, element, builder::putHeaders);
    HttpMethod method = request.getHttpMethod();
    if (method == HttpMethod.POST || method == HttpMethod.PUT || method == HttpMethod.PATCH) {
      builder.setBody(RequestParts.body(body, element));
    }
    return Task.newBuilder().setHttpRequest(builder).build();
  }
}
