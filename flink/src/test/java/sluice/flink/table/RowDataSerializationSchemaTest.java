// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.AppEngineHttpRequest;
import com.google.cloud.tasks.v2.HttpMethod;
import com.google.cloud.tasks.v2.HttpRequest;
import com.google.cloud.tasks.v2.Task;
import java.io.IOException;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.data.GenericArrayData;
import org.apache.flink.table.data.GenericMapData;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.util.InstantiationUtil;
import org.junit.jupiter.api.Test;

class RowDataSerializationSchemaTest {
  private static final FormUrlEncodedSchema BODY =
      new FormUrlEncodedSchema(new String[] {"a", "b"}, new boolean[] {false, true});

  private static StringData text(String value) {
    return StringData.fromString(value);
  }

  /** Two columns of the body, and then these metadata. */
  private static Task taskOf(Map<String, String> options, Object[] metadata,
      WritableMetadata... columns) throws Exception {
    EnumMap<WritableMetadata, Integer> positions = new EnumMap<>(WritableMetadata.class);
    GenericRowData row = new GenericRowData(2 + columns.length);
    row.setField(0, text("1 2"));
    row.setField(1, new GenericArrayData(new Object[] {text("x"), text("\u6771")}));
    for (int i = 0; i < columns.length; i++) {
      positions.put(columns[i], 2 + i);
      row.setField(2 + i, metadata[i]);
    }
    TableTarget target = TableTarget.of(Configuration.fromMap(options));
    return InstantiationUtil
        .clone(new RowDataSerializationSchema(
            target, BODY, FormUrlEncodedFormat.CONTENT_TYPE, 2, positions))
        .serialize(row);
  }

  private static void assertRefused(
      String word, Map<String, String> options, Object value, WritableMetadata column) {
    String message = assertThrows(
        IllegalArgumentException.class, () -> taskOf(options, new Object[] {value}, column))
                         .getMessage();
    assertTrue(message.contains(word), message);
  }

  private static final Map<String, String> HTTP =
      Map.of("http.url", "http://h/", "http.headers.X-Fixed", "1");
  private static final Map<String, String> APP_ENGINE = Map.of("target.type", "app-engine",
      "app-engine.relative-uri", "/o", "app-engine.service", "s", "app-engine.version", "v");

  @Test
  void theFixedTargetHasTheColumnsAsItsBody() throws Exception {
    HttpRequest request = taskOf(HTTP, null).getHttpRequest();
    assertEquals("http://h/", request.getUrl());
    assertEquals(HttpMethod.POST, request.getHttpMethod());
    assertEquals("a=1+2&b=x&b=%E6%9D%B1", request.getBody().toStringUtf8());
    assertEquals(Map.of("X-Fixed", "1", "Content-Type", "application/x-www-form-urlencoded"),
        request.getHeadersMap());
  }

  @Test
  void metadataReplaceTheFixedTarget() throws Exception {
    GenericMapData headers = new GenericMapData(Map.of(text("x-fixed"), text("2")));
    Instant time = Instant.ofEpochSecond(1_800_000_000L, 5000);
    Task task = taskOf(HTTP,
        new Object[] {
            text("https://i/"), text("get"), headers, TimestampData.fromInstant(time), text("key")},
        WritableMetadata.URL, WritableMetadata.HTTP_METHOD, WritableMetadata.HEADERS,
        WritableMetadata.SCHEDULE_TIME, WritableMetadata.TASK_ID);
    assertEquals("https://i/", task.getHttpRequest().getUrl());
    assertEquals(HttpMethod.GET, task.getHttpRequest().getHttpMethod());
    assertEquals(Map.of("x-fixed", "2"), task.getHttpRequest().getHeadersMap());
    assertTrue(task.getHttpRequest().getBody().isEmpty());
    assertEquals(time.getEpochSecond(), task.getScheduleTime().getSeconds());
    assertEquals(time.getNano(), task.getScheduleTime().getNanos());
    assertEquals("", task.getName());
    assertEquals("http://h/",
        taskOf(HTTP, new Object[] {null}, WritableMetadata.URL).getHttpRequest().getUrl());
  }

  @Test
  void rowsRouteToAppEngine() throws Exception {
    AppEngineHttpRequest request =
        taskOf(APP_ENGINE, new Object[] {text("/p"), text("t"), text("")},
            WritableMetadata.RELATIVE_URI, WritableMetadata.SERVICE, WritableMetadata.VERSION)
            .getAppEngineHttpRequest();
    assertEquals("/p", request.getRelativeUri());
    assertEquals("t", request.getAppEngineRouting().getService());
    assertEquals("", request.getAppEngineRouting().getVersion());
    assertFalse(taskOf(APP_ENGINE, new Object[] {text(""), text("")}, WritableMetadata.SERVICE,
        WritableMetadata.VERSION)
            .getAppEngineHttpRequest()
            .hasAppEngineRouting());
  }

