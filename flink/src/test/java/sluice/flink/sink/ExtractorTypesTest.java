// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.cloud.tasks.v2.AppEngineHttpRequest;
import com.google.cloud.tasks.v2.AppEngineRouting;
import com.google.cloud.tasks.v2.HttpRequest;
import java.util.Map;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.util.InstantiationUtil;
import org.junit.jupiter.api.Test;
import sluice.flink.sink.serializer.AppEngineTargetBuilder;
import sluice.flink.sink.serializer.AppEngineTargetSerializationSchema;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;
import sluice.flink.sink.serializer.HttpTargetSerializationSchema;

/** Code written against the serializer types of flink-connector-gcp compiles and runs. */
class ExtractorTypesTest {
  private static final class Url implements HttpTargetSerializationSchema.UrlExtractor<Object> {
    @Override
    public String extractUrl(Object element) {
      return "http://h/" + element;
    }
  }

  private static final class Routing implements AppEngineTargetBuilder.RoutingExtractor<String> {
    @Override
    public AppEngineRouting extractRouting(String element) {
      return AppEngineRouting.newBuilder().setService(element).build();
    }
  }

  private final AppEngineTargetBuilder<String> builder =
      CloudTasksSerializationSchema.appEngineTarget("/x").withBody(new SimpleStringSchema());

  @Test
  void httpExtractorsSetTheRequest() throws Exception {
    HttpTargetSerializationSchema.HeadersExtractor<String> headers = s -> Map.of("X-A", s);
    HttpTargetSerializationSchema<String> schema =
        CloudTasksSerializationSchema.httpTarget("http://h/")
            .withBody(new SimpleStringSchema())
            .withUrl(new Url())
            .withHeaders(headers);
    HttpRequest request = InstantiationUtil.clone(schema).serialize("a").getHttpRequest();
    assertEquals("http://h/a", request.getUrl());
    assertEquals(Map.of("X-A", "a"), request.getHeadersMap());
    assertEquals(request.getHeadersMap(), headers.extractHeaders("a"));
  }

  @Test
  void appEngineExtractorsSetTheRequest() throws Exception {
    AppEngineTargetBuilder.RelativeUriExtractor<String> uri = s -> "/" + s;
    AppEngineTargetBuilder.HeadersExtractor<String> headers = s -> Map.of("X-A", s);
    AppEngineTargetSerializationSchema<String> schema =
        builder.withRelativeUri(uri).withHeaders(headers).withRouting(new Routing()).build();
    AppEngineHttpRequest request =
        InstantiationUtil.clone(schema).serialize("a").getAppEngineHttpRequest();
    assertEquals("/a", request.getRelativeUri());
    assertEquals(uri.extractRelativeUri("a"), request.getRelativeUri());
    assertEquals(Map.of("X-A", "a"), request.getHeadersMap());
    assertEquals(headers.extractHeaders("a"), request.getHeadersMap());
    assertEquals("a", request.getAppEngineRouting().getService());
  }
}
