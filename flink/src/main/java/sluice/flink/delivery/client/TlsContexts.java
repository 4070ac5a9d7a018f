// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** TLS from PEM files, with the JDK's implementation instead of Netty's native one. */
final class TlsContexts {
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN (RSA |EC )?PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END");
  private static final int DER_SEQUENCE = 0x30;
  private static final int DER_OCTET_STRING = 0x04;
  private static final byte[] DER_ZERO = {0x02, 0x01, 0x00};

  private TlsContexts() {}

  /** Each path may be empty. Without a root file the JVM's trust store applies. */
  static SslContext create(String rootFile, String certificateFile, String keyFile)
      throws IOException {
    if (certificateFile.isEmpty() != keyFile.isEmpty()) {
      throw new IOException("SLUICE_CLIENT_CERTIFICATE and SLUICE_CLIENT_KEY must be set together");
    }
    SslContextBuilder builder =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
    if (!rootFile.isEmpty()) {
      builder.trustManager(readCertificates(rootFile));
    }
    if (!certificateFile.isEmpty()) {
      X509Certificate[] chain = readCertificates(certificateFile);
      builder.keyManager(readKey(keyFile, chain[0].getPublicKey()), chain);
    }
    return builder.build();
  }

  private static X509Certificate[] readCertificates(String file) throws IOException {
    try (InputStream in = Files.newInputStream(Path.of(file))) {
      X509Certificate[] certificates =
          CertificateFactory.getInstance("X.509").generateCertificates(in).toArray(
              new X509Certificate[0]);
      if (certificates.length == 0) {
        throw new IOException("it has none");
      }
      return certificates;
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException("the certificates in " + file + " cannot be read: " + e, e);
    }
  }

  /** Accepts PKCS #8, and the older formats of OpenSSL, which the JDK cannot read. */
  static PrivateKey readKey(String file, PublicKey publicKey) throws IOException {
    try {
      Matcher pem = KEY.matcher(Files.readString(Path.of(file), StandardCharsets.ISO_8859_1));
      if (!pem.find()) {
        throw new IOException("it has no unencrypted key in PEM format");
      }
      byte[] key = Base64.getMimeDecoder().decode(pem.group(2));
      if (pem.group(1) != null) {
        key = der(DER_SEQUENCE, DER_ZERO, algorithmOf(publicKey), der(DER_OCTET_STRING, key));
      }
      return KeyFactory.getInstance(publicKey.getAlgorithm())
          .generatePrivate(new PKCS8EncodedKeySpec(key));
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new IOException("the private key in " + file + " cannot be read: " + e, e);
    }
  }

  /** The AlgorithmIdentifier, which is the first element of a SubjectPublicKeyInfo, and short. */
  private static byte[] algorithmOf(PublicKey key) {
    byte[] info = key.getEncoded();
    int begin = 2 + (info[1] < 0 ? info[1] & 0x7F : 0);
    return Arrays.copyOfRange(info, begin, begin + 2 + info[begin + 1]);
  }

  private static byte[] der(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length > 0xFF) {
      out.write(0x82);
      out.write(length >> 8);
    } else if (length > 0x7F) {
      out.write(0x81);
    }
    out.write(length);
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }
}
