// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/iam_policy.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "front/access/stored_policies.h"
#include "front/tasks/iam_policy_rules.h"

namespace sluice::front::iam_policy_test {
namespace {

using google::iam::v1::Policy;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::MatchesRegex;

constexpr const char* kConditional =
    "version: 3 bindings { role: 'roles/viewer' members: 'user:a@b' condition { title: '1' } } "
    "bindings { role: 'roles/viewer' members: 'user:c@d' condition { title: '2' } }";

Policy Read(const std::string& text) {
  Policy policy;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &policy)) << text;
  return policy;
}

Policy Binding(std::string_view role, std::string_view member) {
  return Read(fmt::format("bindings {{ role: '{}' members: '{}' }}", role, member));
}

class IamPolicy : public ::testing::Test, public Compatibility::Observer {
 public:
  void OnWouldRefuse(std::string_view rule, std::string_view /*reason*/) override {
    reported_.emplace_back(rule);
  }
  void OnWouldDiffer(std::string_view rule, std::string_view /*reason*/) override {
    ADD_FAILURE() << rule;
  }

 protected:
  StatusOr<Policy> Change(const Policy& stored, const Policy& given, bool is_strict = false) {
    google::iam::v1::SetIamPolicyRequest request;
    *request.mutable_policy() = given;
    reported_.clear();
    return ChangePolicy(stored, request, Compatibility(is_strict, this));
  }
  void ExpectRefusedOnlyIfStrict(const Policy& given, const std::string& rule) {
    SCOPED_TRACE(given.ShortDebugString());
    EXPECT_TRUE(absl::IsInvalidArgument(Change({}, given, true).status()));
    EXPECT_TRUE(Change({}, given).ok());
    EXPECT_THAT(reported_, ElementsAre(rule));
  }
  Status TestPermissions(std::initializer_list<const char*> names,
                         bool (*applies)(std::string_view), bool is_strict) {
    google::iam::v1::TestIamPermissionsRequest request;
    for (const char* name : names) request.add_permissions(name);
    reported_.clear();
    return CheckTestedPermissions(request, applies, Compatibility(is_strict, this));
  }

  std::vector<std::string> reported_;
};

TEST_F(IamPolicy, BindingsAreMergedAndSortedAndEmptyOnesDropped) {
  const Policy given = Read(
      "version: 3 bindings { role: 'roles/b' members: 'user:z@h' members: 'user:y@h' } "
      "bindings { role: 'roles/empty' condition {} } bindings {} "
      "bindings { role: 'roles/a' members: 'allUsers' } "
      "bindings { role: 'roles/b' members: 'user:x@h' members: 'user:y@h' }");
  const Policy expected = Read(
      "version: 1 bindings { role: 'roles/a' members: 'allUsers' } "
      "bindings { role: 'roles/b' members: 'user:x@h' members: 'user:y@h' members: 'user:z@h' }");
  for (const bool is_strict : {false, true}) {
    EXPECT_EQ(Change({}, given, is_strict).value_or(Policy()).DebugString(),
              expected.DebugString());
    EXPECT_THAT(reported_, IsEmpty());
  }
}

TEST_F(IamPolicy, MalformedRolesAreRefusedInStrictMode) {
  for (const char* role :
       {"roles/pubsub.viewer", "projects/p/roles/my_role", "organizations/1/roles/r"}) {
    EXPECT_TRUE(Change({}, Binding(role, "allUsers"), true).ok()) << role;
  }
  for (const char* role : {"sender", "roles/", "roles/a b", "roles/a/b", "Roles/viewer",
                           "projects/p", "projects//roles/r", "folders/1/roles/r"}) {
    ExpectRefusedOnlyIfStrict(Binding(role, "allUsers"), "iam-role");
  }
}

TEST_F(IamPolicy, MalformedMembersAreRefusedInStrictMode) {
  for (const char* member :
       {"allAuthenticatedUsers", "user:a.b+c@d.example", "group:g@h", "domain:shop.example",
        "serviceAccount:s@p.iam.gserviceaccount.com", "serviceAccount:p.svc.id.goog[space/name]",
        "deleted:user:a@b?uid=1", "projectOwner:p", "principalSet://iam.googleapis.com/pool/*"}) {
    EXPECT_TRUE(Change({}, Binding("roles/viewer", member), true).ok()) << member;
  }
  for (const char* member : {"", "a@b", "allusers", "robot:a@b", "user:", "user:a", "user:@b",
                             "user:a@", "user: a@b", "user:a@b@c", "domain:", "principal://"}) {
    ExpectRefusedOnlyIfStrict(Binding("roles/viewer", member), "iam-member");
  }
}

