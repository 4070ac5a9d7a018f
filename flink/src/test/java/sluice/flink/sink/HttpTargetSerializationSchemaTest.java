// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.HttpMethod;
import com.google.cloud.tasks.v2.HttpRequest;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.util.InstantiationUtil;
import org.junit.jupiter.api.Test;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;
import sluice.flink.sink.serializer.HttpTargetSerializationSchema;

class HttpTargetSerializationSchemaTest {
  private final HttpTargetSerializationSchema<String> schema =
      CloudTasksSerializationSchema.httpTarget("https://h/").withBody(new SimpleStringSchema());

  private static HttpRequest requestOf(HttpTargetSerializationSchema<String> schema)
      throws Exception {
    return InstantiationUtil.clone(schema).serialize("body").getHttpRequest();
  }

  @Test
  void postsTheRecordByDefault() throws Exception {
    assertEquals(HttpRequest.newBuilder()
                     .setUrl("https://h/")
                     .setHttpMethod(HttpMethod.POST)
                     .setBody(ByteString.copyFromUtf8("body"))
                     .build(),
        requestOf(schema));
  }

  @Test
  void onlySomeMethodsHaveABody() throws Exception {
    assertTrue(requestOf(schema.withMethod(HttpMethod.GET)).getBody().isEmpty());
    assertTrue(requestOf(schema.withMethod(HttpMethod.DELETE)).getBody().isEmpty());
    assertEquals(4, requestOf(schema.withMethod(HttpMethod.PATCH)).getBody().size());
    assertEquals(HttpMethod.POST, requestOf(schema).getHttpMethod(), "it is immutable");
    assertThrows(IllegalArgumentException.class,
        () -> schema.withMethod(HttpMethod.HTTP_METHOD_UNSPECIFIED));
  }

  @Test
  void urlAndHeadersDependOnTheRecord() throws Exception {
    HttpRequest request = requestOf(schema.withUrl(record -> "http://h/" + record)
            .withHeaders(record -> Map.of("X-Record", record)));
    assertEquals("http://h/body", request.getUrl());
    assertEquals(Map.of("X-Record", "body"), request.getHeadersMap());
    assertEquals(0, requestOf(schema.withHeaders(record -> null)).getHeadersCount());
    assertThrows(IllegalArgumentException.class,
        () -> schema.withUrl(record -> "/relative").serialize("body"));
    String message = assertThrows(NullPointerException.class,
        () -> schema.withHeaders(r -> Collections.singletonMap("X-A", null)).serialize("body"))
                         .getMessage();
    assertTrue(message.contains("X-A"), message);
  }

  @Test
  void hasOneKindOfToken() throws Exception {
    HttpRequest oidc = requestOf(schema.withOidcToken("a@b"));
    assertEquals("a@b", oidc.getOidcToken().getServiceAccountEmail());
    assertEquals("", oidc.getOidcToken().getAudience());
    assertEquals("s", requestOf(schema.withOAuthToken("a@b", "s")).getOauthToken().getScope());
    assertThrows(
        IllegalStateException.class, () -> schema.withOidcToken("a@b").withOAuthToken("a@b"));
    assertThrows(
        IllegalStateException.class, () -> schema.withOAuthToken("a@b").withOidcToken("a@b"));
    assertThrows(IllegalArgumentException.class, () -> schema.withOidcToken(" "));
  }

  @Test
  void refusesWhatIsNoUrlOrBody() {
    for (String bad : new String[] {"h", "HTTP://h", "", null}) {
      assertThrows(
          IllegalArgumentException.class, () -> CloudTasksSerializationSchema.httpTarget(bad));
    }
    HttpTargetSerializationSchema<String> empty =
        CloudTasksSerializationSchema.httpTarget("http://h/").withBody(element -> null);
    String message = assertThrows(IOException.class, () -> empty.serialize("body")).getMessage();
    assertTrue(message.endsWith("returned null"), message);
  }
}
