// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/late_work.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <variant>

#include "engine/client_wait.h"

namespace sluice::engine {
namespace {

constexpr std::chrono::nanoseconds kOrdinaryWaitMax = std::chrono::seconds(1);
/// Under overload, the lane would otherwise always work on calls that are about to expire, and
/// their responses would come too late. The reserve is smaller for a short deadline.
constexpr std::chrono::nanoseconds kResponseReserveMax = std::chrono::seconds(1);
constexpr int kDeadlinePerResponseReserve = 10;

bool MayBeLeftOut(const Command& command) {
  if (std::holds_alternative<CreateTask>(command) || std::holds_alternative<CreateTasks>(command))
    return true;
  const auto* const publish = std::get_if<Publish>(std::get_if<MessageCommand>(&command));
  if (publish == nullptr) return false;
  for (std::size_t i = 0; i < publish->messages->count(); ++i) {
    if (!publish->messages->At(i).ordering_key().empty()) return false;
  }
  return true;
}

}  // namespace

Status CheckNotTooLate(const Command& command, env::MonotonicTime now) {
  const ClientWait* const client = command.client;
  if (client == nullptr || now - client->since <= kOrdinaryWaitMax || !MayBeLeftOut(command))
    return {};
  const auto waited_ms = (now - client->since) / std::chrono::milliseconds(1);
  if (now >= client->deadline) {
    return absl::DeadlineExceededError(fmt::format(
        "the call was not carried out, because its deadline passed while it waited for {} ms",
        waited_ms));
  }
  const env::MonotonicTime left_at = client->left_at;
  if (left_at != ClientWait::kNever && left_at - client->since > kOrdinaryWaitMax) {
    return Cancelled(
        "the call was not carried out, because its client left while it waited for {} ms",
        waited_ms);
  }
  const std::chrono::nanoseconds reserve = std::min<std::chrono::nanoseconds>(
      kResponseReserveMax, (client->deadline - client->since) / kDeadlinePerResponseReserve);
  if (client->deadline - now >= reserve) return {};
  return ResourceExhausted(
      "the server is overloaded: the call has waited for {} ms, and too little of its deadline is "
      "left: retry with backoff",
      waited_ms);
}

}  // namespace sluice::engine