TEST_F(IamPolicy, ConditionsAreRefusedInStrictMode) {
  ExpectRefusedOnlyIfStrict(Read(kConditional), "iam-condition");
}

TEST_F(IamPolicy, StrictModeRefusesOnlyWhatAChangeAdds) {
  const Policy stored =
      Read(std::string(kConditional) + "bindings { role: 'sender' members: 'm' }");
  Policy given = stored;
  given.MergeFrom(Binding("roles/editor", "user:e@f"));
  EXPECT_EQ(Change(stored, given, true).value_or(Policy()).bindings_size(), 4);
  given.mutable_bindings(0)->mutable_condition()->set_title("3");
  EXPECT_TRUE(absl::IsInvalidArgument(Change(stored, given, true).status()));
}

TEST_F(IamPolicy, ConditionsAreShownToVersionThreeAndWithoutAccessControlByDefault) {
  const Policy stored = Read(kConditional);
  EXPECT_EQ(ViewOfPolicy(stored, 3, true).DebugString(), stored.DebugString());
  EXPECT_EQ(ViewOfPolicy(stored, 0, false).DebugString(), stored.DebugString());
  for (const Policy& view : {ViewOfPolicy(stored, 1, false), ViewOfPolicy(stored, 0, true)}) {
    EXPECT_EQ(view.version(), 1);
    EXPECT_THAT(view.bindings(0).role(), MatchesRegex("roles/viewer_withcond_[0-9a-f]{20}"));
    EXPECT_NE(view.bindings(0).role(), view.bindings(1).role());
    EXPECT_FALSE(view.bindings(0).has_condition());
  }
}

TEST_F(IamPolicy, AClientOfVersionOneCannotMakeABindingUnconditional) {
  const Policy stored = Change({}, Read(kConditional)).value_or(Policy());
  ASSERT_EQ(stored.bindings_size(), 2);
  const Policy view = ViewOfPolicy(stored, 0, true);
  for (const bool is_strict : {false, true}) {
    EXPECT_EQ(Change(stored, view, is_strict).value_or(Policy()).DebugString(),
              stored.DebugString());
  }
  // The conditions were removed in the meantime, or the policy is copied to another resource.
  const Policy copy = Change({}, view).value_or(Policy());
  EXPECT_EQ(copy.bindings_size(), 2);
  EXPECT_THAT(BindingsOf(copy, "projects/p/topics/t"), IsEmpty());
}

TEST_F(IamPolicy, OnlyAPolicyThatWasNeverSetHasNoVersion) {
  EXPECT_EQ(ViewOfPolicy({}, 3, false).version(), 0);
  EXPECT_EQ(ViewOfPolicy(Change({}, {}).value_or(Policy()), 3, false).version(), 1);
  EXPECT_EQ(ViewOfPolicy(Binding("roles/viewer", "allUsers"), 3, false).version(), 1);
}

TEST_F(IamPolicy, MissingMalformedAndForeignPermissionsAreRefusedInStrictMode) {
  const auto expect_refused = [this](std::initializer_list<const char*> names, auto applies) {
    EXPECT_TRUE(absl::IsInvalidArgument(TestPermissions(names, applies, true)));
    EXPECT_TRUE(TestPermissions(names, applies, false).ok());
    EXPECT_THAT(reported_, ElementsAre("iam-permissions"));
  };
  for (const auto applies : {IsQueuePermission, IsPubsubPermission}) {
    expect_refused({}, applies);
    for (const char* name : {"", "get", "pubsub.topics", "pubsub..get", "compute.disks.list"}) {
      SCOPED_TRACE(name);
      expect_refused({name}, applies);
    }
    EXPECT_TRUE(absl::IsInvalidArgument(TestPermissions({"x", "pubsub.*"}, applies, false)));
  }
  expect_refused({"cloudtasks.tasks.run", "pubsub.topics.get"}, IsQueuePermission);
  EXPECT_TRUE(TestPermissions({"cloudtasks.tasks.run"}, IsQueuePermission, true).ok());
  EXPECT_TRUE(TestPermissions({"pubsub.topics.get"}, IsPubsubPermission, true).ok());
}

}  // namespace
}  // namespace sluice::front::iam_policy_test
