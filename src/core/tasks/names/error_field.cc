// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/names/error_field.h"

#include "absl/strings/cord.h"

namespace sluice::core {

namespace {

constexpr char kFieldPayload[] = "sluice/field";

}  // namespace

Status WithField(Status status, std::string_view field) {
  status.SetPayload(kFieldPayload, absl::Cord(std::string(field)));
  return status;
}

std::string TakeField(Status* status) {
  const auto field = status->GetPayload(kFieldPayload);
  if (!field.has_value()) return {};
  status->ErasePayload(kFieldPayload);
  return std::string(*field);
}

}  // namespace sluice::core
