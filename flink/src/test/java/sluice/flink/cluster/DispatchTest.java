// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.cloud.tasks.v2.HttpMethod;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sluice.flink.sink.CloudTasksSink;
import sluice.flink.sink.CloudTasksSinkBuilder;
import sluice.flink.sink.QueueDestination;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;
import sluice.flink.sink.serializer.HttpTargetSerializationSchema;

/** The requests that a target receives for the records of a job. */
@Tag("cluster")
@Timeout(300)
@ExtendWith(SharedServices.class)
class DispatchTest {
  private final BlockingQueue<List<String>> requests = new LinkedBlockingQueue<>();
  private final HttpServer target;

  DispatchTest() throws IOException {
    target = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    target.createContext("/", this::receive);
    target.start();
  }

  @AfterEach
  void stopTarget() {
    target.stop(0);
  }

  private void receive(HttpExchange exchange) throws IOException {
    Headers headers = exchange.getRequestHeaders();
    String token = headers.getFirst("Authorization");
    JsonNode claims =
        new ObjectMapper().readTree(Base64.getUrlDecoder().decode(token.split("\\.", -1)[1]));
    List<String> request = List.of(exchange.getRequestMethod(), exchange.getRequestURI().getPath(),
        new String(exchange.getRequestBody().readAllBytes(), UTF_8), headers.getFirst("X-Record"),
        headers.getFirst("X-CloudTasks-QueueName"), claims.path("email").asText(),
        claims.path("aud").asText());
    exchange.sendResponseHeaders(204, -1);
    exchange.close();
    requests.add(request);
  }

  @ParameterizedTest
  @CsvSource({"STREAMING, POST, shop", "BATCH, PUT,", "STREAMING, GET,"})
  void eachRecordArrivesThroughItsQueue(RuntimeExecutionMode mode, HttpMethod method,
      String audience, JobCluster cluster, SluiceServer server) throws Exception {
    QueueDestination first = server.pausedQueue();
    QueueDestination second = server.pausedQueue();
    String url = "http://127.0.0.1:" + target.getAddress().getPort() + "/";
    HttpTargetSerializationSchema<String> schema =
        CloudTasksSerializationSchema.httpTarget(url)
            .withBody(new SimpleStringSchema())
            .withMethod(method)
            .withUrl(record -> url + record)
            .withHeaders(record -> Map.of("X-Record", record));
    schema = audience == null ? schema.withOidcToken("a@b") : schema.withOidcToken("a@b", audience);
    StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
    env.setRuntimeMode(mode).setParallelism(2);
    CloudTasksSinkBuilder<String> sink =
        CloudTasksSink.<String>builder()
            .destinationResolver((record, context) -> record.equals("a") ? first : second)
            .endpoint(server.address())
            .serializer(schema);
    env.fromData("a", "b").sinkTo(sink.build());
    cluster.run(env.getStreamGraph().getJobGraph());

    for (String record : List.of("a", "b")) {
      QueueDestination queue = record.equals("a") ? first : second;
      server.call("POST", "v2/" + queue.toQueuePath() + ":resume", "{}");
      assertEquals(List.of(method.name(), "/" + record, method == HttpMethod.GET ? "" : record,
                       record, queue.getQueue(), "a@b", audience == null ? url + record : audience),
          requests.poll(30, TimeUnit.SECONDS));
    }
  }
}
