// SPDX-License-Identifier: Apache-2.0
#include "front/errors_grpc.h"

#include <string>
#include <utility>

#include "absl/strings/cord.h"
#include "api/errors.h"

namespace sluice::front {

net::GrpcStatus ToGrpcStatus(const Status& status) {
  if (status.ok()) return {};
  google::rpc::Status shown = api::ToRpcStatus(status);
  std::string details;
  if (!shown.details().empty()) details = shown.SerializeAsString();
  return {status.code(), std::move(*shown.mutable_message()), std::move(details)};
}

Status FromGrpcStatus(const net::GrpcStatus& status) {
  Status result(status.code, status.message);
  google::rpc::Status shown;
  if (!shown.ParseFromString(status.details)) return result;
  for (const google::protobuf::Any& detail : shown.details()) {
    result.SetPayload(detail.type_url(), absl::Cord(detail.value()));
  }
  return result;
}

}  // namespace sluice::front
