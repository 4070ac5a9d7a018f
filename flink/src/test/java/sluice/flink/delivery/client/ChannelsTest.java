// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Java delivery verifies the certificate of the server. */
@Timeout(120)
class ChannelsTest {
  @TempDir Path folder;

  /** Writes NAME.pem, which is its own issuer, and NAME.key. Returns the certificate. */
  private String selfSigned(String name, String host) throws Exception {
    ProcessBuilder openssl = new ProcessBuilder("openssl", "req", "-x509", "-newkey", "ec",
        "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=" + name, "-addext",
        "subjectAltName=" + host, "-keyout", name + ".key", "-out", name + ".pem");
    assertEquals(0, openssl.directory(folder.toFile()).start().waitFor());
    return Files.readString(folder.resolve(name + ".pem"));
  }

  private ConnectivityState connectTo(String name, Path roots) throws Exception {
    SslContextBuilder tls = SslContextBuilder.forServer(
        folder.resolve(name + ".pem").toFile(), folder.resolve(name + ".key").toFile());
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0))
            .sslContext(GrpcSslContexts.configure(tls, SslProvider.JDK).build())
            .build()
            .start();
    Map<String, String> options = Map.of("endpoint", "127.0.0.1:" + server.getPort(), "tls", "true",
        "tls-root-file", roots.toString());
    try (Channels channels = new Channels(new ServiceSettings(new OptionReader(options), ""), 1)) {
      ManagedChannel channel = channels.all().get(0);
      ConnectivityState state = channel.getState(true);
      while (state != ConnectivityState.READY && state != ConnectivityState.TRANSIENT_FAILURE) {
        CountDownLatch changed = new CountDownLatch(1);
        channel.notifyWhenStateChanged(state, changed::countDown);
        changed.await();
        state = channel.getState(true);
      }
      return state;
    } finally {
      server.shutdownNow().awaitTermination();
    }
  }

  @Test
  void aServerNeedsTheRightNameAndATrustedIssuer() throws Exception {
    Path roots = Files.writeString(folder.resolve("roots.pem"),
        selfSigned("right", "IP:127.0.0.1") + selfSigned("misnamed", "DNS:other.test"));
    selfSigned("stranger", "IP:127.0.0.1");
    assertEquals(ConnectivityState.READY, connectTo("right", roots));
    assertEquals(ConnectivityState.TRANSIENT_FAILURE, connectTo("misnamed", roots));
    assertEquals(ConnectivityState.TRANSIENT_FAILURE, connectTo("stranger", roots));
  }
}
