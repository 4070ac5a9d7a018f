// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import io.grpc.Status;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;

/** Classifies and describes failed calls. */
final class Statuses {
  private static final Set<Status.Code> TRANSIENT = EnumSet.of(Status.Code.UNAVAILABLE,
      Status.Code.DEADLINE_EXCEEDED, Status.Code.RESOURCE_EXHAUSTED, Status.Code.INTERNAL);

  private Statuses() {}

  /**
   * A lost connection is UNAVAILABLE, whatever gRPC calls it. So is CANCELLED, which servers send
   * while they shut down: the results of calls that the sink cancels itself are ignored.
   */
  static Status of(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    boolean isLost = status.getCode() == Status.Code.CANCELLED
        || (status.getCode() == Status.Code.UNKNOWN && status.getCause() instanceof IOException);
    return isLost
        ? Status.UNAVAILABLE.withDescription(status.getDescription()).withCause(status.getCause())
        : status;
  }

  /** For Cloud Tasks. UNKNOWN with "oauth2" is a proxy's failure to fetch a token. */
  static boolean isTransient(Status status) {
    return TRANSIENT.contains(status.getCode())
        || (status.getCode() == Status.Code.UNKNOWN
            && String.valueOf(status.getDescription()).contains("oauth2"));
  }

  static boolean taskExists(Status status) {
    return status.isOk() || status.getCode() == Status.Code.ALREADY_EXISTS;
  }

  /** The codes on which Google's clients retry a publish. */
  static boolean isTransientForPublish(Status status) {
    return TRANSIENT.contains(status.getCode()) || status.getCode() == Status.Code.ABORTED
        || status.getCode() == Status.Code.UNKNOWN;
  }

  /**
   * Whether a Sluice server lacks a secret that the task's header Sluice-Sign names. The message
   * contains the name of the secret and nothing else of the task.
   */
  static boolean isUnknownSecret(Status status) {
    return status.getCode() == Status.Code.FAILED_PRECONDITION
        && String.valueOf(status.getDescription())
               .contains("dispatch.signing_secrets has no secret");
  }

  static String describe(Status status) {
    return status.getCode() + (status.getDescription() == null ? "" : " " + status.getDescription())
        + (status.getCause() == null ? "" : " (" + status.getCause() + ")");
  }

  static String errorCounter(Status status) {
    return "errorClass." + status.getCode() + ".errors";
  }
}
