// SPDX-License-Identifier: Apache-2.0
package sluice.flink.pubsub;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.flink.annotation.PublicEvolving;
import org.apache.flink.util.Preconditions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sluice.flink.delivery.DeadLetters;
import sluice.flink.delivery.DeliveryContext;
import sluice.flink.delivery.DeliveryMetrics;
import sluice.flink.delivery.SelectedDelivery;
import sluice.flink.failure.DeadLetterQueue;
import sluice.flink.failure.FailedElement;
import sluice.flink.failure.FailureHandlerContext;
import sluice.flink.options.OptionChecks;
import sluice.flink.options.ServiceLocation;

/**
 * Publishes failed elements to a topic of Pub/Sub, which must exist:
 *
 * <pre>{@code
 * .failedTaskHandler(
 *         FailureHandler.sendToDeadLetterQueue(
 *                 PubSubDeadLetterQueue.builder()
 *                         .topic(TopicDestination.of("my-project", "dead-letters"))
 *                         .build()))
 * }</pre>
 *
 * <p>The data of a message are the serialized element, or empty if serializing it has failed. The
 * attributes {@code dlq-connector}, {@code dlq-destination}, {@code dlq-error}, {@code
 * dlq-timestamp} and {@code dlq-subtask} say where it comes from. The log has the whole error at
 * the level DEBUG.
 */
@PublicEvolving
public final class PubSubDeadLetterQueue implements DeadLetterQueue {
  private static final long serialVersionUID = 1L;
  private static final Logger LOG = LoggerFactory.getLogger(PubSubDeadLetterQueue.class);

  private final TopicDestination topic;
  private final HashMap<String, String> options;
  private transient DeadLetters letters; // null unless it is open

  private PubSubDeadLetterQueue(Builder builder) {
    topic = builder.topic;
    options = new HashMap<>(builder.service.toDeliveryOptions());
    options.put("topic", topic.toTopicPath());
    options.put("max-in-flight-messages", Integer.toString(builder.maxInFlightMessages));
    options.put("flush-timeout", Long.toString(builder.flushTimeout.toNanos()));
    options.put("shutdown-timeout", Long.toString(builder.shutdownTimeout.toNanos()));
  }

  public static Builder builder() {
    return new Builder();
  }

  /** What the delivery gets, except the index of the subtask. */
  Map<String, String> options() {
    return options;
  }

  @Override
  public void open(FailureHandlerContext context) throws IOException {
    Map<String, String> all = new HashMap<>(options);
    all.put("subtask", Integer.toString(context.getSubtaskIndex()));
    run("opened", () -> {
      letters = new SelectedDelivery(DeliveryContext.modeOf(context))
                    .openDeadLetters(all, new DeliveryMetrics(context.getMetricGroup()));
    });
  }

  @Override
  public void offer(FailedElement element) throws IOException {
    checkOpen();
    LOG.debug("a dead letter of {} for {} to {}: {}", element.getConnector(),
        element.describeDestination(), topic, element.getErrorMessage(), element.getCause());
    ByteString payload = element.getPayloadBytes();
    run("used",
        ()
            -> letters.offer(element.getConnector(), element.describeDestination(),
                element.getErrorMessage(), payload == null ? ByteString.EMPTY : payload));
  }

  @Override
  public void flush() throws IOException {
    checkOpen();
    run("flushed", letters::flush);
  }

  private void checkOpen() {
    Preconditions.checkState(letters != null, "the dead-letter queue of %s is not open", topic);
  }

  /** A call of the delivery. */
  private interface Call {
    void run() throws IOException, InterruptedException;
  }

  private void run(String what, Call call) throws IOException {
    try {
      call.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(
          "interrupted while the dead-letter queue of " + topic + " was " + what, e);
    }
  }

  @Override
  public void close() {
    if (letters != null) {
      letters.close();
      letters = null;
    }
  }

  /** Each setter refuses invalid values at once. The topic is required. */
  @PublicEvolving
  public static final class Builder {
    private TopicDestination topic;
    private ServiceLocation service = ServiceLocation.GOOGLE;
    private int maxInFlightMessages = 1000;
    private Duration flushTimeout = Duration.ofSeconds(60);
    private Duration shutdownTimeout = Duration.ofSeconds(30);

    private Builder() {}

    public Builder topic(TopicDestination value) {
      topic = OptionChecks.notNull("topic", value);
      return this;
    }

    /**
     * The path of a key file on each machine that runs the sink, whose own credentials are
     * independent. Default: application default credentials.
     */
    public Builder serviceAccountKeyFile(String path) {
      service = service.withKeyFile(path);
      return this;
    }

    /** An emulator as {@code host:port}, without credentials. */
    public Builder emulatorEndpoint(String hostPort) {
      service = service.withEmulator(hostPort);
      return this;
    }

    /**
     * A Sluice server as {@code host:port}, in plaintext. The last call of this and the next
     * methods takes effect.
     */
    public Builder endpoint(String hostPort) {
      service = service.withEndpoint(hostPort);
      return this;
    }

    /** The same with TLS, and a certificate that the machine trusts. */
    public Builder tlsEndpoint(String hostPort) {
      service = service.withTlsEndpoint(hostPort);
      return this;
    }

    /** The same with certificates to trust: a PEM file on each machine that runs the sink. */
    public Builder tlsEndpoint(String hostPort, String rootFile) {
      service = service.withTlsEndpoint(hostPort, rootFile);
      return this;
    }

    /**
     * How many messages may be in flight before an offer waits for all of them. 0: each offer
     * waits for its own; -1: only checkpoints wait. Default: 1000.
     */
    public Builder maxInFlightMessages(int value) {
      Preconditions.checkArgument(
          value >= -1, "maxInFlightMessages must be at least -1, not %s", value);
      maxInFlightMessages = value;
      return this;
    }

    /**
     * The limit of one wait for all messages in flight, after which the job fails. Default: 60 s.
     */
    public Builder flushTimeout(Duration value) {
      flushTimeout = OptionChecks.positive("flushTimeout", value);
      return this;
    }

    /**
     * The limit of closing the queue. It must be below {@code task.cancellation.timeout}. Default:
     * 30 s.
     */
    public Builder shutdownTimeout(Duration value) {
      shutdownTimeout = OptionChecks.positive("shutdownTimeout", value);
      return this;
    }

    public PubSubDeadLetterQueue build() {
      Preconditions.checkState(topic != null, "a topic must be set");
      service.check();
      return new PubSubDeadLetterQueue(this);
    }
  }
}
