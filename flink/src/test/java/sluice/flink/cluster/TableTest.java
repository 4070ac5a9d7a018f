// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.bridge.java.StreamStatementSet;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sluice.flink.sink.QueueDestination;

@Tag("cluster")
@Timeout(300)
@ExtendWith(SharedServices.class)
class TableTest {
  private static final String KEYS = "k STRING METADATA FROM 'task-id'";
  private static final String ROWS =
      "('a', 1, 'order-1'), ('b', 2, 'order-2'), ('a', 1, 'order-1')";
  private static final String APP_ENGINE =
      "'target.type' = 'app-engine', 'app-engine.relative-uri' = '/fixed'";
  private static final String A = "{\"id\":\"a\",\"n\":1}";
  private static final String B = "{\"id\":\"b\",\"n\":2}";

  private final JobCluster cluster;
  private final SluiceServer server;
  private final QueueDestination queue;
  private String target = "'http.url' = 'http://127.0.0.1:9/'";

  TableTest(JobCluster cluster, SluiceServer server) throws Exception {
    this.cluster = cluster;
    this.server = server;
    queue = server.pausedQueue();
  }

  private void insert(String lastColumn, String rows, String... options) throws Exception {
    insertFrom(lastColumn, "VALUES " + rows, options);
  }

  /** The query may read {@code numbers}: 1 and 2, from a source whose position is checkpointed. */
  private void insertFrom(String lastColumn, String query, String... options) throws Exception {
    StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(
        Configuration.fromMap(Map.of("execution.checkpointing.interval", "20 ms",
            "restart-strategy.type", "fixed-delay", "restart-strategy.fixed-delay.delay", "1 ms")));
    StreamTableEnvironment tables = StreamTableEnvironment.create(env);
    tables.executeSql("CREATE TABLE tasks (id STRING, n INT, " + lastColumn
        + ") WITH ('connector' = 'cloud-tasks', 'format' = 'json', 'project' = 'test',"
        + " 'location' = 'local', 'queue' = '" + queue.getQueue() + "', 'endpoint' = '"
        + server.address() + "', " + target + ", " + String.join(", ", options) + ")");
    tables.createTemporaryView("numbers", env.fromSequence(1, 2));
    StreamStatementSet statements = tables.createStatementSet();
    statements.addInsertSql("INSERT INTO tasks " + query);
    statements.attachAsDataStream();
    cluster.run(env.getStreamGraph().getJobGraph());
  }

  private List<String> bodies() throws Exception {
    return OrdersJob.sorted(server.bodies(queue));
  }

  @ParameterizedTest
  @ValueSource(strings = {"exactly-once", "at-least-once"})
  @Tag("smoke")
  void anInsertCreatesOneTaskForEachKey(String guarantee) throws Exception {
    insert(KEYS, ROWS, "'sink.delivery-guarantee' = '" + guarantee + "'");
    assertEquals(List.of(A, B), bodies());
  }

  @Test
  void equalRowsWithoutKeysAreTasksOfTheirOwn() throws Exception {
    insert("u STRING METADATA FROM 'http-method'", "('a', 1, 'PUT'), ('a', 1, 'PUT')",
        "'sink.delivery-guarantee' = 'exactly-once'");
    assertEquals(List.of(A, A), bodies());
  }

