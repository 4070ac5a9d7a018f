// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.auth.Credentials;
import com.google.auth.oauth2.GoogleCredentials;
import com.google.auth.oauth2.ServiceAccountCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import sluice.flink.options.ServerAddress;

/** The address of a service and how to authenticate, by the rules of lib/gcp's AddressOf. */
final class ServiceSettings {
  private static final String SCOPE = "https://www.googleapis.com/auth/cloud-platform";
  private static final Pattern LOOPBACK = Pattern.compile("(?i)localhost|127\\.[0-9.]+|\\[::1\\]");

  final ServerAddress address;
  final boolean isEmulator;
  private final String keyFile; // empty: none
  private final boolean isTls;
  private final String rootFile; // empty: none

  ServiceSettings(OptionReader options, String googleEndpoint) {
    String emulator = options.text("emulator-endpoint", "");
    String endpoint = options.text("endpoint", googleEndpoint);
    isEmulator = !emulator.isEmpty();
    address = ServerAddress.parse("endpoint", isEmulator ? emulator : endpoint);
    keyFile = options.text("service-account-key-file", "");
    isTls = options.flag("tls", false) || address.isHttps() || usesGoogleCredentials();
    rootFile = options.text("tls-root-file", "");
  }

  boolean isGoogle() {
    return !isEmulator && address.isGoogle();
  }

  private boolean usesGoogleCredentials() {
    return !isEmulator && (!keyFile.isEmpty() || address.isGoogle());
  }

  /** Whether the token file and the client certificate of the environment apply. */
  private boolean usesClientIdentity() {
    return isTls && !isEmulator && !usesGoogleCredentials();
  }

  /** Without TLS, a token must not leave this machine. */
  private boolean maySendToken() {
    return usesClientIdentity() || (!isEmulator && LOOPBACK.matcher(address.host()).matches());
  }

  /** Null for plaintext. */
  SslContext tls(Map<String, String> environment) throws IOException {
    if (!isTls) {
      return null;
    }
    Map<String, String> identity = usesClientIdentity() ? environment : Map.of();
    return TlsContexts.create(usesClientIdentity() && !rootFile.isEmpty()
            ? rootFile
            : environment.getOrDefault("SSL_CERT_FILE", ""),
        identity.getOrDefault("SLUICE_CLIENT_CERTIFICATE", ""),
        identity.getOrDefault("SLUICE_CLIENT_KEY", ""));
  }

  /** Null if calls carry none. */
  Credentials credentials(Map<String, String> environment) throws IOException {
    if (!usesGoogleCredentials()) {
      String tokenFile = environment.getOrDefault("SLUICE_TOKEN_FILE", "");
      return maySendToken() && !tokenFile.isEmpty() ? new TokenFile(tokenFile) : null;
    }
    GoogleCredentials credentials =
        (keyFile.isEmpty() ? GoogleCredentials.getApplicationDefault() : readKey())
            .createScoped(SCOPE);
    // A service account signs its own tokens, as in Google's clients.
    return credentials instanceof ServiceAccountCredentials
        ? ((ServiceAccountCredentials) credentials).createWithUseJwtAccessWithScope(true)
        : credentials;
  }

  private GoogleCredentials readKey() throws IOException {
    try (InputStream in = Files.newInputStream(Path.of(keyFile))) {
      return ServiceAccountCredentials.fromStream(in);
    } catch (IOException | RuntimeException e) {
      // Without the cause: it may quote the key, or a key that was pasted in place of the path.
      throw new IOException(
          "the service account key file could not be loaded; it must be a readable"
          + " JSON key of a service account");
    }
  }
}
