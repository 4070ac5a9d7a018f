// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.CheckpointingMode;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.lineage.LineageDataset;
import org.apache.flink.streaming.api.lineage.LineageVertex;
import org.apache.flink.streaming.api.lineage.LineageVertexProvider;
import org.apache.flink.streaming.api.lineage.SourceLineageVertex;
import org.apache.flink.util.InstantiationUtil;
import org.junit.jupiter.api.Test;
import sluice.flink.failure.FailedElement;
import sluice.flink.failure.FailureHandler;
import sluice.flink.lineage.PhysicalResourceFacet;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;

class CloudTasksSinkBuilderTest {
  private static final QueueDestination QUEUE = QueueDestination.of("p", "l", "q");

  private static CloudTasksSinkBuilder<Long> builder() {
    return CloudTasksSink.<Long>builder().queue(QUEUE).serializer(
        element -> Task.getDefaultInstance());
  }

  private static CloudTasksSinkBuilder<Long> exactlyOnce() {
    return builder().deliveryGuarantee(CloudTasksDeliveryGuarantee.EXACTLY_ONCE);
  }

  private static void assertRefused(CloudTasksSinkBuilder<Long> builder, String... words) {
    String message = assertThrows(IllegalStateException.class, builder::build).getMessage();
    for (String word : words) {
      assertTrue(message.contains(word), message);
    }
  }

  @Test
  void aQueueAndASerializerAreEnough() {
    CloudTasksCreateTaskSink<?> sink =
        assertInstanceOf(CloudTasksCreateTaskSink.class, builder().build());
    CloudTasksSinkConfig<?> config = sink.config();
    assertEquals(QUEUE, config.fixedQueue());
    assertEquals(CloudTasksWriterOptions.defaults(), config.writerOptions);
    assertSame(FailureHandler.failJob(), config.failedTaskHandler);
    assertEquals("at-least-once", config.toDeliveryOptions().get("sink.delivery-guarantee"));
  }

  private static Map<String, String> optionsOf(CloudTasksSinkBuilder<Long> builder) {
    return SinkSettings.deliveryOptions(builder.build());
  }

  @Test
  void theSchemeOfAnEndpointSelectsTls() {
    Map<String, String> plain = optionsOf(builder().endpoint("http://h:1/"));
    assertEquals("h:1", plain.get("endpoint"));
    assertEquals("false", plain.get("tls"));
    assertEquals(
        optionsOf(builder().tlsEndpoint("h:443")), optionsOf(builder().endpoint("https://h")));
    assertEquals(
        "h:1", optionsOf(builder().emulatorEndpoint("http://h:1")).get("emulator-endpoint"));
    assertThrows(IllegalArgumentException.class, () -> builder().tlsEndpoint("http://h:1"));
    assertThrows(IllegalArgumentException.class,
        () -> builder().endpoint("http://cloudtasks.googleapis.com:443"));
  }

  @Test
  void aFixedQueueMustHaveAValidName() {
    assertRefused(builder().queue(QueueDestination.of("p", "l", "my_queue")), "queue", "my_queue");
    assertRefused(builder().queue(QueueDestination.of("${PROJECT}", "l", "q")), "project");
    assertRefused(builder().queue(QueueDestination.of("p", "europe west1", "q")), "location");
    builder().queue(QueueDestination.of("example.com:p", "europe-west1", "Q-1")).build();
  }

  @Test
  void theStartupGuardIsOptInAndForAtLeastOnce() {
    CloudTasksWriterOptions guarded = CloudTasksWriterOptions.builder().startupGuard(true).build();
    assertEquals("false", optionsOf(builder()).get("sink.startup-guard"));
    assertEquals("true", optionsOf(builder().writerOptions(guarded)).get("sink.startup-guard"));
    assertRefused(exactlyOnce().writerOptions(guarded), "startupGuard", "AT_LEAST_ONCE");
  }

