// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import com.google.cloud.tasks.v2.AppEngineHttpRequest;
import com.google.cloud.tasks.v2.AppEngineRouting;
import com.google.cloud.tasks.v2.HttpRequest;
import com.google.cloud.tasks.v2.Task;
import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.table.data.ArrayData;
import org.apache.flink.table.data.MapData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.utils.ProjectedRowData;
import org.apache.flink.util.Preconditions;
import sluice.flink.sink.serializer.AppEngineTargetChecks;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;
import sluice.flink.sink.serializer.FixedTarget;
import sluice.flink.sink.serializer.HttpTargetChecks;

/** Turns a row into a task: its physical columns are the body, its metadata the rest. */
final class RowDataSerializationSchema
    implements CloudTasksSerializationSchema<RowData>, FixedTarget {
  private static final long serialVersionUID = 1L;
  private static final int SCHEDULE_TIME_PRECISION = 6;

  private final TableTarget target;
  private final SerializationSchema<RowData> body;
  private final String contentType; // null: the user's
  private final int columns;
  private final EnumMap<WritableMetadata, Integer> positions;
  private transient ProjectedRowData physical;

  /** Metadata follow the physical columns, at these positions. */
  RowDataSerializationSchema(TableTarget target, SerializationSchema<RowData> body,
      String contentType, int columns, EnumMap<WritableMetadata, Integer> positions) {
    this.target = target;
    this.body = body;
    this.contentType = contentType;
    this.columns = columns;
    this.positions = positions;
  }

  @Override
  public void checkFixedParts(boolean isGoogle) {
    if (!target.isAppEngine && !positions.containsKey(WritableMetadata.URL)) {
      HttpTargetChecks.url(
          target.address, target.oidcToken != null || target.oauthToken != null, isGoogle);
    }
  }

  @Override
  public void open(SerializationSchema.InitializationContext context) throws Exception {
    body.open(context);
  }

  @Override
  public Task serialize(RowData row) throws IOException {
    String address = addressOf(row);
    RequestMethod method = methodOf(row);
    TreeMap<String, String> headers = Headers.merged(target.headers, headersOf(row));
    boolean hasBody = method == RequestMethod.POST || method == RequestMethod.PUT
        || (method == RequestMethod.PATCH && !target.isAppEngine);
    if (contentType != null) {
      Headers.setContentType(headers, contentType, hasBody);
    }
    Task.Builder task = Task.newBuilder();
    if (has(row, WritableMetadata.SCHEDULE_TIME)) {
      Instant time =
          row.getTimestamp(positions.get(WritableMetadata.SCHEDULE_TIME), SCHEDULE_TIME_PRECISION)
              .toInstant();
      task.setScheduleTime(
          Timestamp.newBuilder().setSeconds(time.getEpochSecond()).setNanos(time.getNano()));
    }
    ByteString bytes = hasBody ? bodyOf(row) : ByteString.EMPTY;
    return target.isAppEngine
        ? task.setAppEngineHttpRequest(toAppEngine(row, address, method, headers).setBody(bytes))
              .build()
        : task.setHttpRequest(toHttp(address, method, headers).setBody(bytes)).build();
  }

  private HttpRequest.Builder toHttp(
      String address, RequestMethod method, Map<String, String> headers) {
    HttpRequest.Builder request = HttpRequest.newBuilder()
                                      .setUrl(address)
                                      .setHttpMethod(method.toApi())
                                      .putAllHeaders(headers);
    if (target.oidcToken != null) {
      request.setOidcToken(target.oidcToken);
    }
    if (target.oauthToken != null) {
      request.setOauthToken(target.oauthToken);
    }
    return request;
  }

  private AppEngineHttpRequest.Builder toAppEngine(
      RowData row, String address, RequestMethod method, Map<String, String> headers) {
    headers.keySet().forEach(AppEngineTargetChecks::header);
    AppEngineHttpRequest.Builder request = AppEngineHttpRequest.newBuilder()
                                               .setRelativeUri(address)
                                               .setHttpMethod(method.toApi())
                                               .putAllHeaders(headers);
    AppEngineRouting routing =
        AppEngineRouting.newBuilder()
            .setService(textOf(row, WritableMetadata.SERVICE, target.service))
            .setVersion(textOf(row, WritableMetadata.VERSION, target.version))
            .setInstance(textOf(row, WritableMetadata.INSTANCE, target.instance))
            .build();
    if (!routing.equals(AppEngineRouting.getDefaultInstance())) {
      request.setAppEngineRouting(routing);
    }
    return request;
  }

  private boolean has(RowData row, WritableMetadata metadata) {
    Integer position = positions.get(metadata);
    return position != null && !row.isNullAt(position);
  }

  private String textOf(RowData row, WritableMetadata metadata, String otherwise) {
    return has(row, metadata) ? row.getString(positions.get(metadata)).toString() : otherwise;
  }

  private String addressOf(RowData row) {
    WritableMetadata column = target.addressColumn();
    String address = textOf(row, column, target.address);
    Preconditions.checkArgument(address != null, "a row has no '%s', and the table no '%s'",
        column.key(), target.addressOption());
    return has(row, column) ? target.checkedAddress(column.key(), address) : address;
  }

  private RequestMethod methodOf(RowData row) {
    String name = textOf(row, WritableMetadata.HTTP_METHOD, target.method.name());
    try {
      return RequestMethod.valueOf(name.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "the http-method '" + name + "' is none of " + Arrays.toString(RequestMethod.values()),
          e);
    }
  }

  private Map<String, String> headersOf(RowData row) {
    if (!has(row, WritableMetadata.HEADERS)) {
      return Map.of();
    }
    MapData map = row.getMap(positions.get(WritableMetadata.HEADERS));
    ArrayData names = map.keyArray();
    ArrayData values = map.valueArray();
    Map<String, String> headers = new HashMap<>();
    for (int i = 0; i < map.size(); i++) {
      headers.put(names.isNullAt(i) ? null : names.getString(i).toString(),
          values.isNullAt(i) ? null : values.getString(i).toString());
    }
    return Collections.unmodifiableMap(headers);
  }

  private ByteString bodyOf(RowData row) throws IOException {
    if (physical == null) {
      physical = ProjectedRowData.from(IntStream.range(0, columns).toArray());
    }
    byte[] bytes = body.serialize(positions.isEmpty() ? row : physical.replaceRow(row));
    if (bytes == null) {
      throw new IOException(body.getClass().getName() + " returned null");
    }
    return ByteString.copyFrom(bytes);
  }
}
