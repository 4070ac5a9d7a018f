// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.protobuf.ByteString;
import com.google.pubsub.v1.PublishRequest;
import com.google.pubsub.v1.PublishResponse;
import com.google.pubsub.v1.PublisherGrpc;
import com.google.pubsub.v1.PubsubMessage;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.auth.MoreCallCredentials;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.flink.util.TimeUtils;
import sluice.flink.delivery.DeadLetters;

/** Publishes each dead letter with its own call of Google's Pub/Sub stub. */
final class DeadLetterPublisher implements DeadLetters {
  private static final RetrySchedule RETRIES = new RetrySchedule(100, 10_000, 8);
  private static final long PUBLISH_SECONDS = 60; // of one attempt
  private static final int ERROR_BYTES_MAX = 1024;
  private static final String ELLIPSIS = "...";
  private static final DateTimeFormatter TIMESTAMP =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSxxx", Locale.ROOT)
          .withZone(ZoneOffset.UTC);
  private static final Metadata.Key<String> ROUTING =
      Metadata.Key.of("x-goog-request-params", Metadata.ASCII_STRING_MARSHALLER);

  private final String topic;
  private final String subtask;
  private final long maxInFlight; // -1: no limit
  private final Duration flushTimeout;
  private final Duration shutdownTimeout;
  private final MetricSet metrics;
  private final Channels channels;
  private final PublisherGrpc.PublisherStub stub;
  private final CallWindow window;
  private final AtomicLong published;
  private final AtomicLong abandoned;
  private volatile Status lastFailure; // since the last flush
  private long unflushed;
  private long lastFlushMillis;
  private long longestFlushMillis;
  private boolean isWaiting; // stays set if a wait fails

  DeadLetterPublisher(OptionReader options, MetricSet metrics) throws IOException {
    this.metrics = metrics;
    ServiceSettings service = new ServiceSettings(options, "pubsub.googleapis.com:443");
    topic = options.text("topic", "");
    subtask = options.text("subtask", "0");
    maxInFlight = options.number("max-in-flight-messages", 1000);
    flushTimeout = options.duration("flush-timeout", Duration.ofSeconds(60));
    shutdownTimeout = options.duration("shutdown-timeout", Duration.ofSeconds(30));
    options.checkAllRead();
    Metadata headers = new Metadata();
    headers.put(ROUTING, "topic=" + URLEncoder.encode(topic, StandardCharsets.UTF_8));
    channels = new Channels(service, 1);
    stub = PublisherGrpc.newStub(channels.all().get(0))
               .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
               .withCallCredentials(channels.credentials() == null
                       ? null
                       : MoreCallCredentials.from(channels.credentials()));
    window = new CallWindow(channels.executor(), metrics);
    published = metrics.counter("deadLettersPublished");
    abandoned = metrics.counter("deadLetterPublisherShutdownsAbandoned");
    metrics.gauge("inFlightDeadLetters", () -> unflushed);
    metrics.gauge("deadLetterFlushMillis", () -> lastFlushMillis);
    metrics.gauge("longestDeadLetterFlushMillis", () -> longestFlushMillis);
  }

  @Override
  public void offer(String connector, String destination, String error, ByteString payload)
      throws IOException, InterruptedException {
    PubsubMessage.Builder message =
        PubsubMessage.newBuilder()
            .setData(payload)
            .putAttributes("dlq-connector", connector)
            .putAttributes("dlq-destination", destination)
            .putAttributes("dlq-error", shortened(error))
            .putAttributes("dlq-timestamp", TIMESTAMP.format(Instant.now()))
            .putAttributes("dlq-subtask", subtask);
    window.start(
        new Publish(PublishRequest.newBuilder().setTopic(topic).addMessages(message).build()));
    unflushed++;
    if (maxInFlight >= 0 && unflushed >= maxInFlight) {
      flush();
    } else {
      metrics.report();
    }
  }

  /** Cuts between characters, to the service's limit for the value of an attribute. */
  private static String shortened(String error) {
    byte[] bytes = error.getBytes(StandardCharsets.UTF_8);
    if (bytes.length <= ERROR_BYTES_MAX) {
      return error;
    }
    int end = ERROR_BYTES_MAX - ELLIPSIS.length();
    while ((bytes[end] & 0xC0) == 0x80) {
      end--;
    }
    return new String(bytes, 0, end, StandardCharsets.UTF_8) + ELLIPSIS;
  }

  @Override
  public void flush() throws IOException, InterruptedException {
    long begin = System.nanoTime();
    isWaiting = true;
    try {
      if (!window.await(window::isEmpty, flushTimeout.toNanos())) {
        Status last = lastFailure;
        throw new IOException("dead letters to " + topic + ": " + window.size() + " of " + unflushed
            + " publishes unresolved after the flushTimeout of "
            + TimeUtils.formatWithHighestUnit(flushTimeout)
            + (last == null ? "" : "; the last response: " + Statuses.describe(last)));
      }
      isWaiting = false;
      lastFailure = null;
    } finally {
      if (unflushed > 0) {
        lastFlushMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
        longestFlushMillis = Math.max(longestFlushMillis, lastFlushMillis);
        unflushed = 0;
      }
      metrics.report();
    }
  }

  @Override
  public void close() {
    try {
      if (!isWaiting && !window.await(() -> window.inFlight() == 0, shutdownTimeout.toNanos())) {
        abandoned.incrementAndGet();
      }
      metrics.report();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      // What was not flushed is offered again after a restart.
    } finally {
      window.close();
      channels.close();
    }
  }

  private final class Publish implements CallWindow.Call {
    private final PublishRequest request;
    private int failures;

    Publish(PublishRequest request) {
      this.request = request;
    }

    @Override
    public void send(Consumer<Status> done) {
      channels.reconnectIfFailed(channels.all().get(0));
      stub.withDeadlineAfter(PUBLISH_SECONDS, TimeUnit.SECONDS)
          .publish(request, new StreamObserver<PublishResponse>() {
            @Override
            public void onNext(PublishResponse response) {}

            @Override
            public void onError(Throwable failure) {
              done.accept(Statuses.of(failure));
            }

            @Override
            public void onCompleted() {
              done.accept(Status.OK);
            }
          });
    }

    @Override
    public long onResult(Status status) throws IOException {
      if (status.isOk()) {
        published.incrementAndGet();
        return CallWindow.NO_RETRY;
      }
      lastFailure = status;
      if (Statuses.isTransientForPublish(status) && RETRIES.mayRetryAfter(++failures)) {
        return RETRIES.backoffMillis(failures);
      }
      throw new IOException(
          "Publishing a dead letter to " + topic + " failed: " + Statuses.describe(status),
          status.getCause());
    }
  }
}
