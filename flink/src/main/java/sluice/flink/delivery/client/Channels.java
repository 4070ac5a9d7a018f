// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.auth.Credentials;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import sluice.flink.options.ServerAddress;

/**
 * The gRPC channels to one service, with their credentials and their I/O thread. That thread uses
 * Java's NIO instead of Netty's epoll, and also runs callbacks and retries.
 */
final class Channels implements AutoCloseable {
  private static final long KEEPALIVE_SECONDS = 30;
  private static final long CLOSE_SECONDS = 10;
  private static final long RECONNECT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Keeps requests on the heap: a TaskManager has little direct memory to spare. */
  private static final ByteBufAllocator ALLOCATOR = new PooledByteBufAllocator(false);

  private final Credentials credentials;
  private final EventLoopGroup loop;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private long reconnectedAtNanos = System.nanoTime() - RECONNECT_NANOS;

  /** A channel connects with its first call. */
  Channels(ServiceSettings service, int count) throws IOException {
    credentials = service.credentials(System.getenv());
    SslContext tls = service.tls(System.getenv());
    NettyChannelBuilder builder = builderFor(service.address);
    loop = new NioEventLoopGroup(1, new DefaultThreadFactory("sluice-sink-io", true));
    try {
      builder.eventLoopGroup(loop)
          .channelType(NioSocketChannel.class, InetSocketAddress.class)
          .withOption(ChannelOption.ALLOCATOR, ALLOCATOR)
          .directExecutor()
          .disableRetry()
          .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
          .maxInboundMetadataSize(Integer.MAX_VALUE);
      if (tls == null) {
        builder.usePlaintext();
      } else {
        builder.sslContext(tls);
      }
      while (channels.size() < count) {
        channels.add(builder.build());
      }
    } catch (RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  private static NettyChannelBuilder builderFor(ServerAddress address) throws IOException {
    if (!address.host().contains("_")) {
      return NettyChannelBuilder.forAddress(address.host(), address.port());
    }
    // gRPC's resolver rejects such names, which containers often have. They are resolved once.
    InetAddress host =
        InetAddress.getByAddress(InetAddress.getAllByName(address.host())[0].getAddress());
    return NettyChannelBuilder.forAddress(new InetSocketAddress(host, address.port()))
        .overrideAuthority(address.hostPort());
  }

  List<ManagedChannel> all() {
    return channels;
  }

  /** Null if calls carry none. */
  Credentials credentials() {
    return credentials;
  }

  ScheduledExecutorService executor() {
    return loop;
  }

  /**
   * Makes the next call connect again. Otherwise it would fail at once during gRPC's own backoff,
   * and use up its retries although the server is back.
   */
  void reconnectIfFailed(ManagedChannel channel) {
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE && mayReconnect()) {
      channels.stream()
          .filter(each -> each.getState(false) == ConnectivityState.TRANSIENT_FAILURE)
          .forEach(ManagedChannel::enterIdle);
    }
  }

  private synchronized boolean mayReconnect() {
    long now = System.nanoTime();
    if (now - reconnectedAtNanos < RECONNECT_NANOS) {
      return false;
    }
    reconnectedAtNanos = now;
    return true;
  }

  /**
   * Cancels the calls in flight. Waits for the thread, since Flink closes the class loader next.
   */
  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    boolean wasInterrupted = Thread.interrupted();
    Deadline deadline = Deadline.after(CLOSE_SECONDS, TimeUnit.SECONDS);
    try {
      for (ManagedChannel channel : channels) {
        channel.awaitTermination(
            deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      wasInterrupted = true;
    }
    loop.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS)
        .awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
