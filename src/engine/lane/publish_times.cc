// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/publish_times.h"

#include <utility>
#include <variant>

#include "sluice/status.h"

namespace sluice::engine {
namespace {

/// Visits the statistics of subscriptions in `result`, if it has any.
template <typename Visit>
void ForEachSubscription(MessageResult* result, Visit visit) {
  if (auto* all = std::get_if<std::vector<core::SubscriptionStats>>(result)) {
    for (core::SubscriptionStats& each : *all) visit(each);
  } else if (auto* one = std::get_if<core::SubscriptionExplanation>(result)) {
    visit(one->stats);
  }
}

}  // namespace

void PublishTimes::Reply(MessageResult result, Done done) {
  FindPublishTimes read{next_id_++, {}};
  ForEachSubscription(&result, [&read](const core::SubscriptionStats& stats) {
    if (stats.oldest_on_disk == 0) return;
    read.messages.push_back({stats.oldest_topic, stats.oldest_on_disk});
  });
  if (read.messages.empty()) return outbox_.AddReply(std::move(done), Result(std::move(result)));
  waiting_.emplace(read.id, Waiting{std::move(result), std::move(done)});
  reads_.Request(MessageRead(std::move(read)));
}

void PublishTimes::OnRead(const FindPublishTimes& read,
                          const std::vector<std::optional<Time>>& times) {
  const auto found = waiting_.find(read.id);
  SLUICE_CHECK(found != waiting_.end(), "statistics wait for their publish times");
  Waiting waiting = std::move(found->second);
  waiting_.erase(found);
  auto time = times.begin();
  ForEachSubscription(&waiting.result, [&time](core::SubscriptionStats& stats) {
    if (stats.oldest_on_disk != 0) stats.oldest_unacked = *time++;
  });
  outbox_.AddReply(std::move(waiting.done), Result(std::move(waiting.result)));
}

}  // namespace sluice::engine
