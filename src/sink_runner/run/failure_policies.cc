// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/failure_policies.h"

#include <fmt/format.h>

#include <string>

namespace sluice::sink_runner {
namespace {

std::string NoTaskCreated(std::uint64_t records, std::string_view singular,
                          std::string_view plural) {
  if (records == 1) return fmt::format("1 record {}, and none became a task", singular);
  return fmt::format("all {} records {}, and none became a task", records, plural);
}

}  // namespace

Status CheckNotAllDropped(std::uint64_t records, std::uint64_t dropped) {
  if (records == 0 || dropped < records) return {};
  return FailedPrecondition("{}: check the input and the options",
                            NoTaskCreated(records, "was dropped", "were dropped"));
}

Status CheckNotAllDeadLetters(std::uint64_t records, std::uint64_t dead_letters,
                              std::string_view destination) {
  if (records == 0 || dead_letters < records) return {};
  return FailedPrecondition("{}; see {}",
                            NoTaskCreated(records, "became a dead letter", "became dead letters"),
                            destination);
}

}  // namespace sluice::sink_runner
