// SPDX-License-Identifier: Apache-2.0
#include "cli/dead_message_store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>
#include <vector>

#include "base/dead_letter_attributes.h"
#include "base/message_names.h"
#include "cli/admin_listing.h"
#include "cli/resources.h"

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
        "dead letter topic {} has no subscription, so nothing keeps its messages; "
        "`sluice subscriptions create` makes one",
        topic);
  }
  return InvalidArgument("dead letter topic {} has several subscriptions; choose with --from: {}",
                         topic, fmt::format("{}", fmt::join(holders, ", ")));
}

}  // namespace

std::string SourceOfDeadMessage(const Json& message) {
  const Json attributes = message.value("attributes", Json::object());
  const std::string name =
      fmt::format("projects/{}/subscriptions/{}",
                  attributes.value(std::string(kDeadLetterProjectAttribute), ""),
                  attributes.value(std::string(kDeadLetterSubscriptionAttribute), ""));
  return SubscriptionName::Parse(name).ok() ? name : std::string();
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
    return InvalidArgument("--group {}: the dead letters of {} have no other group", source,
                           subscription);
  }
  source = subscription;
  return absl::OkStatus();
}

Json DeadMessageStore::Request() const {
  Json request = {{"subscription", holder}};
  if (!search.empty()) request["filter"] = search;
  return request;
}

Status DeadMessageStore::List(std::uint64_t limit,
                              const std::function<void(const Json&)>& each) const {
  std::uint64_t left = kUnlimited;  // counts the messages of other sources too
  return ListAdmin(server, {"messages:peek", "messages", kPageMax, "after"}, Request(), &left,
                   [&](const Json& message) {
                     if (!Selects(SourceOfDeadMessage(message))) return;
                     each(message);
                     if (--limit == 0) left = 0;
                   });
}

StatusOr<Json> DeadMessageStore::Groups() const {
  SLUICE_ASSIGN_OR_RETURN(Json response,
                          PostAdmin(server, "messages:groups", Request(), /*has_timeout=*/false));
  Json selected = Json::array();
  for (const Json& group : response.value("groups", Json::array())) {
    if (Selects(group.value("source", ""))) selected.push_back(group);
  }
  response["groups"] = std::move(selected);
  return response;
}

StatusOr<Json> DeadMessageStore::Get(std::uint64_t id) const {
  const Json request = {
      {"subscription", holder}, {"after", std::to_string(id - 1)}, {"page_size", 1}};
  SLUICE_ASSIGN_OR_RETURN(const Json page, PostAdmin(server, "messages:peek", request));
  for (const Json& message : page.value("messages", Json::array())) {
    const bool is_named = message.value("message_id", "") == std::to_string(id);
    if (is_named && Selects(SourceOfDeadMessage(message))) return StatusOr<Json>(message);
  }
  return NotFound("subscription {} has no dead letter {}", source.empty() ? holder : source, id);
}

}  // namespace sluice::cli
