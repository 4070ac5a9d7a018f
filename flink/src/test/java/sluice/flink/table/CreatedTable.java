// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.catalog.CatalogTable;
import org.apache.flink.table.catalog.Column;
import org.apache.flink.table.catalog.ObjectIdentifier;
import org.apache.flink.table.catalog.ResolvedCatalogTable;
import org.apache.flink.table.catalog.ResolvedSchema;
import org.apache.flink.table.connector.sink.SinkV2Provider;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.factories.FactoryUtil;
import org.apache.flink.table.runtime.connector.sink.SinkRuntimeProviderContext;
import org.apache.flink.table.types.DataType;
import org.apache.flink.util.ExceptionUtils;

/** A table as Flink creates it from its options, with one column of text by default. */
final class CreatedTable {
  private static final Column TEXT = Column.physical("a", DataTypes.STRING());

  final CloudTasksDynamicSink sink;

  /** Pairs of keys and values; a null removes an option that each table has. */
  CreatedTable(String... options) {
    this(List.of(TEXT), options);
  }

  CreatedTable(List<Column> columns, String... options) {
    Map<String, String> all = new HashMap<>(Map.of("connector", "cloud-tasks", "project", "p",
        "location", "l", "queue", "q", "format", "json", "http.url", "http://h/"));
    for (int i = 0; i < options.length; i += 2) {
      all.put(options[i], options[i + 1]);
    }
    all.values().removeIf(value -> value == null);
    ResolvedSchema schema = ResolvedSchema.of(columns);
    CatalogTable table = CatalogTable.newBuilder()
                             .schema(Schema.newBuilder().fromResolvedSchema(schema).build())
                             .options(all)
                             .build();
    sink = (CloudTasksDynamicSink) FactoryUtil.createDynamicTableSink(null,
        ObjectIdentifier.of("c", "d", "t"), new ResolvedCatalogTable(table, schema), Map.of(),
        new Configuration(), CreatedTable.class.getClassLoader(), false);
  }

  static Column metadata(String key, DataType type) {
    return Column.metadata(key, type, null, false);
  }

  CreatedTable withMetadata(String... keys) {
    sink.applyWritableMetadata(List.of(keys), DataTypes.STRING());
    return this;
  }

  SinkV2Provider provider(boolean isBounded) {
    return (SinkV2Provider) sink.getSinkRuntimeProvider(new SinkRuntimeProviderContext(isBounded));
  }

  Sink<RowData> build() {
    return provider(false).createSink();
  }

  Optional<Integer> parallelism() {
    return provider(false).getParallelism();
  }

  static void assertRefused(String words, String... options) {
    assertRefused(words, List.of(TEXT), options);
  }

  /** Some message of the exception must contain the words, which are separated by "...". */
  static void assertRefused(String words, List<Column> columns, String... options) {
    Exception refused =
        assertThrows(Exception.class, () -> new CreatedTable(columns, options).build());
    boolean isFound =
        ExceptionUtils
            .findThrowable(refused,
                cause
                -> List.of(words.split("\\.\\.\\."))
                    .stream()
                    .allMatch(word -> String.valueOf(cause.getMessage()).contains(word)))
            .isPresent();
    assertTrue(isFound, () -> words + " is not in " + messages(refused));
  }

  private static String messages(Throwable refused) {
    return java.util.stream.Stream.iterate(refused, cause -> cause != null, Throwable::getCause)
        .map(String::valueOf)
        .collect(Collectors.joining("\n"));
  }
}
