// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.AppEngineHttpRequest;
import com.google.cloud.tasks.v2.AppEngineRouting;
import com.google.cloud.tasks.v2.HttpMethod;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.util.InstantiationUtil;
import org.junit.jupiter.api.Test;
import sluice.flink.sink.serializer.AppEngineTargetBuilder;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;

class AppEngineTargetTest {
  private static final AppEngineRouting WORKER =
      AppEngineRouting.newBuilder().setService("worker").build();

  private static AppEngineTargetBuilder<String> target() {
    return CloudTasksSerializationSchema.appEngineTarget("/orders").withBody(
        new SimpleStringSchema());
  }

  private static AppEngineHttpRequest requestOf(AppEngineTargetBuilder<String> builder)
      throws Exception {
    return InstantiationUtil.clone(builder.build()).serialize("body").getAppEngineHttpRequest();
  }

  private static void assertRefused(String word, AppEngineTargetBuilder<String> builder) {
    String message =
        assertThrows(IllegalArgumentException.class, () -> builder.build().serialize("body"))
            .getMessage();
    assertTrue(message.contains(word), message);
  }

  @Test
  void postsTheRecordByDefault() throws Exception {
    assertEquals(AppEngineHttpRequest.newBuilder()
                     .setRelativeUri("/orders")
                     .setHttpMethod(HttpMethod.POST)
                     .setBody(ByteString.copyFromUtf8("body"))
                     .build(),
        requestOf(target()));
    assertEquals(4, requestOf(target().withMethod(HttpMethod.PUT)).getBody().size());
    assertTrue(requestOf(target().withMethod(HttpMethod.PATCH)).getBody().isEmpty());
  }

  @Test
  void theLastRoutingCounts() throws Exception {
    assertEquals(WORKER, requestOf(target().withRouting(WORKER)).getAppEngineRouting());
    assertFalse(
        requestOf(target().withRouting(WORKER).withRouting(record -> null)).hasAppEngineRouting());
    assertEquals(WORKER,
        requestOf(target().withRouting(record -> null).withRouting(WORKER)).getAppEngineRouting());
    assertFalse(requestOf(target().withRouting(AppEngineRouting.getDefaultInstance()))
            .hasAppEngineRouting());
    AppEngineRouting host = AppEngineRouting.newBuilder().setHost("h").build();
    assertThrows(IllegalArgumentException.class, () -> target().withRouting(host));
    assertRefused("output-only", target().withRouting(record -> host));
  }

  @Test
  void checksUriAndHeadersOfEachRecord() throws Exception {
    assertEquals("/a?b=", requestOf(target().withRelativeUri(r -> "/a?b=")).getRelativeUri());
    assertRefused("extracted relative URI", target().withRelativeUri(record -> "a"));
    Map<String, String> allowed = Map.of("Content-Type", "text/plain", "X-Request-Id", "1");
    assertEquals(allowed, requestOf(target().withHeaders(r -> allowed)).getHeadersMap());
    for (String name : new String[] {"Host", " content-LENGTH ", "X-Google-A", "x-appengine-b"}) {
      assertRefused(
          "'" + name + "' cannot be overridden", target().withHeaders(record -> Map.of(name, "1")));
    }
    assertEquals(0, requestOf(target().withHeaders(record -> null)).getHeadersCount());
    assertThrows(NullPointerException.class,
        () -> requestOf(target().withHeaders(r -> Collections.singletonMap(null, "1"))));
    assertThrows(NullPointerException.class,
        () -> requestOf(target().withHeaders(r -> Collections.singletonMap("X-A", null))));
  }

  @Test
  void refusesWhatIsNoRelativeUri() {
    String longest = "/"
        + "a".repeat(2082);
    for (String good : new String[] {"", "/", "/%E2%9C%93?a=b&c=", longest}) {
      CloudTasksSerializationSchema.appEngineTarget(good);
    }
    for (String bad : new String[] {"a", "//h/a", "/#f", "/%", "/ ", longest + "a"}) {
      assertThrows(
          IllegalArgumentException.class, () -> CloudTasksSerializationSchema.appEngineTarget(bad));
    }
  }

  private static final class BodyThatIsOpened implements SerializationSchema<String> {
    private static final long serialVersionUID = 1L;
    private boolean isOpen;

    @Override
    public void open(InitializationContext context) {
      isOpen = true;
    }

    @Override
    public byte[] serialize(String element) {
      return isOpen ? new byte[1] : null;
    }
  }

  @Test
  void theBodyIsOpenedAndMayNotBeMissing() throws Exception {
    SerializationSchema<String> body = new BodyThatIsOpened();
    AppEngineTargetBuilder<String> builder =
        CloudTasksSerializationSchema.appEngineTarget("/").withBody(body);
    String message =
        assertThrows(IOException.class, () -> builder.build().serialize("a")).getMessage();
    assertTrue(message.contains(body.getClass().getName()), message);
    assertTrue(requestOf(builder.withMethod(HttpMethod.GET)).getBody().isEmpty());
    CloudTasksSerializationSchema<String> opened = builder.withMethod(HttpMethod.PUT).build();
    opened.open(null);
    assertEquals(1, opened.serialize("a").getAppEngineHttpRequest().getBody().size());
  }

  @Test
  void theBodyComesFirstAndOnce() throws Exception {
    AppEngineTargetBuilder<Void> untyped =
        CloudTasksSerializationSchema.appEngineTarget("/").withMethod(HttpMethod.PUT);
    assertThrows(IllegalStateException.class, untyped::build);
    assertThrows(IllegalStateException.class, () -> untyped.withHeaders(record -> null));
    AppEngineTargetBuilder<String> builder = untyped.withBody(new SimpleStringSchema());
    assertThrows(IllegalStateException.class, () -> builder.withBody(new SimpleStringSchema()));
    CloudTasksSerializationSchema<String> built = builder.build();
    assertSame(builder, builder.withMethod(HttpMethod.GET));
    assertEquals(HttpMethod.PUT, built.serialize("a").getAppEngineHttpRequest().getHttpMethod());
  }

  @Test
  void eachSelectorAloneIsARouting() throws Exception {
    for (AppEngineRouting routing :
        new AppEngineRouting[] {WORKER, AppEngineRouting.newBuilder().setVersion("v").build(),
            AppEngineRouting.newBuilder().setInstance("i").build()}) {
      assertEquals(
          routing, requestOf(target().withRouting(record -> routing)).getAppEngineRouting());
      AppEngineTargetBuilder<Void> early =
          CloudTasksSerializationSchema.appEngineTarget("/").withRouting(routing);
      assertEquals(
          routing, requestOf(early.withBody(new SimpleStringSchema())).getAppEngineRouting());
    }
  }

  @Test
  void refusesWhatIsNoMethod() {
    assertThrows(IllegalArgumentException.class, () -> target().withMethod(null));
    assertThrows(IllegalArgumentException.class,
        () -> target().withMethod(HttpMethod.HTTP_METHOD_UNSPECIFIED));
  }
}
