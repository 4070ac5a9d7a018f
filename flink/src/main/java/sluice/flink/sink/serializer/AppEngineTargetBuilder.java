// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink.serializer;

import com.google.cloud.tasks.v2.AppEngineRouting;
import com.google.cloud.tasks.v2.HttpMethod;
import java.util.Map;
import org.apache.flink.annotation.PublicEvolving;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.util.Preconditions;

/**
 * Collects the settings of requests to App Engine. {@link #withBody} gives the records their type;
 * functions of records can only be set afterwards.
 */
@PublicEvolving
public final class AppEngineTargetBuilder<T> {
  /** A named type for the argument of {@link #withRelativeUri}. */
  @PublicEvolving
  @FunctionalInterface
  public interface RelativeUriExtractor<T> extends RecordFunction<T, String> {
    /** Returns a path with an optional query, or an empty string for the root. */
    String extractRelativeUri(T element);

    @Override
    default String apply(T element) {
      return extractRelativeUri(element);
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

  /** A named type for the argument of {@link #withRouting(RecordFunction)}. */
  @PublicEvolving
  @FunctionalInterface
  public interface RoutingExtractor<T> extends RecordFunction<T, AppEngineRouting> {
    /** Returns the service, version or instance, or null for the defaults. */
    AppEngineRouting extractRouting(T element);

    @Override
    default AppEngineRouting apply(T element) {
      return extractRouting(element);
    }
  }

  private final AppEngineTargetSerializationSchema.Settings<T> settings =
      new AppEngineTargetSerializationSchema.Settings<>();

  AppEngineTargetBuilder(String relativeUri) {
    settings.uri = AppEngineTargetChecks.relativeUri("relative URI", relativeUri);
  }

  /** The body of the request. It is sent with POST and PUT. */
  @SuppressWarnings("unchecked") // nothing depends on the type before there is a body
  public <B> AppEngineTargetBuilder<B> withBody(SerializationSchema<B> body) {
    Preconditions.checkNotNull(body, "body must not be null");
    Preconditions.checkState(settings.body == null, "the body has already been set");
    AppEngineTargetBuilder<B> typed = (AppEngineTargetBuilder<B>) this;
    typed.settings.body = body;
    return typed;
  }

  /** Default: POST. */
  public AppEngineTargetBuilder<T> withMethod(HttpMethod method) {
    settings.method = RequestParts.checkedMethod(method);
    return this;
  }

  /** The relative URI of each record, instead of the fixed one. */
  public AppEngineTargetBuilder<T> withRelativeUri(RecordFunction<? super T, String> function) {
    checkBody();
    settings.uriFunction = Preconditions.checkNotNull(function, "relativeUri must not be null");
    return this;
  }

  /** The headers of each record. The function may return null. */
  public AppEngineTargetBuilder<T> withHeaders(
      RecordFunction<? super T, Map<String, String>> function) {
    checkBody();
    settings.headers = Preconditions.checkNotNull(function, "headers must not be null");
    return this;
  }

  /** The service, version or instance. The last call of this and the next method counts. */
  public AppEngineTargetBuilder<T> withRouting(AppEngineRouting routing) {
    Preconditions.checkNotNull(routing, "routing must not be null");
    AppEngineTargetChecks.fixedRouting(
        routing.getService(), routing.getVersion(), routing.getInstance());
    settings.routing = AppEngineTargetChecks.routing("routing", routing);
    settings.routingFunction = null;
    return this;
  }

  /** The routing of each record. The function may return null. */
  public AppEngineTargetBuilder<T> withRouting(
      RecordFunction<? super T, AppEngineRouting> function) {
    checkBody();
    settings.routingFunction = Preconditions.checkNotNull(function, "routing must not be null");
    settings.routing = null;
    return this;
  }

  /** Later changes of the builder have no effect on the schema. */
  public AppEngineTargetSerializationSchema<T> build() {
    checkBody();
    return new AppEngineTargetSerializationSchema<>(settings.clone());
  }

  private void checkBody() {
    Preconditions.checkState(settings.body != null, "the body must be set first");
  }
}
