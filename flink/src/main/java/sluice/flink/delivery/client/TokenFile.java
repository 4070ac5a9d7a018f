// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.auth.Credentials;
import com.google.auth.Retryable;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A bearer token in a file. It is read again after a minute, so rotating it needs no restart. */
final class TokenFile extends Credentials {
  private static final long serialVersionUID = 1L;
  private static final int BYTES_MAX = 1 << 16;
  private static final long LIFETIME_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Pattern TOKEN = Pattern.compile("\\uFEFF?\\s*([!-~]+)\\s*");

  /** gRPC reports it as UNAVAILABLE, so that calls are retried while the file is replaced. */
  private static final class UnusableFile extends IOException implements Retryable {
    private static final long serialVersionUID = 1L;

    UnusableFile(String message, Throwable cause) {
      super(message, cause);
    }

    @Override
    public boolean isRetryable() {
      return true;
    }

    @Override
    public int getRetryCount() {
      return 0;
    }
  }

  private final String path;
  private transient Map<String, List<String>> headers; // null until the file was read
  private transient long readAtNanos;

  TokenFile(String path) {
    this.path = path;
  }

  @Override
  public synchronized Map<String, List<String>> getRequestMetadata(URI uri) throws IOException {
    if (headers == null || System.nanoTime() - readAtNanos >= LIFETIME_NANOS) {
      refresh();
    }
    return headers;
  }

  @Override
  public synchronized void refresh() throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(Path.of(path))) {
      bytes = in.readNBytes(BYTES_MAX + 1);
    } catch (IOException e) {
      throw new UnusableFile("the token file " + path + " cannot be read", e);
    }
    // Windows PowerShell writes UTF-16 with a byte order mark.
    boolean isUtf16 = bytes.length > 0 && (bytes[0] == (byte) 0xFF || bytes[0] == (byte) 0xFE);
    Matcher token = TOKEN.matcher(
        new String(bytes, isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8));
    if (bytes.length > BYTES_MAX || !token.matches()) {
      throw new UnusableFile(
          "the token file " + path + " must have one line, the token without spaces", null);
    }
    headers = Map.of("Authorization", List.of("Bearer " + token.group(1)));
    readAtNanos = System.nanoTime();
  }

  @Override
  public String getAuthenticationType() {
    return "Bearer";
  }

  @Override
  public boolean hasRequestMetadata() {
    return true;
  }

  @Override
  public boolean hasRequestMetadataOnly() {
    return true;
  }
}
