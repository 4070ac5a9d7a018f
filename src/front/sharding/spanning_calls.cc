// SPDX-License-Identifier: Apache-2.0
#include "front/sharding/spanning_calls.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "front/jobs/service.h"
#include "front/pubsub/service.h"
#include "front/rest/query_fields.h"
#include "front/sharding/gather.h"
#include "front/sharding/page_merge.h"
#include "front/tasks/locations.h"
#include "front/tasks/service.h"

namespace sluice::front::sharding {
namespace {

using google::protobuf::MethodDescriptor;
using Responses = Gather<std::string>::Results;

struct SpanningRule {
  std::string_view method;
  /// The request's field with the parent, and what follows it in the names of the resources. No
  /// field: all shards.
  std::string_view parent_field = {};
  std::string_view collection = {};
  /// Of a list: Listing::method of its page tokens, and its largest page.
  std::string_view listing = {};
  std::int32_t page_max = 0;
};

// clang-format off
constexpr SpanningRule kSpanningRules[] = {
    {"google.cloud.tasks.v2.CloudTasks.ListQueues",      "parent",  "/queues",        "tasks.v2.ListQueues",      kQueuesPageMax},
    {"google.cloud.tasks.v2beta3.CloudTasks.ListQueues", "parent",  "/queues",        "tasks.v2beta3.ListQueues", kQueuesPageMax},
    {"google.cloud.location.Locations.ListLocations",    "name",    "/locations",     "locations.ListLocations",  kLocationsPageMax},
    {"google.pubsub.v1.Publisher.ListTopics",            "project", "/topics",        "ListTopics",               kPubsubPageMax},
    {"google.pubsub.v1.Subscriber.ListSubscriptions",    "project", "/subscriptions", "ListSubscriptions",        kPubsubPageMax},
    {"google.pubsub.v1.Subscriber.ListSnapshots",        "project", "/snapshots",     "ListSnapshots",            kPubsubPageMax},
    {"google.pubsub.v1.SchemaService.ListSchemas",       "parent",  "/schemas",       "ListSchemas",              kPubsubPageMax},
    {"google.cloud.scheduler.v1.CloudScheduler.ListJobs", "parent", "/jobs",          "scheduler.ListJobs",       kJobsPageMax},
    // A location exists if it has a queue. An operation stays where its queue was.
    {"google.cloud.location.Locations.GetLocation",      "name",    "/queues"},
    {"google.longrunning.Operations.GetOperation"},
};
// clang-format on

const SpanningRule* FindRule(const MethodDescriptor& method) {
  const std::string_view name = method.full_name();
  const auto* const found = std::ranges::find(kSpanningRules, name, &SpanningRule::method);
  return found == std::end(kSpanningRules) ? nullptr : found;
}

/// The resource if a shard has it. NOT_FOUND only if every shard says so.
StatusOr<std::string> FirstFound(Responses responses) {
  return *std::ranges::min_element(responses, {}, [](const StatusOr<std::string>& response) {
    return response.ok() ? 0 : absl::IsNotFound(response.status()) ? 2 : 1;
  });
}

/// What merging needs of a request.
struct ListRequest {
  const SpanningRule* rule = nullptr;
  const google::protobuf::Message* response_type = nullptr;
  std::string parent;
  std::string filter;
  std::int32_t page_size = 0;
  bool hides_names = false;
};

ListRequest ReadListRequest(const MethodDescriptor& method, const SpanningRule& rule,
                            google::protobuf::Message& request) {
  const google::protobuf::Descriptor& type = *request.GetDescriptor();
  return {&rule,
          google::protobuf::MessageFactory::generated_factory()->GetPrototype(method.output_type()),
          GetFieldText(request, rule.parent_field),
          type.FindFieldByName("filter") == nullptr ? "" : GetFieldText(request, "filter"),
          request.GetReflection()->GetInt32(request, type.FindFieldByName("page_size")),
          IncludeNames(&request)};
}

StatusOr<std::string> MergeList(const ListRequest& list, const Responses& responses, Time now) {
  Status missing;
  std::vector<Page> pages;
  for (const StatusOr<std::string>& response : responses) {
    if (absl::IsUnavailable(response.status())) {
      missing = Unavailable("the list would be incomplete: {}", Message(response.status()));
      continue;
    }
    SLUICE_RETURN_IF_ERROR(response.status());
    if (!pages.emplace_back(list.response_type->New())->ParseFromString(*response)) {
      return Internal("a shard has returned a malformed page");
    }
  }
  SLUICE_RETURN_IF_ERROR(missing);
  SLUICE_ASSIGN_OR_RETURN(const std::size_t size, PageSize(list.page_size, list.rule->page_max));
  SLUICE_ASSIGN_OR_RETURN(
      const Page page,
      MergePages(pages, {list.rule->listing, list.parent, list.filter}, size, now));
  if (list.hides_names) ClearNames(page.get());
  return page->SerializeAsString();
}

}  // namespace

std::string PathOf(const MethodDescriptor& method) {
  return fmt::format("/{}/{}", method.service()->full_name(), method.name());
}

bool SpanningCalls::Has(const MethodDescriptor& method) { return FindRule(method) != nullptr; }

void SpanningCalls::Run(const MethodDescriptor& method, google::protobuf::Message& request,
                        const Client& client, Done done) const {
  const SpanningRule& rule = *FindRule(method);
  const shards::StatePtr state = parts_.ownership->state();
  const std::string parent = rule.parent_field.empty()
                                 ? ""
                                 : GetFieldText(request, rule.parent_field).append(rule.collection);
  StatusOr<std::vector<std::string>> homes = parts_.links->HomesBelow(*state, parent);
  if (!homes.ok()) return done(homes.status());
  if (parent.empty()) homes = state->list.Names();  // also those that have no pattern any more

  const bool is_lookup = rule.listing.empty();
  Gather<std::string>::Done merge = [done](Responses all) { done(FirstFound(std::move(all))); };
  if (!is_lookup) {
    merge = [list = ReadListRequest(method, rule, request), clock = parts_.clock,
             done = std::move(done)](const Responses& all) {
      done(MergeList(list, all, clock->Now()));
    };
  }
  const Gather<std::string> gather(homes->size(), parts_.worker, std::move(merge), is_lookup);
  // A lookup may end the call, and destroy what belongs to it, before the last shard is asked.
  const std::string bytes = request.SerializeAsString();
  const Client caller = client;  // NOLINT(performance-unnecessary-copy-initialization)
  for (std::size_t i = 0; i < homes->size(); ++i) {
    parts_.links->Call((*homes)[i], PathOf(method), caller, bytes, gather.At(i));
  }
}

}  // namespace sluice::front::sharding
