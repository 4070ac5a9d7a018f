// SPDX-License-Identifier: Apache-2.0
package sluice.flink.lineage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.util.List;
import java.util.Map;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.lineage.LineageDataset;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.CloudTasksSink;
import sluice.flink.sink.CloudTasksSinkBuilder;
import sluice.flink.sink.QueueDestination;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;

/** The data sets that Flink 2 finds in a job. Flink 1.20 does not collect them. */
class LineageGraphTest {
  private static final QueueDestination QUEUE = QueueDestination.of("p", "l", "q");

  private StreamExecutionEnvironment env;

  @BeforeEach
  void checkpoint() {
    env = StreamExecutionEnvironment.getExecutionEnvironment();
    env.enableCheckpointing(1000);
  }

  private List<LineageDataset> datasets() {
    return env.getStreamGraph().getLineageGraph().sinks().get(0).datasets();
  }

  private List<LineageDataset> datasetsOf(CloudTasksSinkBuilder<String> builder) {
    env.fromData("a").sinkTo(builder
            .serializer(CloudTasksSerializationSchema.httpTarget("http://h/")
                    .withBody(new SimpleStringSchema()))
            .build());
    return datasets();
  }

  private static void assertQueue(String name, List<LineageDataset> datasets) {
    assertEquals(1, datasets.size());
    assertEquals("cloudtasks://p/l", datasets.get(0).namespace());
    assertEquals(name, datasets.get(0).name());
    PhysicalResourceFacet facet =
        assertInstanceOf(PhysicalResourceFacet.class, datasets.get(0).facets().get("gcp"));
    assertEquals(List.of(ResourceIdentifier.cloudTasksQueue("p", "l", "q")), facet.resources());
  }

  @Test
  void aFixedQueueIsADataSet() {
    assertQueue("q", datasetsOf(CloudTasksSink.<String>builder().queue(QUEUE)));
  }

  @Test
  void stagingChangesNothing() {
    assertQueue("q",
        datasetsOf(CloudTasksSink.<String>builder().queue(QUEUE).deliveryGuarantee(
            CloudTasksDeliveryGuarantee.EXACTLY_ONCE)));
  }

  @Test
  void aResolverHasNoDataSet() {
    assertEquals(List.of(),
        datasetsOf(CloudTasksSink.<String>builder().destinationResolver((e, c) -> QUEUE)));
  }

  @Test
  void aTableKeepsItsNameAndTheQueue() {
    Map<String, String> targets = Map.of("outgoing", "'http.url' = 'http://h/'", "app",
        "'target.type' = 'app-engine', 'app-engine.relative-uri' = '/o'");
    targets.forEach((name, target) -> {
      checkpoint();
      StreamTableEnvironment tables = StreamTableEnvironment.create(env);
      tables.executeSql("CREATE DATABASE IF NOT EXISTS lineage_db");
      tables.executeSql("CREATE TABLE lineage_db." + name + " (a STRING, k STRING METADATA FROM"
          + " 'task-id') WITH ('connector' = 'cloud-tasks', 'project' = 'p', 'location' = 'l',"
          + " 'queue' = 'q', 'format' = 'json', " + target + ")");
      tables.createStatementSet()
          .addInsertSql("INSERT INTO lineage_db." + name + " VALUES ('a', 'k')")
          .attachAsDataStream();
      assertQueue("default_catalog.lineage_db." + name, datasets());
    });
  }
}
