// SPDX-License-Identifier: Apache-2.0
// Which messages arrive, with what content, in which order, and how many at a time.
#include <algorithm>
#include <map>
#include <set>

#include "conformance/trial.h"

namespace sluice::consumer {
namespace {

using Needs = ConformanceCheck::Needs;

std::vector<std::string> DataOf(const std::vector<Delivery>& deliveries) {
  std::vector<std::string> data;
  data.reserve(deliveries.size());
  for (const Delivery& each : deliveries) data.push_back(each.message.data());
  return data;
}

std::vector<std::string> Numbers(int count) {
  std::vector<std::string> data(static_cast<std::size_t>(count));
  for (int i = 0; i < count; ++i) data[static_cast<std::size_t>(i)] = fmt::format("{}", i);
  return data;
}

// --- Content ---

Status AttributesArriveUnchanged(const ConformanceTarget& target) {
  Trial trial(target, "attributes");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  std::map<std::string, std::string> attributes = {{"empty", ""}, {"traceparent", "00-ab-cd-01"}};
  for (int i = 0; i < 22; ++i) attributes[fmt::format("name {}", i)] = fmt::format("\r\n✓ {}", i);
  SLUICE_ASSIGN_OR_RETURN(const auto ids, trial.Publish({MessageOf("data", attributes)}));
  Inbox inbox(trial);
  SLUICE_ASSIGN_OR_RETURN(const Delivery got, inbox.Next());
  SLUICE_RETURN_IF_ERROR(ExpectEqual("message id", got.message.message_id(), ids[0]));
  SLUICE_RETURN_IF_ERROR(ExpectEqual("data", got.message.data(), "data"));
  SLUICE_RETURN_IF_ERROR(ExpectEqual("ordering key", got.message.ordering_key(), ""));
  if (!got.message.has_publish_time()) return Unexpected("the message has no publish time");
  const std::map<std::string, std::string> received(got.message.attributes().begin(),
                                                    got.message.attributes().end());
  if (received != attributes) {
    return Unexpected("received {} attributes, which differ from the {} published", received.size(),
                      attributes.size());
  }
  return inbox.Acknowledge(got);
}

Status LargeMessagesArrive(const ConformanceTarget& target) {
  Trial trial(target, "large");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  const std::string data(5'000'000, '\xff');
  SLUICE_RETURN_IF_ERROR(trial.PublishData({data}));
  Inbox inbox(trial);
  SLUICE_ASSIGN_OR_RETURN(const Delivery got, inbox.Next());
  SLUICE_RETURN_IF_ERROR(ExpectEqual("equal data", got.message.data() == data, true));
  return inbox.Acknowledge(got);
}

// --- Who gets them ---

Status BacklogWaitsForAReceiver(const ConformanceTarget& target) {
  Trial trial(target, "backlog");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(trial.PublishData(Numbers(32)));
  Inbox inbox(trial);
  SLUICE_ASSIGN_OR_RETURN(const auto got, inbox.Next(32));
  const std::vector<std::string> data = DataOf(got);
  const std::set<std::string> different(data.begin(), data.end());
  SLUICE_RETURN_IF_ERROR(ExpectEqual("different messages", different.size(), 32U));
  SLUICE_RETURN_IF_ERROR(inbox.AcknowledgeAll(got));
  return inbox.ExpectNothing();
}

Status EachSubscriptionGetsEachMessage(const ConformanceTarget& target) {
  Trial trial(target, "fan-out");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  pubsub::Subscription second;
  second.set_name(trial.SubscriptionName("s2"));
  SLUICE_RETURN_IF_ERROR(trial.Subscribe(second));
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"one"}));
  for (const char* id : {"s", "s2"}) {
    Inbox inbox(trial, {.subscription = trial.SubscriptionName(id)});
    SLUICE_ASSIGN_OR_RETURN(const Delivery got, inbox.Next());
    SLUICE_RETURN_IF_ERROR(ExpectEqual("data", got.message.data(), "one"));
    SLUICE_RETURN_IF_ERROR(inbox.Acknowledge(got));
  }
  return absl::OkStatus();
}

Status ReceiversShareASubscription(const ConformanceTarget& target) {
  Trial trial(target, "share");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  Inbox one(trial, {.messages_max = 1});
  Inbox two(trial, {.messages_max = 1}, trial.Reconnect());
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"a", "b"}));
  SLUICE_ASSIGN_OR_RETURN(const Delivery first, one.Next());
  SLUICE_ASSIGN_OR_RETURN(const Delivery second, two.Next());
  if (first.message.data() == second.message.data()) {
    return Unexpected("both receivers got \"{}\"", first.message.data());
  }
  SLUICE_RETURN_IF_ERROR(one.Acknowledge(first));
  return two.Acknowledge(second);
}

