// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink.serializer;

import com.google.cloud.tasks.v2.AppEngineHttpRequest;
import com.google.cloud.tasks.v2.AppEngineRouting;
import com.google.cloud.tasks.v2.HttpMethod;
import com.google.cloud.tasks.v2.Task;
import java.io.IOException;
import java.io.Serializable;
import java.util.Map;
import org.apache.flink.annotation.PublicEvolving;
import org.apache.flink.api.common.serialization.SerializationSchema;

/** Tasks with requests to App Engine. Immutable; {@link AppEngineTargetBuilder} creates it. */
@PublicEvolving
public final class AppEngineTargetSerializationSchema<T>
    implements CloudTasksSerializationSchema<T> {
  private static final long serialVersionUID = 1L;

  /** What the builder sets; functions are null unless they were set. */
  static final class Settings<T> implements Serializable, Cloneable {
    private static final long serialVersionUID = 1L;

    String uri;
    HttpMethod method = HttpMethod.POST;
    AppEngineRouting routing;
    SerializationSchema<T> body;
    RecordFunction<? super T, String> uriFunction;
    RecordFunction<? super T, Map<String, String>> headers;
    RecordFunction<? super T, AppEngineRouting> routingFunction;

    @Override
    @SuppressWarnings("unchecked") // a clone has the type of its original
    public Settings<T> clone() {
      try {
        return (Settings<T>) super.clone();
      } catch (CloneNotSupportedException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private final Settings<T> settings;

  AppEngineTargetSerializationSchema(Settings<T> settings) {
    this.settings = settings;
  }

  @Override
  public void open(SerializationSchema.InitializationContext context) throws Exception {
    settings.body.open(context);
  }

  @Override
  public Task serialize(T element) throws IOException {
    AppEngineHttpRequest.Builder request = AppEngineHttpRequest.newBuilder()
                                               .setHttpMethod(settings.method)
                                               .setRelativeUri(uriOf(element));
    AppEngineRouting routing = routingOf(element);
    if (routing != null) {
      request.setAppEngineRouting(routing);
    }
    RequestParts.addHeaders(settings.headers, element, (name, value) -> {
      AppEngineTargetChecks.header(name);
      request.putHeaders(name, value);
    });
    if (settings.method == HttpMethod.POST || settings.method == HttpMethod.PUT) {
      request.setBody(RequestParts.body(settings.body, element));
    }
    return Task.newBuilder().setAppEngineHttpRequest(request).build();
  }

  private String uriOf(T element) {
    return settings.uriFunction == null
        ? settings.uri
        : AppEngineTargetChecks.relativeUri(
              "extracted relative URI", settings.uriFunction.apply(element));
  }

  private AppEngineRouting routingOf(T element) {
    return settings.routingFunction == null ? settings.routing
                                            : AppEngineTargetChecks.routing("extracted routing",
                                                  settings.routingFunction.apply(element));
  }
}
