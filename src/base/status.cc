// SPDX-License-Identifier: Apache-2.0
#include "sluice/status.h"

#include <cstdlib>
#include <string>

#include "absl/strings/cord.h"
#include "base/fatal_message.h"
#include "base/printable.h"

namespace sluice {

Status WithMessage(const Status& error, std::string_view message) {
  Status changed(error.code(), {message.data(), message.size()});
  error.ForEachPayload([&changed](const auto& type_url, const absl::Cord& payload) {
    changed.SetPayload(type_url, payload);
  });
  return changed;
}

Status WithPrefix(std::string_view prefix, const Status& error) {
  return WithMessage(error, fmt::format("{}: {}", prefix, Message(error)));
}

void CheckFailed(std::string_view file, int line, std::string_view condition,
                 std::string_view message) {
  WriteFatalMessage(
      fmt::format("FATAL {}:{}: {}: {}\n", file, line, condition, Printable(message)));
  std::abort();
}

}  // namespace sluice
