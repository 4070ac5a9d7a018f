// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import sluice.flink.options.DeliveryMode;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.CloudTasksSink;
import sluice.flink.sink.CloudTasksSinkBuilder;
import sluice.flink.sink.CloudTasksStagedOptions;
import sluice.flink.sink.QueueDestination;
import sluice.flink.sink.SinkDelivery;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;

/**
 * A job that creates a task for each order. Its source waits for a checkpoint after every {@value
 * #RECORDS_PER_CHECKPOINT} records, so that its length is a number of checkpoints and no time.
 */
final class OrdersJob {
  static final int RECORDS = 1000;
  static final int RECORDS_PER_CHECKPOINT = 100;

  /**
   * How many records a restart can repeat: those that the source may send until a checkpoint, and
   * again until the next one, since the first barrier may come before all of them.
   */
  static final int REPEATED_MAX = 2 * RECORDS_PER_CHECKPOINT;

  private final Configuration settings = new Configuration();
  private final CloudTasksSinkBuilder<String> sink;
  private String uid = "tasks";

  OrdersJob(SluiceServer server, QueueDestination queue, Path folder,
      CloudTasksDeliveryGuarantee guarantee) {
    set("execution.checkpointing.interval", "20 ms");
    set("execution.checkpointing.storage", "filesystem");
    set("execution.checkpointing.dir", folder.toUri().toString());
    set("execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION");
    restarts().parallelism(2);
    sink = CloudTasksSink.<String>builder()
               .queue(queue)
               .endpoint(server.address())
               .deliveryGuarantee(guarantee)
               .serializer(CloudTasksSerializationSchema.httpTarget("http://127.0.0.1:9/")
                       .withBody(new SimpleStringSchema()));
    delivery(DeliveryMode.AUTO);
  }

  OrdersJob delivery(DeliveryMode mode) {
    SinkDelivery.replace(sink, new FailingDelivery(mode));
    return this;
  }

  CloudTasksSinkBuilder<String> sink() {
    return sink;
  }

  OrdersJob set(String key, String value) {
    settings.setString(key, value);
    return this;
  }

  OrdersJob parallelism(int subtasks) {
    return set("parallelism.default", Integer.toString(subtasks));
  }

  OrdersJob restarts() {
    // Flink ends the JVM if one region restarts while the coordinator of the source still works on
    // a checkpoint ("Some subtask gateway can be closed while others cannot").
    return set("restart-strategy.type", "fixed-delay")
        .set("restart-strategy.fixed-delay.attempts", "3")
        .set("restart-strategy.fixed-delay.delay", "500 ms");
  }

  OrdersJob restartsNever() {
    return set("restart-strategy.type", "disable");
  }

  OrdersJob checkpointsOnlyOnDemand() {
    return set("execution.checkpointing.interval", "1 h")
        .set("execution.checkpointing.min-pause", "1 h"); // the first one would else come at once
  }

  /** Begins with the state of a savepoint or a checkpoint. */
  OrdersJob from(String state) {
    return set("execution.state-recovery.path", state);
  }

  /** Drops state of operators that the job does not have. */
  OrdersJob ignoresUnclaimedState() {
    return set("execution.state-recovery.ignore-unclaimed-state", "true");
  }

  /** The name by which Flink finds the state of the sink; another one begins without it. */
  OrdersJob sinkUid(String value) {
    uid = value;
    return this;
  }

  OrdersJob staged(CloudTasksStagedOptions options) {
    sink.stagedOptions(options);
    return this;
  }

  JobGraph build() {
    StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
    DataGeneratorSource<Long> numbers = new DataGeneratorSource<>(number
        -> number,
        RECORDS, RateLimiterStrategy.perCheckpoint(RECORDS_PER_CHECKPOINT), Types.LONG);
    env.fromSource(numbers, WatermarkStrategy.noWatermarks(), "numbers")
        .uid("numbers")
        .map(new ToOrder())
        .uid("orders")
        .sinkTo(sink.build())
        .uid(uid);
    return env.getStreamGraph().getJobGraph();
  }

  static String orderOf(long number) {
    return "order-" + number;
  }

  static List<String> sorted(List<String> bodies) {
    return bodies.stream().sorted().collect(Collectors.toList());
  }

  static List<String> sortedOrders() {
    return LongStream.range(0, RECORDS)
        .mapToObj(OrdersJob::orderOf)
        .sorted()
        .collect(Collectors.toList());
  }

  /** Those that have more than one task. Fails if an order has none. */
  static List<String> repeated(List<String> bodies) {
    List<String> repeated = new ArrayList<>(bodies);
    for (String order : sortedOrders()) {
      if (!repeated.remove(order)) {
        throw new AssertionError(order + " has no task");
      }
    }
    return new ArrayList<>(new HashSet<>(repeated));
  }
}
