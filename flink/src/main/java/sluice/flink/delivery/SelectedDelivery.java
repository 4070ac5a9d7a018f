// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery;

import java.io.IOException;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.flink.annotation.Internal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sluice.flink.delivery.client.JavaDelivery;
import sluice.flink.options.DeliveryMode;

/**
 * Selects the native or the Java delivery on the TaskManager, each time something is opened. The
 * classes of Google's client are loaded only if Java is selected.
 */
@Internal
public final class SelectedDelivery implements ServiceDelivery {
  private static final long serialVersionUID = 1L;
  private static final Logger LOG = LoggerFactory.getLogger(SelectedDelivery.class);

  /** All subtasks of a job usually make the same choice, which is logged once. */
  private static final AtomicReference<String> LOGGED = new AtomicReference<>();

  private interface Opener<T> {
    T open(ServiceDelivery delivery) throws IOException, InterruptedException;
  }

  private final DeliveryMode mode;

  public SelectedDelivery(DeliveryMode mode) {
    this.mode = mode;
  }

  @Override
  public Writer openWriter(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException {
    return open(delivery -> delivery.openWriter(options, listener));
  }

  @Override
  public Committer openCommitter(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException {
    return open(delivery -> delivery.openCommitter(options, listener));
  }

  @Override
  public DeadLetters openDeadLetters(Map<String, String> options, Listener listener)
      throws IOException, InterruptedException {
    return open(delivery -> delivery.openDeadLetters(options, listener));
  }

  private <T> T open(Opener<T> opener) throws IOException, InterruptedException {
    DeliveryMode selected = mode == DeliveryMode.AUTO ? modeOfProperty() : mode;
    String forced = mode == DeliveryMode.AUTO
        ? "the property " + DeliveryMode.PROPERTY + " is " + selected
        : "the sink's delivery mode is " + mode;
    if (selected == DeliveryMode.JAVA) {
      return openJava(opener, forced);
    }
    try {
      T opened = opener.open(new BridgeDelivery());
      log("native",
          selected == DeliveryMode.NATIVE ? forced
                                          : "its helper runs on " + BridgeProgram.platform());
      return opened;
    } catch (HelperUnavailableException e) {
      if (selected == DeliveryMode.NATIVE) {
        throw new IOException(forced + ", but " + e.getMessage(), e);
      }
      if (BridgeProgram.isConfigured()) {
        throw e;
      }
      return openJava(opener, e.getMessage());
    }
  }

  private static <T> T openJava(Opener<T> opener, String reason)
      throws IOException, InterruptedException {
    log("Java", reason);
    try {
      return opener.open(new JavaDelivery());
    } catch (LinkageError e) {
      throw new IOException("the Java delivery is needed because " + reason
              + (", but a library is missing or has an incompatible version; add the dependencies "
                  + "in")
              + " the sink's POM to the job: " + e,
          e);
    }
  }

  private static DeliveryMode modeOfProperty() throws IOException {
    String value = System.getProperty(DeliveryMode.PROPERTY, "");
    try {
      return value.isEmpty() ? DeliveryMode.AUTO
                             : DeliveryMode.valueOf(value.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw new IOException("the property " + DeliveryMode.PROPERTY
              + " must be auto, native or java, not '" + value + "'",
          e);
    }
  }

  private static void log(String delivery, String reason) {
    String line = "using the " + delivery + " delivery because " + reason;
    if (!line.equals(LOGGED.getAndSet(line))) {
      LOG.info("{}", line);
    }
  }
}
