// SPDX-License-Identifier: Apache-2.0
#include "core/missing_name.h"

#include "absl/strings/cord.h"

namespace sluice::core {
namespace {

constexpr char kMissingNamePayload[] = "sluice/missing-name";

}  // namespace

Status WithMissingName(Status error, std::string_view name) {
  error.SetPayload(kMissingNamePayload, absl::Cord(std::string(name)));
  return error;
}

std::string MissingNameOf(const Status& error) {
  return std::string(error.GetPayload(kMissingNamePayload).value_or(absl::Cord()));
}

}  // namespace sluice::core
