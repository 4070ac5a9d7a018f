// SPDX-License-Identifier: Apache-2.0

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import sluice.flink.sink.CloudTasksDeliveryGuarantee;
import sluice.flink.sink.CloudTasksSink;
import sluice.flink.sink.QueueDestination;
import sluice.flink.sink.serializer.CloudTasksSerializationSchema;

/**
 * Runs one job in a mini cluster for each line of its input, and prints a line when it has ended.
 * The jobs share a virtual machine, so that only the first ones wait for its compiler.
 *
 * <p>Usage: FlinkOrdered FOLDER, which is for checkpoints. A line is ADDRESS QUEUE GUARANTEE
 * RECORDS KEYS. The body of each task is the number of its record.
 */
final class FlinkOrdered {
  private FlinkOrdered() {}

  private static void run(MiniCluster cluster, Configuration settings, String[] job)
      throws Exception {
    int keys = Integer.parseInt(job[4]);
    StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
    env.fromSequence(0, Long.parseLong(job[3]) - 1)
        .sinkTo(CloudTasksSink.<Long>builder()
                .endpoint(job[0])
                .queue(QueueDestination.of("local", "local", job[1]))
                .deliveryGuarantee(CloudTasksDeliveryGuarantee.valueOf(
                    job[2].toUpperCase(Locale.ROOT).replace('-', '_')))
                .serializer(CloudTasksSerializationSchema.httpTarget("http://127.0.0.1:9/")
                        .<Long>withBody(
                            number -> number.toString().getBytes(StandardCharsets.UTF_8))
                        .withHeaders(number -> Map.of("Sluice-Key", "k" + number % keys)))
                .build());
    cluster.executeJobBlocking(env.getStreamGraph().getJobGraph());
  }

  public static void main(String[] arguments) throws Exception {
    Configuration settings = new Configuration();
    settings.setString("parallelism.default", "1");
    settings.setString("restart-strategy.type", "none");
    settings.setString("execution.checkpointing.interval", "1 s");
    settings.setString("execution.checkpointing.storage", "filesystem");
    settings.setString("execution.checkpointing.dir", Path.of(arguments[0]).toUri().toString());
    MiniClusterConfiguration configuration = new MiniClusterConfiguration.Builder()
                                                 .setConfiguration(settings)
                                                 .setCommonBindAddress("127.0.0.1")
                                                 .withRandomPorts()
                                                 .build();
    BufferedReader jobs =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try (MiniCluster cluster = new MiniCluster(configuration)) {
      cluster.start();
      for (String job = jobs.readLine(); job != null; job = jobs.readLine()) {
        run(cluster, settings, job.split(" "));
        System.out.println("done");
      }
    }
    System.exit(0); // threads of the clients may still run
  }
}
