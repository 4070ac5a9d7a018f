// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import com.google.cloud.tasks.v2.CreateTaskRequest;
import com.google.cloud.tasks.v2.Task;
import com.google.longrunning.Operation;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Tasks of one key that a single BatchCreateTasks creates in their order. The server ends such a
 * call at the first failure other than ALREADY_EXISTS (src/base/ordered_batch.h). Google's client
 * for Java has no classes for this method, so its messages are made of numbered fields here.
 */
final class TaskBatch {
  private static final int TASKS_MAX = 100; // the service's limit
  private static final String ID_PREFIX = "ordered:";

  // The fields of BatchCreateTasksRequest, of BatchCreateTasksMetadata, and of an entry of a map.
  private static final int PARENT = 1;
  private static final int REQUESTS = 2;
  private static final int REQUEST_ID = 3;
  private static final int FAILED_REQUESTS = 4;
  private static final int KEY = 1;
  private static final int VALUE = 2;

  private final String queue;
  private final int bytesMax;
  private final List<Task> tasks = new ArrayList<>();
  private int bytes;
  private String id = "";

  TaskBatch(String queue, int bytesMax) {
    this.queue = queue;
    this.bytesMax = bytesMax;
  }

  int bytes() {
    return bytes;
  }

  int size() {
    return tasks.size();
  }

  boolean hasRoomFor(Task task) {
    return tasks.size() < TASKS_MAX && bytes + bytesOf(task) <= bytesMax;
  }

  void add(Task task) {
    tasks.add(task);
    bytes += bytesOf(task);
    if (task.getName().isEmpty() && id.isEmpty()) {
      id = UUID.randomUUID().toString();
    }
  }

  private int bytesOf(Task task) {
    return task.getSerializedSize() + queue.length();
  }

  /** Unnamed tasks need an id, and a retry must repeat it so that they are not created again. */
  boolean hasId() {
    return !id.isEmpty();
  }

  UnknownFieldSet request() {
    UnknownFieldSet.Field.Builder requests = UnknownFieldSet.Field.newBuilder();
    for (Task task : tasks) {
      requests.addLengthDelimited(
          CreateTaskRequest.newBuilder().setParent(queue).setTask(task).build().toByteString());
    }
    return UnknownFieldSet.newBuilder()
        .addField(PARENT, text(queue))
        .addField(REQUESTS, requests.build())
        .addField(REQUEST_ID, text(ID_PREFIX + id))
        .build();
  }

  private static UnknownFieldSet.Field text(String value) {
    return UnknownFieldSet.Field.newBuilder()
        .addLengthDelimited(ByteString.copyFromUtf8(value))
        .build();
  }

  /** Returns the status of each task, up to the one that ended the batch. */
  List<Status> outcomes(Operation response) throws InvalidProtocolBufferException {
    if (!response.getDone()
        || !response.getMetadata().getTypeUrl().endsWith(".BatchCreateTasksMetadata")) {
      throw new InvalidProtocolBufferException("the response is not that of an ordered batch");
    }
    Map<Long, Status> failures = new HashMap<>();
    UnknownFieldSet metadata = UnknownFieldSet.parseFrom(response.getMetadata().getValue());
    for (ByteString encoded : metadata.getField(FAILED_REQUESTS).getLengthDelimitedList()) {
      UnknownFieldSet entry = UnknownFieldSet.parseFrom(encoded);
      List<Long> index = entry.getField(KEY).getVarintList();
      com.google.rpc.Status failure = com.google.rpc.Status.parseFrom(
          ByteString.copyFrom(entry.getField(VALUE).getLengthDelimitedList()));
      failures.put(index.isEmpty() ? 0L : index.get(0),
          Status.fromCodeValue(failure.getCode()).withDescription(failure.getMessage()));
    }
    List<Status> outcomes = new ArrayList<>();
    for (long i = 0; i < tasks.size(); i++) {
      Status outcome = failures.getOrDefault(i, Status.OK);
      outcomes.add(outcome);
      if (!Statuses.taskExists(outcome)) {
        break;
      }
    }
    return outcomes;
  }
}
