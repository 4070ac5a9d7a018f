// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/dead_message_store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>
#include <vector>

#include "base/dead_letter_attributes.h"
#include "base/message_names.h"
#include "base/text.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/public_api.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr std::uint64_t kHoldersNamedMax = 10;

StatusOr<std::string> OnlySubscriptionOf(const PublicApi& service, const std::string& topic) {
  std::vector<std::string> holders;
  std::uint64_t left = kHoldersNamedMax;
  SLUICE_RETURN_IF_ERROR(service.List(topic, "subscriptions", "", &left, [&](const Json& name) {
    holders.push_back(name.get<std::string>());
  }));
  if (holders.size() == 1) return holders.front();
  if (holders.empty()) {
    return FailedPrecondition(
        "dead letter topic {} has no subscription from which to read dead letters; add one with "
        "`sluice subscriptions create`",
        topic);
  }
  return InvalidArgument("dead letter topic {} has several subscriptions; choose with --from: {}",
                         topic, fmt::format("{}", fmt::join(holders, ", ")));
}

}  // namespace

std::string SourceOfDeadMessage(const responses::Message& message) {
  auto attributes = responses::OrEmpty(message.attributes);
  const std::string name = fmt::format("projects/{}/subscriptions/{}",
                                       attributes[std::string(kDeadLetterProjectAttribute)],
                                       attributes[std::string(kDeadLetterSubscriptionAttribute)]);
  return SubscriptionName::Parse(name).ok() ? name : std::string();
}

std::string CheckMessageId(const std::string& text) {
  return ParseNumber<std::uint64_t>(text).value_or(0) > 0
             ? ""
             : fmt::format("\"{}\" is not the ID of a message", text);
}

Status DeadMessageStore::Locate(const std::string& subscription, const std::string& chosen_holder) {
  holder = chosen_holder;
  if (holder.empty()) {
    const PublicApi service(server, PublicApi::kPubsub);
    SLUICE_ASSIGN_OR_RETURN(const Json settings, service.Get(subscription, ""));
    const std::string topic = ValueText(settings, "/deadLetterPolicy/deadLetterTopic", "");
    holder = subscription;
    if (!topic.empty()) {
      SLUICE_ASSIGN_OR_RETURN(holder, OnlySubscriptionOf(service, topic));
    }
  }
  if (holder == subscription) return absl::OkStatus();
  if (!source.empty() && source != subscription) {
    return InvalidArgument(
        "--group {}: you have already selected the dead letters of {}; leave out --group", source,
        subscription);
  }
  source = subscription;
  return absl::OkStatus();
}

Status DeadMessageStore::List(std::uint64_t limit,
                              const std::function<void(const responses::Message&)>& each) const {
  std::uint64_t left = kUnlimited;  // counts the messages of other sources too
  const auto request = NewRequest<requests::PeekMessages>();
  return ListAdmin(server, kPeekMessages, request, &left, [&](const responses::Message& message) {
    if (!Selects(SourceOfDeadMessage(message))) return;
    each(message);
    if (--limit == 0) left = 0;
  });
}

StatusOr<responses::MessageGroups> DeadMessageStore::Groups() const {
  SLUICE_ASSIGN_OR_RETURN(auto response,
                          PostAdmin<responses::MessageGroups>(server, "messages:groups",
                                                              NewRequest<requests::GroupMessages>(),
                                                              /*has_timeout=*/false));
  std::erase_if(response.groups, [this](const auto& group) { return !Selects(group.source); });
  return response;
}

StatusOr<responses::Message> DeadMessageStore::Get(std::uint64_t id) const {
  const requests::PeekMessages request{
      .subscription = holder, .after = std::to_string(id - 1), .page_size = 1};
  SLUICE_ASSIGN_OR_RETURN(const responses::MessagePage page,
                          PostAdmin<responses::MessagePage>(server, "messages:peek", request));
  for (const responses::Message& message : page.messages) {
    const bool is_named = message.message_id == std::to_string(id);
    if (is_named && Selects(SourceOfDeadMessage(message))) return message;
  }
  return NotFound(
      "subscription {0} has no dead letter {1}; if that is the id of the original message, find "
      "its dead letter with `dead-letters list --search {1}`",
      source.empty() ? holder : source, id);
}

}  // namespace sluice::cli
