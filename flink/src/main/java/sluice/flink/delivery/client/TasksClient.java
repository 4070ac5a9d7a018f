// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.api.core.ApiFuture;
import com.google.api.core.ApiFutureCallback;
import com.google.api.core.ApiFutures;
import com.google.api.core.ListenableFutureToApiFuture;
import com.google.api.gax.core.FixedCredentialsProvider;
import com.google.api.gax.core.FixedExecutorProvider;
import com.google.api.gax.grpc.GrpcCallContext;
import com.google.api.gax.grpc.GrpcTransportChannel;
import com.google.api.gax.retrying.RetrySettings;
import com.google.api.gax.rpc.FixedTransportChannelProvider;
import com.google.api.gax.rpc.StubSettings;
import com.google.api.gax.rpc.UnaryCallSettings;
import com.google.cloud.tasks.v2.CreateTaskRequest;
import com.google.cloud.tasks.v2.Task;
import com.google.cloud.tasks.v2.stub.CloudTasksStub;
import com.google.cloud.tasks.v2.stub.CloudTasksStubSettings;
import com.google.cloud.tasks.v2beta3.GetQueueRequest;
import com.google.cloud.tasks.v2beta3.Queue;
import com.google.longrunning.Operation;
import com.google.protobuf.Empty;
import com.google.protobuf.FieldMask;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.auth.MoreCallCredentials;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Google's stubs for Cloud Tasks, one for each channel. Their own retries are off: a call is one
 * attempt. Any thread may call; callbacks run on the I/O thread, or at once.
 */
final class TasksClient implements AutoCloseable {
  // The request is an Empty that carries the fields of TaskBatch.
  private static final MethodDescriptor<Empty, Operation> BATCH_CREATE_TASKS =
      MethodDescriptor
          .newBuilder(ProtoUtils.marshaller(Empty.getDefaultInstance()),
              ProtoUtils.marshaller(Operation.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("google.cloud.tasks.v2.CloudTasks/BatchCreateTasks")
          .build();
  // With this mask, anyone who may create tasks learns whether the queue is ordered.
  static final FieldMask ORDER_QUESTION =
      FieldMask.newBuilder().addPaths("http_target.header_overrides").build();

  private final Channels channels;
  private final List<CloudTasksStub> stubs = new ArrayList<>();
  private final AtomicInteger next = new AtomicInteger();
  private final AtomicLong operations;
  private final AtomicLong operationMillis;

  private TasksClient(Channels channels, SinkSettings settings, MetricSet metrics)
      throws IOException {
    this.channels = channels;
    for (ManagedChannel channel : channels.all()) {
      CloudTasksStubSettings.Builder builder = CloudTasksStubSettings.newBuilder();
      configure(builder, builder.createTaskSettings(), channel);
      stubs.add(builder.build().createStub());
    }
    operations = settings.countsCalls ? metrics.counter("rpcMethod.CreateTask.operations")
                                      : new AtomicLong();
    operationMillis = settings.countsCalls
        ? metrics.counter("rpcMethod.CreateTask.operationTimeMillis")
        : new AtomicLong();
  }

  static TasksClient open(SinkSettings settings, MetricSet metrics) throws IOException {
    Channels channels = new Channels(settings.service, settings.channels);
    try {
      return new TasksClient(channels, settings, metrics);
    } catch (Throwable e) {
      channels.close();
      throw e;
    }
  }

  /** The stub then owns nothing that would have to be closed. */
  private void configure(StubSettings.Builder<?, ?> stub, UnaryCallSettings.Builder<?, ?> method,
      ManagedChannel channel) {
    stub.setTransportChannelProvider(
        FixedTransportChannelProvider.create(GrpcTransportChannel.create(channel)));
    stub.setCredentialsProvider(FixedCredentialsProvider.create(channels.credentials()));
    stub.setBackgroundExecutorProvider(FixedExecutorProvider.create(channels.executor()));
    stub.setStreamWatchdogProvider(null);
    method.setRetryableCodes(Set.of()).setRetrySettings(
        RetrySettings.newBuilder().setMaxAttempts(1).build());
  }

  ScheduledExecutorService executor() {
    return channels.executor();
  }

  void create(String queue, Task task, Deadline deadline, Consumer<Status> done) {
    int index = Math.floorMod(next.getAndIncrement(), stubs.size());
    channels.reconnectIfFailed(channels.all().get(index));
    CreateTaskRequest request =
        CreateTaskRequest.newBuilder().setParent(queue).setTask(task).build();
    long begin = System.nanoTime();
    whenDone(stubs.get(index).createTaskCallable().futureCall(request, until(deadline)),
        (created, status) -> {
          countCreates(1, begin);
          done.accept(status);
        });
  }

  /** Passes on the status of the call, and after a success the outcomes of the tasks. */
  void create(TaskBatch batch, Deadline deadline, BiConsumer<Status, List<Status>> done) {
    ManagedChannel channel =
        channels.all().get(Math.floorMod(next.getAndIncrement(), stubs.size()));
    channels.reconnectIfFailed(channel);
    CallOptions options = CallOptions.DEFAULT.withDeadline(deadline).withCallCredentials(
        channels.credentials() == null ? null : MoreCallCredentials.from(channels.credentials()));
    Empty request = Empty.newBuilder().setUnknownFields(batch.request()).build();
    long begin = System.nanoTime();
    whenDone(new ListenableFutureToApiFuture<>(ClientCalls.futureUnaryCall(
                 channel.newCall(BATCH_CREATE_TASKS, options), request)),
        (response, received) -> {
          Status status = received;
          List<Status> outcomes = List.of();
          try {
            outcomes = status.isOk() ? batch.outcomes(response) : outcomes;
          } catch (InvalidProtocolBufferException e) {
            status = Status.UNIMPLEMENTED.withCause(e);
          }
          countCreates(Statuses.isTransient(status) ? 1 : outcomes.size(), begin);
          done.accept(status, outcomes);
        });
  }

  private void countCreates(int count, long beginNanos) {
    operations.addAndGet(count);
    operationMillis.addAndGet(
        count * TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNanos));
  }

  /**
   * Reads a queue with v2beta3, because only that version reports how long the queue keeps the
   * names of deleted tasks. An empty mask reads all fields. The queue is null after a failure.
   */
  void readQueue(String queue, FieldMask mask, Deadline deadline, BiConsumer<Queue, Status> done)
      throws IOException {
    ManagedChannel channel = channels.all().get(0);
    channels.reconnectIfFailed(channel);
    var builder = com.google.cloud.tasks.v2beta3.stub.CloudTasksStubSettings.newBuilder();
    configure(builder, builder.getQueueSettings(), channel);
    GetQueueRequest.Builder request = GetQueueRequest.newBuilder().setName(queue);
    if (mask.getPathsCount() > 0) {
      request.setReadMask(mask);
    }
    whenDone(builder.build().createStub().getQueueCallable().futureCall(
                 request.build(), until(deadline)),
        done);
  }

  private static GrpcCallContext until(Deadline deadline) {
    return GrpcCallContext.createDefault().withCallOptions(
        CallOptions.DEFAULT.withDeadline(deadline));
  }

  private static <R> void whenDone(ApiFuture<R> future, BiConsumer<R, Status> done) {
    ApiFutures.addCallback(future, new ApiFutureCallback<R>() {
      @Override
      public void onSuccess(R response) {
        done.accept(response, Status.OK);
      }

      @Override
      public void onFailure(Throwable failure) {
        done.accept(null, Statuses.of(failure));
      }
    }, Runnable::run);
  }

  @Override
  public void close() {
    channels.close();
  }
}