  @Test
  void aFixedTargetThatTheServiceRefusesFailsWhenTheWriterIsOpened() {
    Map<String, String> causes =
        Map.of("http:///path", "no host", "https://h/\n", "control character",
            "https://h/"
                + "a".repeat(2083),
            "2083", "http://h/", "use https://");
    causes.forEach((url, cause) -> {
      CloudTasksSinkConfig<Long> config = new CloudTasksSinkConfig<>();
      config.serializer = CloudTasksSerializationSchema.httpTarget(url)
                              .<Long>withBody(n -> new byte[0])
                              .withOidcToken("a@b");
      Exception failure =
          assertThrows(IOException.class, () -> new RecordMapper<>(config).open(null));
      assertTrue(failure.getCause().getMessage().contains(cause), failure.getCause()::toString);
    });
  }

  @Test
  void optionsPrintDurationsWithAUnit() {
    String writer =
        CloudTasksWriterOptions.builder().queueWakeTime(Duration.ofDays(2)).build().toString();
    assertTrue(writer.contains("sink.recovery.queue-wake-time=2 d"), writer);
    String staged = CloudTasksStagedOptions.builder().build().toString();
    assertTrue(staged.contains("sink.staged.request-timeout=20 s"), staged);
  }

  @Test
  void carriesEachSetting() throws Exception {
    CloudTasksWriterOptions options = CloudTasksWriterOptions.builder().maxInFlightTasks(7).build();
    TaskIdExtractor<Long> extractor = String::valueOf;
    FailureHandler<FailedElement> handler = element -> {}; // one for all connectors
    CloudTasksSinkConfig<?> config = ((ConfiguredSink<?>) builder()
                                          .writerOptions(options)
                                          .taskIdExtractor(extractor)
                                          .failedTaskHandler(handler)
                                          .emulatorEndpoint("h:1")
                                          .exportClientMetricsToFlink(true)
                                          .build())
                                         .config();
    assertSame(options, config.writerOptions);
    assertSame(extractor, config.taskIdExtractor);
    assertSame(handler, config.failedTaskHandler);
    assertEquals("h:1", config.toDeliveryOptions().get("emulator-endpoint"));
    assertEquals("true", config.toDeliveryOptions().get("client-metrics"));
    assertEquals("7", config.toDeliveryOptions().get("sink.in-flight.max-tasks"));
  }

  private static QueueDestination queueOf(CloudTasksSinkBuilder<Long> builder) {
    return ((ConfiguredSink<?>) builder.build()).config().fixedQueue();
  }

  @Test
  void theLastDestinationCounts() {
    QueueDestination other = QueueDestination.of("p", "l", "other");
    DestinationResolver<Long> resolver = (element, context) -> QUEUE;
    assertNull(queueOf(builder().destinationResolver(resolver)));
    assertEquals(QUEUE, queueOf(builder().destinationResolver(resolver).queue(QUEUE)));
    assertEquals(other, queueOf(builder().queue(other)));
    assertEquals(
        QUEUE, queueOf(builder().destinationResolver(new FixedDestinationResolver(QUEUE))));
  }

  private static void assertNullRefused(String name, Runnable setter) {
    String message = assertThrows(NullPointerException.class, setter::run).getMessage();
    assertEquals(name + " must not be null", message);
  }

  @Test
  void refusesNullByName() {
    CloudTasksSinkBuilder<Long> builder = builder();
    assertNullRefused("queue", () -> builder.queue(null));
    assertNullRefused("destinationResolver", () -> builder.destinationResolver(null));
    assertNullRefused("serializer", () -> builder.serializer(null));
    assertNullRefused("taskIdExtractor", () -> builder.taskIdExtractor(null));
    assertNullRefused("writerOptions", () -> builder.writerOptions(null));
    assertNullRefused("stagedOptions", () -> builder.stagedOptions(null));
    assertNullRefused("deliveryGuarantee", () -> builder.deliveryGuarantee(null));
    assertNullRefused("failedTaskHandler", () -> builder.failedTaskHandler(null));
    assertNullRefused("serviceAccountKeyFile", () -> builder.serviceAccountKeyFile(null));
    assertNullRefused("emulatorEndpoint", () -> builder.emulatorEndpoint(null));
    assertNullRefused("endpoint", () -> builder.endpoint(null));
  }

