// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.auth.Credentials;
import com.google.auth.Retryable;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** From files only. tests/server/client_identity_test.py presents credentials to a server. */
@Timeout(120)
class CredentialsTest {
  @TempDir Path folder;

  private static Credentials credentials(
      Map<String, String> options, Map<String, String> environment) throws IOException {
    return new ServiceSettings(new OptionReader(options), "cloudtasks.googleapis.com:443")
        .credentials(environment);
  }

  private static String authorization(Credentials credentials) throws IOException {
    return credentials.getRequestMetadata(URI.create("https://localhost/"))
        .get("Authorization")
        .get(0);
  }

  private static KeyPair rsaKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    return generator.generateKeyPair();
  }

  private static String pem(String label, byte[] der) {
    return "-----BEGIN " + label + "-----\n" + Base64.getEncoder().encodeToString(der)
        + "\n-----END " + label + "-----\n";
  }

  private Path keyFile(KeyPair keys) throws IOException {
    return Files.writeString(folder.resolve("key.json"),
        "{\"type\":\"service_account\",\"client_id\":\"1\",\"client_email\":\"sink@p.example\","
            + "\"private_key_id\":\"k\",\"token_uri\":\"http://127.0.0.1:9/\",\"private_key\":\""
            + pem("PRIVATE KEY", keys.getPrivate().getEncoded()).replace("\n", "\\n") + "\"}");
  }

  private static void assertSignedToken(KeyPair keys, String authorization) throws Exception {
    String[] parts = authorization.substring("Bearer ".length()).split("\\.", -1);
    String claims = new String(Base64.getUrlDecoder().decode(parts[1]), StandardCharsets.UTF_8);
    assertTrue(claims.contains("sink@p.example") && claims.contains("auth/cloud-platform"), claims);
    Signature signature = Signature.getInstance("SHA256withRSA");
    signature.initVerify(keys.getPublic());
    signature.update((parts[0] + "." + parts[1]).getBytes(StandardCharsets.UTF_8));
    assertTrue(signature.verify(Base64.getUrlDecoder().decode(parts[2])));
  }

  @Test
  void aKeyFileSignsTokens() throws Exception {
    KeyPair keys = rsaKeys();
    assertSignedToken(keys,
        authorization(
            credentials(Map.of("service-account-key-file", keyFile(keys).toString()), Map.of())));
  }

  /** Runs in a JVM of its own, whose environment names the default credentials. */
  static final class PrintDefaultToken {
    private PrintDefaultToken() {}

    public static void main(String[] arguments) throws IOException {
      System.out.print(authorization(credentials(Map.of(), Map.of())));
    }
  }

  @Test
  void googleGetsTheDefaultCredentials() throws Exception {
    KeyPair keys = rsaKeys();
    ProcessBuilder child =
        new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"),
            PrintDefaultToken.class.getName());
    child.environment().put("GOOGLE_APPLICATION_CREDENTIALS", keyFile(keys).toString());
    child.environment().put("NO_GCE_CHECK", "true");
    Path errors = folder.resolve("errors");
    Process process = child.redirectError(errors.toFile()).start();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, process.waitFor(), Files.readString(errors));
    assertSignedToken(keys, printed);
  }

  @Test
  void theTokenFileIsOnlyForTlsOrLoopbackToAServerWithoutOtherCredentials() throws Exception {
    Path file = Files.writeString(folder.resolve("token"), " secret\n");
    Map<String, String> environment = Map.of("SLUICE_TOKEN_FILE", file.toString());
    assertEquals("Bearer secret",
        authorization(credentials(Map.of("endpoint", "h:1", "tls", "true"), environment)));
    assertEquals("Bearer secret",
        authorization(credentials(Map.of("endpoint", "127.0.0.1:1"), environment)));
    assertNull(credentials(Map.of("endpoint", "127.example.com:1"), environment));
    assertNull(credentials(Map.of("endpoint", "h:1"), environment));
    assertNull(credentials(Map.of("emulator-endpoint", "https://h:1"), environment));
  }

  @Test
  void aTokenFileHasOneTokenInUtf8OrUtf16() throws Exception {
    Path file =
        Files.writeString(folder.resolve("token"), "\uFEFFsecret\r\n", StandardCharsets.UTF_16LE);
    assertEquals("Bearer secret", authorization(new TokenFile(file.toString())));
    Files.writeString(file, "two secrets");
    assertEquals("the token file " + file + " must have one line, the token without spaces",
        assertThrows(IOException.class, () -> authorization(new TokenFile(file.toString())))
            .getMessage());
  }

  @Test
  void aMissingTokenFileIsRetried() {
    TokenFile missing = new TokenFile(folder.resolve("missing").toString());
    IOException failure = assertThrows(IOException.class, () -> authorization(missing));
    assertTrue(assertInstanceOf(Retryable.class, failure).isRetryable());
  }

  @Test
  void aClientKeyMayBeInPkcs1() throws Exception {
    KeyPair keys = rsaKeys();
    byte[] pkcs8 = keys.getPrivate().getEncoded();
    byte[] pkcs1 = Arrays.copyOfRange(pkcs8, 26, pkcs8.length); // after the version and algorithm
    Path file = Files.writeString(folder.resolve("key.pem"), pem("RSA PRIVATE KEY", pkcs1));
    assertEquals(keys.getPrivate(), TlsContexts.readKey(file.toString(), keys.getPublic()));
  }
}
