// SPDX-License-Identifier: Apache-2.0
#include "core/error_field.h"

#include <utility>

#include "absl/strings/cord.h"

namespace sluice::core {

namespace {

constexpr char kFieldPayload[] = "sluice/field";

}  // namespace

Status WithField(Status status, std::string_view field) {
  if (status.ok()) return status;  // each new task comes here, and the payload allocates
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
