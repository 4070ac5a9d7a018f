// SPDX-License-Identifier: Apache-2.0
package sluice.flink.options;

import java.io.Serializable;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.flink.annotation.Internal;
import org.apache.flink.util.Preconditions;

/**
 * Where a service is, and the credentials for it: what the builders of a sink and of a dead-letter
 * queue have in common. Immutable; each method returns a new location.
 */
@Internal
public final class ServiceLocation implements Serializable {
  private static final long serialVersionUID = 1L;

  /** Google's service, with application default credentials. */
  public static final ServiceLocation GOOGLE = new ServiceLocation(null, null, null, null);

  private final String keyFile; // null: application default credentials
  private final String emulatorEndpoint; // null: none
  private final String endpoint; // null: Google's
  private final String tlsRootFile; // null: plaintext; empty: what the machine trusts

  private ServiceLocation(
      String keyFile, String emulatorEndpoint, String endpoint, String tlsRootFile) {
    this.keyFile = keyFile;
    this.emulatorEndpoint = emulatorEndpoint;
    this.endpoint = endpoint;
    this.tlsRootFile = tlsRootFile;
  }

  public ServiceLocation withKeyFile(String path) {
    return new ServiceLocation(OptionChecks.notBlank("serviceAccountKeyFile", path),
        emulatorEndpoint, endpoint, tlsRootFile);
  }

  public ServiceLocation withEmulator(String text) {
    ServerAddress address = ServerAddress.parse("emulatorEndpoint", text);
    String emulator = (address.isHttps() ? "https://" : "") + address.hostPort();
    return new ServiceLocation(keyFile, emulator, endpoint, tlsRootFile);
  }

  /** Plaintext, unless the address begins with {@code https://}. */
  public ServiceLocation withEndpoint(String text) {
    ServerAddress address = ServerAddress.parse("endpoint", text);
    Preconditions.checkArgument(!address.isHttp() || !address.isGoogle(),
        "the endpoint %s is plaintext, but Google requires TLS; use https://", text);
    return new ServiceLocation(
        keyFile, emulatorEndpoint, address.hostPort(), address.isHttps() ? "" : null);
  }

  /** Trusts the certificates that the machine trusts. */
  public ServiceLocation withTlsEndpoint(String text) {
    return new ServiceLocation(keyFile, emulatorEndpoint, tlsHostPort(text), "");
  }

  public ServiceLocation withTlsEndpoint(String text, String rootFile) {
    return new ServiceLocation(keyFile, emulatorEndpoint, tlsHostPort(text),
        OptionChecks.notBlank("tlsRootFile", rootFile));
  }

  private static String tlsHostPort(String text) {
    ServerAddress address = ServerAddress.parse("tlsEndpoint", text);
    Preconditions.checkArgument(!address.isHttp(),
        "the endpoint %s is plaintext, but TLS was requested; use https://", text);
    return address.hostPort();
  }

  public boolean isGoogle() {
    return emulatorEndpoint == null && (endpoint == null || endpoint.contains(".googleapis.com:"));
  }

  public boolean isEmulator() {
    return emulatorEndpoint != null;
  }

  /** Refuses settings that exclude each other. */
  public void check() {
    Preconditions.checkState(!isEmulator() || keyFile == null,
        "serviceAccountKeyFile and emulatorEndpoint exclude each other: an emulator gets no"
            + " credentials");
    Preconditions.checkState(
        !isEmulator() || endpoint == null, "endpoint and emulatorEndpoint exclude each other");
    Preconditions.checkState(keyFile == null || endpoint == null || tlsRootFile != null,
        "serviceAccountKeyFile and a plaintext endpoint exclude each other: credentials"
            + " need TLS");
    Preconditions.checkState(keyFile == null || tlsRootFile == null || tlsRootFile.isEmpty(),
        "serviceAccountKeyFile and the root file of a tlsEndpoint exclude each other: calls with"
            + " a key trust the machine's certificates");
  }

  /** By the keys of docs/format/sink-bridge.md. */
  public Map<String, String> toDeliveryOptions() {
    Map<String, String> options = new LinkedHashMap<>();
    if (keyFile != null) {
      options.put("service-account-key-file", keyFile);
    }
    if (emulatorEndpoint != null) {
      options.put("emulator-endpoint", emulatorEndpoint);
    }
    if (endpoint != null) {
      options.put("endpoint", endpoint);
      options.put("tls", Boolean.toString(tlsRootFile != null));
    }
    if (tlsRootFile != null && !tlsRootFile.isEmpty()) {
      options.put("tls-root-file", tlsRootFile);
    }
    return options;
  }
}
