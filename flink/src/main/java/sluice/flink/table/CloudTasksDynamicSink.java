// SPDX-License-Identifier: Apache-2.0
package sluice.flink.table;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.format.EncodingFormat;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.connector.sink.SinkV2Provider;
import org.apache.flink.table.connector.sink.abilities.SupportsWritingMetadata;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.factories.FactoryUtil;
import org.apache.flink.table.types.DataType;
import sluice.flink.sink.CloudTasksSinkBuilder;

/** A table whose rows become tasks. It takes inserts only. */
final class CloudTasksDynamicSink implements DynamicTableSink, SupportsWritingMetadata {
  private final ReadableConfig options;
  private final EncodingFormat<SerializationSchema<RowData>> format;
  private final DataType physicalType;
  private final Set<String> requiredMetadata;
  private List<String> metadataKeys = List.of();

  /** {@code requiredMetadata} are the keys of metadata columns that are never null. */
  CloudTasksDynamicSink(ReadableConfig options, EncodingFormat<SerializationSchema<RowData>> format,
      DataType physicalType, Set<String> requiredMetadata) {
    this.options = options;
    this.format = format;
    this.physicalType = physicalType;
    this.requiredMetadata = requiredMetadata;
  }

  void checkColumns() {
    if (format instanceof FormUrlEncodedFormat) {
      ((FormUrlEncodedFormat) format).checkColumns(physicalType);
    }
  }

  /** Refuses invalid values and settings that exclude each other, by building the sink once. */
  void checkOptions() {
    String contentType = contentType();
    TableTarget target = TableTarget.of(options);
    if (contentType != null) {
      try {
        Headers.setContentType(Headers.merged(target.headers, Map.of()), contentType, true);
      } catch (IllegalArgumentException e) {
        throw new ValidationException(e.getMessage(), e);
      }
    }
    build(SinkOptions.toBuilder(options).serializer(row -> null));
  }

  private static org.apache.flink.api.connector.sink2.Sink<RowData> build(
      CloudTasksSinkBuilder<RowData> builder) {
    try {
      return builder.build();
    } catch (IllegalStateException e) {
      throw new ValidationException(e.getMessage(), e);
    }
  }

  /** Null if the user sets it. */
  private String contentType() {
    return format instanceof FormUrlEncodedFormat ? FormUrlEncodedFormat.CONTENT_TYPE : null;
  }

  @Override
  public ChangelogMode getChangelogMode(ChangelogMode requested) {
    return ChangelogMode.insertOnly();
  }

  @Override
  public Map<String, DataType> listWritableMetadata() {
    return WritableMetadata.of(TableTarget.of(options).isAppEngine);
  }

  @Override
  public void applyWritableMetadata(List<String> keys, DataType consumedType) {
    metadataKeys = List.copyOf(keys);
  }

  @Override
  public SinkRuntimeProvider getSinkRuntimeProvider(Context context) {
    if (SinkOptions.isExactlyOnce(options) && context.isBounded()) {
      throw new ValidationException("'" + CloudTasksConnectorOptions.DELIVERY_GUARANTEE.key()
          + "' = 'exactly-once' needs the runtime mode STREAMING");
    }
    TableTarget target = TableTarget.of(options);
    String addressColumn = target.addressColumn().key();
    if (target.address == null
        && !(metadataKeys.contains(addressColumn) && requiredMetadata.contains(addressColumn))) {
      throw new ValidationException("the table needs the option '" + target.addressOption()
          + "', or a column STRING NOT NULL METADATA FROM '" + addressColumn + "'");
    }
    int columns = DataType.getFieldCount(physicalType);
    EnumMap<WritableMetadata, Integer> positions = new EnumMap<>(WritableMetadata.class);
    for (WritableMetadata metadata : WritableMetadata.values()) {
      int index = metadataKeys.indexOf(metadata.key());
      if (index >= 0) {
        positions.put(metadata, columns + index);
      }
    }
    CloudTasksSinkBuilder<RowData> builder =
        SinkOptions.toBuilder(options).serializer(new RowDataSerializationSchema(target,
            format.createRuntimeEncoder(context, physicalType), contentType(), columns, positions));
    Integer taskId = positions.get(WritableMetadata.TASK_ID);
    if (taskId != null) {
      builder.taskIdExtractor(new TaskIdColumn(taskId));
    }
    return SinkV2Provider.of(
        build(builder), options.getOptional(FactoryUtil.SINK_PARALLELISM).orElse(null));
  }

  @Override
  public DynamicTableSink copy() {
    CloudTasksDynamicSink copy =
        new CloudTasksDynamicSink(options, format, physicalType, requiredMetadata);
    copy.metadataKeys = metadataKeys;
    return copy;
  }

  @Override
  public String asSummaryString() {
    return "Cloud Tasks table sink";
  }

  private List<Object> values() {
    return List.of(options, format, physicalType, requiredMetadata, metadataKeys);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CloudTasksDynamicSink
        && values().equals(((CloudTasksDynamicSink) other).values());
  }

  @Override
  public int hashCode() {
    return values().hashCode();
  }
}
