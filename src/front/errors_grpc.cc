// SPDX-License-Identifier: Apache-2.0
#include "front/errors_grpc.h"

#include <string>
#include <utility>

#include "api/errors.h"

namespace sluice::front {

net::GrpcStatus ToGrpcStatus(const Status& status) {
  if (status.ok()) return {};
  google::rpc::Status shown = api::ToRpcStatus(status);
  std::string details;
  if (!shown.details().empty()) details = shown.SerializeAsString();
  return {status.code(), std::move(*shown.mutable_message()), std::move(details)};
}

}  // namespace sluice::front