Status FilterSelectsMessages(const ConformanceTarget& target) {
  Trial trial(target, "filter");
  pubsub::Subscription settings;
  settings.set_filter("attributes.region = \"eu\"");
  SLUICE_RETURN_IF_ERROR(trial.Begin(settings));
  SLUICE_RETURN_IF_ERROR(trial
                             .Publish({MessageOf("no", {{"region", "us"}}),
                                       MessageOf("yes", {{"region", "eu"}}), MessageOf("no")})
                             .status());
  Inbox inbox(trial);
  SLUICE_ASSIGN_OR_RETURN(const Delivery got, inbox.Next());
  SLUICE_RETURN_IF_ERROR(ExpectEqual("data", got.message.data(), "yes"));
  SLUICE_RETURN_IF_ERROR(inbox.Acknowledge(got));
  return inbox.ExpectNothing();
}

Status OrderingKeysKeepTheirOrder(const ConformanceTarget& target) {
  constexpr int kMessages = 8;
  const std::vector<std::string> keys = {"a", "b", "c"};
  Trial trial(target, "order");
  pubsub::Subscription settings;
  settings.set_enable_message_ordering(true);
  SLUICE_RETURN_IF_ERROR(trial.Begin(settings));
  for (int i = 0; i < kMessages; ++i) {
    for (const std::string& key : keys) {
      SLUICE_RETURN_IF_ERROR(trial.PublishData({fmt::format("{}", i)}, key));
    }
  }
  Inbox inbox(trial);
  std::map<std::string, std::vector<std::string>> by_key;
  for (std::size_t i = 0; i < kMessages * keys.size(); ++i) {
    SLUICE_ASSIGN_OR_RETURN(const Delivery got, inbox.Next());
    by_key[got.message.ordering_key()].push_back(got.message.data());
    SLUICE_RETURN_IF_ERROR(inbox.Acknowledge(got));
  }
  SLUICE_RETURN_IF_ERROR(ExpectEqual("keys", by_key.size(), keys.size()));
  for (const auto& [key, data] : by_key) {
    if (data != Numbers(kMessages)) return Unexpected("the order of the key \"{}\" is lost", key);
  }
  const auto properties = inbox.receiver().properties();
  return ExpectEqual("ordered", properties && properties->is_ordered, true);
}

// --- How many ---

Status HeldMessagesAreLimited(const ConformanceTarget& target) {
  Trial trial(target, "held");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(trial.PublishData(Numbers(25)));
  Inbox inbox(trial, {.messages_max = 10});
  SLUICE_ASSIGN_OR_RETURN(const auto got, inbox.Next(10));
  SLUICE_RETURN_IF_ERROR(inbox.ExpectNothing());
  SLUICE_RETURN_IF_ERROR(inbox.AcknowledgeAll(got));
  SLUICE_ASSIGN_OR_RETURN(const auto more, inbox.Next(10));
  SLUICE_RETURN_IF_ERROR(inbox.ExpectNothing());
  return inbox.AcknowledgeAll(more);
}

Status HeldBytesAreLimited(const ConformanceTarget& target) {
  constexpr std::size_t kBytes = 100'000;
  Trial trial(target, "bytes");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  for (int i = 0; i < 8; ++i) {
    SLUICE_RETURN_IF_ERROR(trial.PublishData({std::string(kBytes, 'x')}));
  }
  Inbox inbox(trial, {.bytes_max = 2 * kBytes + kBytes / 2});
  SLUICE_ASSIGN_OR_RETURN(auto got, inbox.Next(2));
  trial.Pass(kQuiet);
  // One more message may arrive, since the limit is checked before it.
  auto more = inbox.receiver().Take(8);
  if (more.size() > 1) return Unexpected("{} messages arrived despite the limit", more.size() + 2);
  std::move(more.begin(), more.end(), std::back_inserter(got));
  SLUICE_RETURN_IF_ERROR(inbox.AcknowledgeAll(got));
  for (std::size_t left = 8 - got.size(); left > 0; --left) {
    SLUICE_ASSIGN_OR_RETURN(const Delivery next, inbox.Next());
    SLUICE_RETURN_IF_ERROR(inbox.Acknowledge(next));
  }
  return absl::OkStatus();
}

constexpr ConformanceCheck kDeliveryChecks[] = {
    {.name = "attributes arrive unchanged", .run = AttributesArriveUnchanged},
    {.name = "large messages arrive", .run = LargeMessagesArrive},
    {.name = "a backlog waits for a receiver", .run = BacklogWaitsForAReceiver},
    {.name = "each subscription gets each message", .run = EachSubscriptionGetsEachMessage},
    {.name = "receivers share a subscription",
     .needs = Needs::kFlowControl,
     .run = ReceiversShareASubscription},
    {.name = "a filter selects messages", .needs = Needs::kFilters, .run = FilterSelectsMessages},
    {.name = "ordering keys keep their order", .run = OrderingKeysKeepTheirOrder},
    {.name = "held messages are limited",
     .needs = Needs::kFlowControl,
     .run = HeldMessagesAreLimited},
    {.name = "held bytes are limited", .needs = Needs::kFlowControl, .run = HeldBytesAreLimited},
};

}  // namespace

std::span<const ConformanceCheck> DeliveryChecks() { return kDeliveryChecks; }

}  // namespace sluice::consumer