  @Test
  void refusesWhatIsMissingOrExcludesEachOther() {
    assertRefused(CloudTasksSink.<Long>builder().queue(QUEUE), "serializer");
    assertRefused(
        CloudTasksSink.<Long>builder().serializer(element -> null), "queue", "destinationResolver");
    assertRefused(builder().emulatorEndpoint("h:1").serviceAccountKeyFile("k"),
        "serviceAccountKeyFile", "emulatorEndpoint");
    assertRefused(builder().serviceAccountKeyFile("k").emulatorEndpoint("h:1"),
        "serviceAccountKeyFile", "emulatorEndpoint");
    assertRefused(builder().emulatorEndpoint("h:1").writerOptions(
                      CloudTasksWriterOptions.builder().channelPoolSize(8).build()),
        "channelPoolSize", "emulatorEndpoint");
    assertRefused(builder().emulatorEndpoint("h:1").endpoint("h:2"), "exclude each other");
    assertRefused(builder().endpoint("h:2").serviceAccountKeyFile("k"), "TLS");
    assertRefused(builder().tlsEndpoint("h:2", "f").serviceAccountKeyFile("k"), "root file");
    assertRefused(builder().stagedOptions(CloudTasksStagedOptions.builder().build()),
        "stagedOptions", "EXACTLY_ONCE");
    CloudTasksStagedOptions longTimeout =
        CloudTasksStagedOptions.builder().requestTimeout(Duration.ofSeconds(31)).build();
    assertRefused(exactlyOnce().stagedOptions(longTimeout), "requestTimeout", "at most PT30S");
    assertRefused(exactlyOnce().stagedOptions(longTimeout).tlsEndpoint("eu.googleapis.com:443"),
        "requestTimeout");
    exactlyOnce().stagedOptions(longTimeout).endpoint("h:1").build();
    assertRefused(exactlyOnce().destinationResolver((e, context) -> QUEUE), "fixed queue");
    assertRefused(exactlyOnce().failedTaskHandler(FailureHandler.logAndDrop()), "failJob");
  }

  @Test
  void refusesInvalidValuesAtTheSetter() {
    String endpoint =
        assertThrows(IllegalArgumentException.class, () -> builder().emulatorEndpoint("h8123"))
            .getMessage();
    assertEquals("emulatorEndpoint must have the form host:port, not 'h8123'", endpoint);
    String keyFile =
        assertThrows(IllegalArgumentException.class, () -> builder().serviceAccountKeyFile(" \t"))
            .getMessage();
    assertEquals("serviceAccountKeyFile must not be blank", keyFile);
  }

  @Test
  void theSettingsTravelInTheJobGraph() throws Exception {
    CloudTasksSinkBuilder<Long> builder =
        exactlyOnce()
            .tlsEndpoint("h:1")
            .serviceAccountKeyFile("/key.json")
            .stagedOptions(CloudTasksStagedOptions.builder().maxStagedTasks(7).build());
    CloudTasksStagedCreateTaskSink<?> sink = assertInstanceOf(
        CloudTasksStagedCreateTaskSink.class, InstantiationUtil.clone(builder.build()));
    assertEquals("7", sink.config().toDeliveryOptions().get("sink.staged.max-tasks"));
    assertEquals("true", sink.config().toDeliveryOptions().get("tls"));
    assertEquals("/key.json", sink.config().toDeliveryOptions().get("service-account-key-file"));
    assertEquals(QUEUE.toQueuePath(), sink.config().toDeliveryOptions().get("queue"));
    assertSame(FailureHandler.failJob(), sink.config().failedTaskHandler);
  }