  @Test
  void onlySomeMethodsHaveABody() throws Exception {
    for (RequestMethod method : RequestMethod.values()) {
      Object[] name = {text(method.name().toLowerCase(java.util.Locale.ROOT))};
      HttpRequest http = taskOf(HTTP, name, WritableMetadata.HTTP_METHOD).getHttpRequest();
      boolean hasBody =
          List.of(RequestMethod.POST, RequestMethod.PUT, RequestMethod.PATCH).contains(method);
      assertEquals(method.toApi(), http.getHttpMethod());
      assertEquals(hasBody, !http.getBody().isEmpty());
      assertEquals(hasBody, http.containsHeaders("Content-Type"));
      AppEngineHttpRequest appEngine =
          taskOf(APP_ENGINE, name, WritableMetadata.HTTP_METHOD).getAppEngineHttpRequest();
      assertEquals(hasBody && method != RequestMethod.PATCH, !appEngine.getBody().isEmpty());
    }
  }

  @Test
  void aRowWithoutHeadersHasTheFixedOnes() throws Exception {
    TableTarget target = TableTarget.of(Configuration.fromMap(HTTP));
    EnumMap<WritableMetadata, Integer> positions =
        new EnumMap<>(Map.of(WritableMetadata.HEADERS, 2));
    RowDataSerializationSchema schema =
        new RowDataSerializationSchema(target, BODY, null, 2, positions);
    GenericMapData more = new GenericMapData(Map.of(text("X-Row"), text("2")));
    assertEquals(Map.of("X-Fixed", "1", "X-Row", "2"),
        schema.serialize(GenericRowData.of(null, null, more)).getHttpRequest().getHeadersMap());
    assertEquals(Map.of("X-Fixed", "1"),
        schema.serialize(GenericRowData.of(null, null, null)).getHttpRequest().getHeadersMap());
  }

  @Test
  void refusesInvalidRows() {
    assertRefused("http-method 'PUSH'", HTTP, text("PUSH"), WritableMetadata.HTTP_METHOD);
    assertRefused("absolute http", HTTP, text("/a"), WritableMetadata.URL);
    assertRefused("'http.url'", Map.of(), null, WritableMetadata.URL);
    assertRefused("has no value", HTTP,
        new GenericMapData(java.util.Collections.singletonMap(text("X-A"), null)),
        WritableMetadata.HEADERS);
    assertRefused("Content-Type", HTTP,
        new GenericMapData(Map.of(text("content-type"), text("text/plain"))),
        WritableMetadata.HEADERS);
    assertRefused("cannot be overridden", APP_ENGINE,
        new GenericMapData(Map.of(text("X-Google-Internal"), text("1"))), WritableMetadata.HEADERS);
  }

  @Test
  void refusesInvalidAddressesAndHeadersOfARow() {
    for (String bad : new String[] {"https://", "http://h/a b"}) {
      assertRefused("'" + bad + "'", HTTP, text(bad), WritableMetadata.URL);
    }
    assertRefused("relative-uri", APP_ENGINE, text("tasks/1"), WritableMetadata.RELATIVE_URI);
    assertRefused("'app-engine.relative-uri'", Map.of("target.type", "app-engine"), null,
        WritableMetadata.RELATIVE_URI);
    assertRefused("has no name", HTTP, new GenericMapData(Map.of(text(" "), text("1"))),
        WritableMetadata.HEADERS);
    assertRefused("given twice", HTTP,
        new GenericMapData(Map.of(text("X-A"), text("1"), text("x-a"), text("2"))),
        WritableMetadata.HEADERS);
  }

  @Test
  void nullMetadataChangeNothing() throws Exception {
    assertEquals(taskOf(HTTP, null),
        taskOf(HTTP, new Object[4], WritableMetadata.URL, WritableMetadata.HTTP_METHOD,
            WritableMetadata.HEADERS, WritableMetadata.SCHEDULE_TIME));
  }

  @Test
  void aFormHasOneSpellingOfItsContentType() throws Exception {
    Object[] headers = {new GenericMapData(
        Map.of(text("content-type"), text(" APPLICATION/x-www-form-urlencoded ")))};
    assertEquals(taskOf(HTTP, null), taskOf(HTTP, headers, WritableMetadata.HEADERS));
  }

  @Test
  void aFormatIsCalledOnlyForABodyAndMustReturnOne() throws Exception {
    SerializationSchema<RowData> format = row -> null;
    RowDataSerializationSchema schema =
        new RowDataSerializationSchema(TableTarget.of(Configuration.fromMap(HTTP)), format, null, 0,
            new EnumMap<>(Map.of(WritableMetadata.HTTP_METHOD, 0)));
    schema.serialize(GenericRowData.of(text("GET")));
    IOException failure =
        assertThrows(IOException.class, () -> schema.serialize(GenericRowData.of(text("PUT"))));
    assertEquals(format.getClass().getName() + " returned null", failure.getMessage());
  }
}
