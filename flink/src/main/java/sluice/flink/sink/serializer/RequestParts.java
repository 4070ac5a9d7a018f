// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink.serializer;

import com.google.cloud.tasks.v2.HttpMethod;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.util.Preconditions;

/** What requests to both kinds of target have in common. */
final class RequestParts {
  private RequestParts() {}

  static HttpMethod checkedMethod(HttpMethod method) {
    Preconditions.checkArgument(method != null && method != HttpMethod.HTTP_METHOD_UNSPECIFIED
            && method != HttpMethod.UNRECOGNIZED,
        "%s is not a valid request method", method);
    return method;
  }

  static <T> ByteString body(SerializationSchema<T> schema, T element) throws IOException {
    byte[] bytes = schema.serialize(element);
    if (bytes == null) {
      throw new IOException(schema.getClass().getName() + " returned null");
    }
    return ByteString.copyFrom(bytes);
  }

  /** The function and its result may be null. */
  static <T> void addHeaders(RecordFunction<? super T, Map<String, String>> headers, T element,
      BiConsumer<String, String> add) {
    Map<String, String> values = headers == null ? null : headers.apply(element);
    if (values == null) {
      return;
    }
    values.forEach((name, value) -> {
      Preconditions.checkNotNull(name, "a header has a null key");
      Preconditions.checkNotNull(value, "the header %s has a null value", name);
      add.accept(name, value);
    });
  }
}
