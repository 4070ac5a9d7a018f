// SPDX-License-Identifier: Apache-2.0
// Every served method must be routed by its resource, span the shards, or be listed here as local.
// A method that is none of these would silently run on whichever shard received it.

#include <google/api/annotations.pb.h>
#include <google/cloud/scheduler/v1/cloudscheduler.pb.h>
#include <google/protobuf/descriptor.h>
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "access/call_rules.h"
#include "front/sharding/request_resource.h"
#include "front/sharding/spanning_calls.h"

namespace sluice::front::sharding::served_methods_test {
namespace {

using google::protobuf::MethodDescriptor;
using Fields = std::vector<std::pair<std::string, std::string>>;

/// The responses of these depend on no resource.
bool IsLocal(std::string_view service, std::string_view method) {
  const std::set<std::string_view> local = {
      "GetCmekConfig",   "UpdateCmekConfig", "ListOperations",
      "DeleteOperation", "CancelOperation",  "WaitOperation",
      "ValidateSchema",  "GetProject",       "GetProjectBillingInfo"};
  return service.starts_with("grpc.") || local.contains(method);
}

/// The fields with which a client names the resource. Most methods have them in their REST path.
Fields NamingFields(const MethodDescriptor& method) {
  if (method.name() == "CreateQueue") return {{"queue.name", "projects/*/locations/*/queues/*"}};
  if (method.name() == "CreateJob") return {{"job.name", "projects/*/locations/*/jobs/*"}};
  if (method.name() == "CreateSchema") return {{"parent", "projects/*"}, {"schema_id", "*"}};
  if (method.name() == "ValidateMessage") return {{"name", "projects/*/schemas/*"}};
  if (method.name() == "StreamingPull") return {{"subscription", "projects/*/subscriptions/*"}};
  if (method.service()->name() == "IAMPolicy") return {{"resource", "projects/*/topics/*"}};
  const google::api::HttpRule& http = method.options().GetExtension(google::api::http);
  const std::string path = http.get() + http.put() + http.post() + http.patch() + http.delete_();
  const std::vector<std::string> parts = absl::StrSplit(path, absl::ByAnyChar("{=}"));
  return parts.size() < 3 ? Fields() : Fields{{parts[1], parts[2]}};
}

bool IsRouted(const MethodDescriptor& method) {
  const std::unique_ptr<google::protobuf::Message> request(
      google::protobuf::MessageFactory::generated_factory()
          ->GetPrototype(method.input_type())
          ->New());
  for (const auto& [path, form] : NamingFields(method)) {
    google::protobuf::Message* message = request.get();
    for (const auto name : absl::StrSplit(path, '.')) {
      const auto* field = message->GetDescriptor()->FindFieldByName(std::string(name));
      if (field->message_type() != nullptr) {
        message = message->GetReflection()->MutableMessage(message, field);
      } else {
        message->GetReflection()->SetString(message, field,
                                            absl::StrReplaceAll(form, {{"*", "abc"}}));
      }
    }
  }
  return !RequestResource(*method.input_type()).Find(request->SerializeAsString()).empty();
}

TEST(ServedMethods, AreRoutedOrSpanningOrLocal) {
  google::protobuf::LinkMessageReflection<google::cloud::scheduler::v1::CreateJobRequest>();
  // A served method without a row in these rules does not compile.
  for (const ::sluice::access::ServiceRules& rules : ::sluice::access::kServiceRules) {
    const auto* service = google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(
        std::string(rules.service));
    for (const auto& rule : rules.calls) {
      if (IsLocal(rules.service, rule.method)) continue;
      ASSERT_NE(service, nullptr) << rules.service;
      const MethodDescriptor* method = service->FindMethodByName(std::string(rule.method));
      if (method == nullptr) continue;  // the versions of an API share their rules
      EXPECT_NE(SpanningCalls::Has(*method), IsRouted(*method)) << method->full_name();
    }
  }
}

}  // namespace
}  // namespace sluice::front::sharding::served_methods_test