  @Test
  void lineageHasTheFixedQueue() throws Exception {
    LineageVertex fixed = ((LineageVertexProvider) builder().build()).getLineageVertex();
    LineageDataset dataset = fixed.datasets().get(0);
    assertEquals("cloudtasks://p/l", dataset.namespace());
    assertEquals("q", dataset.name());
    PhysicalResourceFacet facet =
        assertInstanceOf(PhysicalResourceFacet.class, dataset.facets().get("gcp"));
    assertEquals("cloudtasks-queue", facet.resources().get(0).kind());
    assertEquals(
        Map.of("project", "p", "location", "l", "queue", "q"), facet.resources().get(0).identity());
    Object staged = InstantiationUtil.clone(exactlyOnce().build());
    assertEquals(fixed, ((LineageVertexProvider) staged).getLineageVertex());
    Object resolved = builder()
                          .destinationResolver((element, context) -> {
                            throw new AssertionError("lineage calls no resolver");
                          })
                          .build();
    assertTrue(((LineageVertexProvider) resolved).getLineageVertex().datasets().isEmpty());
  }

  @Test
  void lineageDoesNotDependOnOtherSettings() throws Exception {
    LineageVertex vertex = ((LineageVertexProvider) builder().build()).getLineageVertex();
    assertFalse(vertex instanceof SourceLineageVertex);
    assertThrows(UnsupportedOperationException.class, () -> vertex.datasets().clear());
    Object other = CloudTasksSink.<Long>builder()
                       .queue(QUEUE)
                       .serializer(element -> { throw new AssertionError("it is not called"); })
                       .taskIdExtractor(element -> { throw new AssertionError("nor this"); })
                       .serviceAccountKeyFile("/nonexistent")
                       .writerOptions(CloudTasksWriterOptions.builder().channelPoolSize(2).build())
                       .build();
    assertEquals(vertex, ((LineageVertexProvider) other).getLineageVertex());
    Object elsewhere = builder().queue(QueueDestination.of("p", "l2", "q")).build();
    assertNotEquals(vertex, ((LineageVertexProvider) elsewhere).getLineageVertex());
  }

  private static void buildGraph(Consumer<StreamExecutionEnvironment> settings) {
    StreamExecutionEnvironment env =
        StreamExecutionEnvironment.getExecutionEnvironment(new Configuration());
    env.enableCheckpointing(1000);
    settings.accept(env);
    env.fromSequence(1, 2).sinkTo(exactlyOnce().build());
    env.getStreamGraph();
  }

  private static void assertGraphRefused(
      String option, Consumer<StreamExecutionEnvironment> settings) {
    String message =
        assertThrows(IllegalStateException.class, () -> buildGraph(settings)).getMessage();
    assertTrue(message.contains(option), message);
  }

  @Test
  void exactlyOnceNeedsCheckpointsThatCarryIt() {
    buildGraph(env -> {});
    assertGraphRefused(
        "execution.runtime-mode", env -> env.setRuntimeMode(RuntimeExecutionMode.BATCH));
    assertGraphRefused(
        "execution.runtime-mode", env -> env.setRuntimeMode(RuntimeExecutionMode.AUTOMATIC));
    assertGraphRefused("execution.checkpointing.interval",
        env -> env.getCheckpointConfig().disableCheckpointing());
    assertGraphRefused("execution.checkpointing.mode",
        env
        -> env.getCheckpointConfig().setCheckpointingConsistencyMode(
            CheckpointingMode.AT_LEAST_ONCE));
    Configuration unfinished = new Configuration();
    unfinished.setString("execution.checkpointing.checkpoints-after-tasks-finish.enabled", "false");
    unfinished.setString("execution.checkpointing.checkpoints-after-tasks-finish", "false");
    assertGraphRefused("execution.checkpointing.checkpoints-after-tasks-finish=true",
        env -> env.configure(unfinished));
  }
}