  /** The job has no second attempt, so it fails, and restarts with the same names. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLostResponseCreatesNoSecondTask(boolean isAppEngine) throws Exception {
    target = isAppEngine ? APP_ENGINE : target;
    server.addFault(queue, "\"when\":\"after_commit\",\"action\":\"fail\",\"count\":1");
    // Without keys, which would prevent a second task by themselves. Not from VALUES, which emits
    // its rows again after a restart.
    insertFrom("u STRING METADATA FROM 'http-method'",
        "SELECT CHR(96 + f0), CAST(f0 AS INT), 'PUT' FROM numbers",
        "'sink.delivery-guarantee' = 'exactly-once'", "'sink.in-flight.max-tasks' = '1'",
        "'sink.recovery.max-attempts' = '1'");
    assertEquals(1, server.faultHits());
    server.removeFaults();
    assertEquals(List.of(A, B), bodies());
  }

  private JsonNode onlyTask() throws Exception {
    String page =
        server.call("GET", "v2/" + queue.toQueuePath() + "/tasks?responseView=FULL", null);
    JsonNode tasks = new ObjectMapper().readTree(page).path("tasks");
    assertEquals(1, tasks.size(), page);
    assertTrue(tasks.at("/0/name").asText().matches(".*/[0-9a-f]{64}"), page);
    return tasks.get(0);
  }

  @Test
  void metadataOfARowAreStoredOnceForTwoJobs() throws Exception {
    long due = Instant.now().getEpochSecond() + 3600;
    for (int job = 0; job < 2; job++) {
      insert(KEYS + ", `schedule-time` TIMESTAMP_LTZ(6) METADATA,"
              + " headers MAP<STRING, STRING> METADATA, `http-method` STRING METADATA",
          "('a', 1, 'key', TO_TIMESTAMP_LTZ(" + due + ", 0), MAP['X-B', 'row'], 'GET')",
          "'http.headers' = 'X-A:fixed,X-B:fixed'", "'http.oidc.service-account-email' = 'a@b'");
    }
    JsonNode task = onlyTask();
    assertEquals(Instant.ofEpochSecond(due), Instant.parse(task.path("scheduleTime").asText()));
    JsonNode request = task.path("httpRequest");
    assertEquals("GET", request.path("httpMethod").asText());
    assertEquals("", request.path("body").asText());
    assertEquals("fixed", request.at("/headers/X-A").asText());
    assertEquals("row", request.at("/headers/X-B").asText());
    assertEquals("a@b", request.at("/oidcToken/serviceAccountEmail").asText());
  }

  @Test
  void aHeaderOfARowChoosesItsKeyForFlowControl() throws Exception {
    insert(KEYS + ", headers MAP<STRING, STRING> METADATA",
        "('a', 1, 'key', MAP['Sluice-Key', 'customer-42'])",
        "'http.headers.Sluice-Key-Limits' = 'rate=5/s'");
    String page =
        server.call("POST", "admin/v1/keys:list", "{\"queue\": \"" + queue.toQueuePath() + "\"}");
    JsonNode key = new ObjectMapper().readTree(page).at("/keys/0");
    assertEquals("customer-42", key.path("key").asText(), page);
    assertEquals(5, key.path("configured_rate").asInt(), page);
  }

  @Test
  void aRowForAppEngineIsStoredWithItsRouting() throws Exception {
    target = APP_ENGINE;
    insert(KEYS + ", `relative-uri` STRING METADATA, headers MAP<STRING, STRING> METADATA,"
            + " `app-engine-service` STRING METADATA, `app-engine-version` STRING METADATA,"
            + " `app-engine-instance` STRING METADATA",
        "('a', 1, 'key', '/row', MAP['Content-Type', 'a/b'], 'row', CAST(NULL AS STRING), '')",
        "'app-engine.method' = 'PUT'", "'app-engine.headers.X-A' = 'fixed'",
        "'app-engine.service' = 's'", "'app-engine.version' = 'v'", "'app-engine.instance' = '1'");
    JsonNode request = onlyTask().path("appEngineHttpRequest");
    assertEquals(List.of(A), bodies());
    assertEquals("/row", request.path("relativeUri").asText());
    assertEquals("PUT", request.path("httpMethod").asText());
    assertEquals("fixed", request.at("/headers/X-A").asText());
    assertEquals("a/b", request.at("/headers/Content-Type").asText());
    assertEquals("row", request.at("/appEngineRouting/service").asText());
    assertEquals("v", request.at("/appEngineRouting/version").asText());
    assertEquals("", request.at("/appEngineRouting/instance").asText());
  }
}
