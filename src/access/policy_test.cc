// SPDX-License-Identifier: Apache-2.0
#include "access/policy.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "access/roles.h"

namespace sluice::access {
namespace {

constexpr Permission kMayPublish("pubsub.topics.publish");
constexpr Permission kConsume("pubsub.subscriptions.consume");

Binding BindRole(std::string_view role, std::string member, std::string_view resource) {
  return {FindRole(role)->permissions, {std::move(member)}, {*ResourcePattern::Parse(resource)}};
}

TEST(Grants, CombineTheBindingsOfACaller) {
  const std::vector<Binding> bindings = {BindRole("sender", "user:a", "projects/p"),
                                         BindRole("receiver", "group:g", "projects/q"),
                                         BindRole("admin", "user:b", "*")};
  const Grants grants(bindings, {"user:a", {"g"}});
  EXPECT_TRUE(grants.Allow(kMayPublish, "projects/p/topics/t"));
  EXPECT_FALSE(grants.Allow(kMayPublish, "projects/q/topics/t")) << "another role, another project";
  EXPECT_TRUE(grants.Allow(kConsume, "projects/q/subscriptions/s"));
  EXPECT_FALSE(grants.Allow(kConsume, "projects/p/subscriptions/s"));
  EXPECT_TRUE(grants.AllowSomewhere(kConsume));
  EXPECT_FALSE(grants.AllowSomewhere(Permission("sluice.backups.create")));
}

TEST(Grants, NameTheProjectsOfTheirRoles) {
  const std::vector<Binding> bindings = {
      BindRole("sender", "user:a", "projects/p"),
      BindRole("reader", "user:a", "projects/q/topics/t-*"),
      BindRole("reader", "user:a", "projects/shop-*"),
      BindRole("operator", "user:a", "projects/-/serviceAccounts/mail@shop.example"),
      BindRole("roles/iam.serviceAccountUser", "user:a", "*"),
      BindRole("admin", "user:b", "*")};
  const Grants::Projects projects = Grants(bindings, {"user:a", {}}).projects();
  EXPECT_EQ(projects.ids, (std::set<std::string>{"p", "q"}));
  EXPECT_FALSE(projects.is_all);
  EXPECT_TRUE(Grants(bindings, {"user:b", {}}).projects().is_all);
}

TEST(Grants, NobodyMayDoAnythingWithoutABinding) {
  const Grants grants({BindRole("admin", "user:b", "*")}, {"user:a", {}});
  EXPECT_TRUE(grants.empty());
  EXPECT_FALSE(grants.Allow(kMayPublish, "projects/p/topics/t"));
}

TEST(Grants, ABindingNeedsOneOfItsMembersAndOneOfItsResources) {
  Binding binding = BindRole("sender", "user:a", "projects/p");
  binding.members.emplace_back("user:b");
  binding.resources.push_back(*ResourcePattern::Parse("projects/q"));
  for (const char* member : {"user:a", "user:b"}) {
    const Grants grants({binding}, {member, {}});
    EXPECT_TRUE(grants.Allow(kMayPublish, "projects/p") && grants.Allow(kMayPublish, "projects/q"));
    EXPECT_FALSE(grants.Allow(kMayPublish, "projects/r") || grants.Allow(kMayPublish, ""));
  }
  binding.resources.clear();
  EXPECT_FALSE(Grants({binding}, {"user:a", {}}).Allow(kMayPublish, "projects/p"));
  binding.members.clear();
  EXPECT_TRUE(Grants({binding}, {"user:a", {}}).empty());
}

}  // namespace
}  // namespace sluice::access
