// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.flink.util.FileUtils;
import sluice.flink.sink.QueueDestination;

/**
 * A real {@code sluice serve} with paused queues, whose tasks can be counted, and with faults that
 * tests switch on.
 */
final class SluiceServer implements AutoCloseable {
  private static final Pattern BODY = Pattern.compile("\"body\": ?\"([^\"]*)\"");
  private static final Pattern ID = Pattern.compile("\"name\": ?\"[^\"]*/tasks/([^\"]*)\"");
  private static final Pattern NEXT = Pattern.compile("\"nextPageToken\": ?\"([^\"]+)\"");
  private static final Pattern HITS = Pattern.compile("\"hits\": ?\"?(\\d+)");
  private static final long READY_SECONDS = 60;

  private final HttpClient client = HttpClient.newHttpClient();
  private final AtomicInteger queues = new AtomicInteger();
  private final Path folder = Files.createTempDirectory("sluice-flink-");
  private final Process process;
  private final String address;

  SluiceServer() throws IOException, InterruptedException {
    File portFile = folder.resolve("port").toFile();
    process = new ProcessBuilder(System.getProperty("sluice.server"), "serve", "--listen",
        "127.0.0.1:0", "--data-dir", folder.resolve("data").toString(), "--port-file",
        portFile.toString(), "--enable-fault-injection")
                  .redirectErrorStream(true)
                  .redirectOutput(folder.resolve("log").toFile())
                  .start();
    // When the test run is interrupted, nobody calls close.
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(READY_SECONDS);
    while (portFile.length() == 0) {
      if (!process.isAlive() || System.nanoTime() > deadline) {
        String log = Files.readString(folder.resolve("log"));
        close();
        throw new IOException(log);
      }
      Thread.sleep(5);
    }
    address = "127.0.0.1:" + Files.readString(portFile.toPath()).trim();
  }

  String address() {
    return address;
  }

  /** A new one for each call. */
  QueueDestination pausedQueue() throws IOException, InterruptedException {
    QueueDestination queue =
        QueueDestination.of("test", "local", "orders-" + queues.incrementAndGet());
    call("POST", "v2/projects/test/locations/local/queues",
        "{\"name\":\"" + queue.toQueuePath() + "\"}");
    call("POST", "v2/" + queue.toQueuePath() + ":pause", "{}");
    return queue;
  }

  /** Adds a fault to the creates of a queue, as docs/reference/admin-api.md describes it. */
  void addFault(QueueDestination queue, String members) throws IOException, InterruptedException {
    addFault("CreateTask", queue.toQueuePath(), members);
  }

  void addFault(String method, String resource, String members)
      throws IOException, InterruptedException {
    call("POST", "admin/v1/faults",
        "{\"method\":\"" + method + "\",\"resource\":\"" + resource + "\"," + members + "}");
  }

  /** How many calls the faults of all queues have hit. */
  int faultHits() throws IOException, InterruptedException {
    int sum = 0;
    for (Matcher hits = HITS.matcher(call("GET", "admin/v1/faults", null)); hits.find();) {
      sum += Integer.parseInt(hits.group(1));
    }
    return sum;
  }

  void removeFaults() throws IOException, InterruptedException {
    call("DELETE", "admin/v1/faults", null);
  }

  /** The body of each task in the queue. */
  List<String> bodies(QueueDestination queue) throws IOException, InterruptedException {
    List<String> bodies = new ArrayList<>();
    for (String encoded : encodedBodies(queue)) {
      bodies.add(new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8));
    }
    return bodies;
  }

  /** The same in Base64. */
  List<String> encodedBodies(QueueDestination queue) throws IOException, InterruptedException {
    return fields(queue, BODY);
  }

  /** The id of each task in the queue. */
  List<String> ids(QueueDestination queue) throws IOException, InterruptedException {
    return fields(queue, ID);
  }

  private List<String> fields(QueueDestination queue, Pattern pattern)
      throws IOException, InterruptedException {
    List<String> fields = new ArrayList<>();
    String path = "v2/" + queue.toQueuePath() + "/tasks?responseView=FULL&pageSize=1000";
    String page = call("GET", path, null);
    while (true) {
      for (Matcher field = pattern.matcher(page); field.find();) {
        fields.add(field.group(1));
      }
      Matcher next = NEXT.matcher(page);
      if (!next.find()) {
        return fields;
      }
      page = call("GET", path + "&pageToken=" + next.group(1), null);
    }
  }

  /** Calls a method of the REST API, and returns its response. */
  String call(String method, String path, String body) throws IOException, InterruptedException {
    HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address + "/" + path))
                              .header("Content-Type", "application/json")
                              .method(method,
                                  body == null ? HttpRequest.BodyPublishers.noBody()
                                               : HttpRequest.BodyPublishers.ofString(body))
                              .build();
    HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException(path + ": " + response.body());
    }
    return response.body();
  }

  @Override
  public void close() throws IOException, InterruptedException {
    process.destroy();
    if (!process.waitFor(30, TimeUnit.SECONDS)) {
      process.destroyForcibly().waitFor();
    }
    FileUtils.deleteDirectory(folder.toFile());
  }
}
