// SPDX-License-Identifier: Apache-2.0

import com.google.api.gax.core.NoCredentialsProvider;
import com.google.api.gax.grpc.GrpcTransportChannel;
import com.google.api.gax.rpc.FixedTransportChannelProvider;
import com.google.cloud.pubsub.v1.MessageReceiver;
import com.google.cloud.pubsub.v1.Subscriber;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** The worker of backlog_test.py with Google's Java client. */
final class Worker {
  private Worker() {}

  public static void main(String[] arguments) {
    long seconds = Long.parseLong(arguments[1]);
    Path hurry = Path.of(arguments[2]);
    MessageReceiver receiver = (message, reply) -> {
      System.out.println(message.getData().toStringUtf8());
      try {
        TimeUnit.SECONDS.sleep(Files.exists(hurry) ? 0 : seconds);
        reply.ack();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    };
    ManagedChannel channel = ManagedChannelBuilder.forTarget(System.getenv("PUBSUB_EMULATOR_HOST"))
                                 .usePlaintext()
                                 .build();
    Subscriber.newBuilder("projects/p/subscriptions/" + arguments[0], receiver)
        .setChannelProvider(
            FixedTransportChannelProvider.create(GrpcTransportChannel.create(channel)))
        .setCredentialsProvider(NoCredentialsProvider.create())
        .build()
        .startAsync()
        .awaitTerminated();
  }
}
