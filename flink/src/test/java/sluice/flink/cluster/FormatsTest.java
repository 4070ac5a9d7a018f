// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.bridge.java.StreamStatementSet;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import sluice.flink.sink.QueueDestination;

/** Rows in Flink's formats, compared with the bodies that the server stores. */
@Tag("cluster")
@Timeout(300)
@ExtendWith(SharedServices.class)
class FormatsTest {
  static Stream<Arguments> rows() {
    return Stream.of(
        Arguments.of("'json'",
            "order_id STRING, customer ROW<name STRING, city STRING>,"
                + " items ARRAY<ROW<sku STRING, quantity INT>>, attributes MAP<STRING, STRING>,"
                + " note STRING",
            "SELECT 'o-42', ROW('Alice \"A\"', '\u6771\u4eac'), ARRAY[ROW('book', 2), ROW('pen', "
                + "1)],"
                + " MAP['priority', 'high'], CAST(NULL AS STRING)",
            ("{\"order_id\":\"o-42\",\"customer\":{\"name\":\"Alice \\\"A\\\"\",\"city\":"
                + "\"\u6771\u4eac\"},\"items\":[{\"sku\":\"book\",\"quantity\":2},{\"sku\":\"pen\","
                + "\"quantity\":1}],\"attributes\":{\"priority\":\"high\"},\"note\":null}")
                .getBytes(UTF_8)),
        Arguments.of("'csv', 'csv.field-delimiter' = '|', 'csv.null-literal' = 'NULL'",
            "a STRING, b STRING, c STRING",
            "SELECT '42', 'line 1 | \"quoted\"\nline 2', CAST(NULL AS STRING)",
            "\"42\"|\"line 1 | \"\"quoted\"\"\nline 2\"|NULL".getBytes(UTF_8)),
        Arguments.of("'raw', 'raw.charset' = 'UTF-16BE'", "a STRING", "SELECT '\u6771\u4eac'",
            "\u6771\u4eac".getBytes(UTF_16BE)),
        Arguments.of("'avro'", "a STRING NOT NULL, b INT NOT NULL, c BOOLEAN NOT NULL",
            "SELECT 'o-7', 3, TRUE", new byte[] {6, 'o', '-', '7', 6, 1}),
        Arguments.of("'form-urlencoded'", "order_id STRING, note STRING, tags ARRAY<STRING>",
            "SELECT '42', '\u6771\u4eac + pickup', ARRAY['urgent', 'gift']",
            "order_id=42&note=%E6%9D%B1%E4%BA%AC+%2B+pickup&tags=urgent&tags=gift".getBytes(
                UTF_8)));
  }

  @ParameterizedTest
  @MethodSource("rows")
  void aRowIsTheBodyOfItsTask(String format, String columns, String select, byte[] body,
      JobCluster cluster, SluiceServer server) throws Exception {
    QueueDestination queue = server.pausedQueue();
    StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
    StreamTableEnvironment tables = StreamTableEnvironment.create(env);
    tables.executeSql("CREATE TABLE tasks (" + columns + ") WITH ('connector' = 'cloud-tasks',"
        + " 'project' = 'test', 'location' = 'local', 'queue' = '" + queue.getQueue()
        + "', 'endpoint' = '" + server.address() + "', 'http.url' = 'http://127.0.0.1:9/',"
        + " 'format' = " + format + ")");
    StreamStatementSet statements = tables.createStatementSet();
    statements.addInsertSql("INSERT INTO tasks " + select);
    statements.attachAsDataStream();
    cluster.run(env.getStreamGraph().getJobGraph());
    assertEquals(List.of(Base64.getEncoder().encodeToString(body)), server.encodedBodies(queue));
  }
}
