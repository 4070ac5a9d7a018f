// SPDX-License-Identifier: Apache-2.0
#include "front/access/call_access.h"

#include <gtest/gtest.h>

#include "access/roles.h"
#include "front/pubsub/methods.h"
#include "front/pubsub/testing/pubsub_fixture.h"
#include "front/tasks/methods.h"

namespace sluice::front::testing {
namespace {

constexpr const char* kMember = "serviceAccount:shop";

class CallAccessTest : public PubsubTest {
 protected:
  /// A caller with these roles, each as ROLE or ROLE on RESOURCE.
  void Become(const std::vector<std::pair<std::string_view, std::string_view>>& roles) {
    std::vector<access::Binding> bindings;
    for (const auto& [role, resource] : roles) {
      bindings.push_back({access::FindRole(role)->permissions,
                          {kMember},
                          {*access::ResourcePattern::Parse(resource)}});
    }
    authenticator_.SetBindings(std::move(bindings));
    caller_ = *authenticator_.Authenticate({{}, "shop"}, clock_.Now());
  }

  /// The verdict, which may need the stored policies.
  template <typename Request>
  absl::StatusCode Ask(const Method& method, std::string_view resource, const std::string& text) {
    const auto request = Read<Request>(text);
    const AccessQuestion question{&method, resource, caller_.get(), &request};
    was_loaded_ = false;
    if (const std::optional<Status> verdict = access_.Decide(question)) return verdict->code();
    was_loaded_ = true;
    absl::StatusCode code = absl::StatusCode::kUnknown;
    access_.DecideLater(question, [&code](const Status& verdict) { code = verdict.code(); });
    return code;
  }
  absl::StatusCode Subscribe(const std::string& fields) {
    return Ask<pubsub::Subscription>(method::kCreateSubscription, "projects/p/subscriptions/s",
                                     "name: 'projects/p/subscriptions/s' " + fields);
  }
  absl::StatusCode Publish() {
    return Ask<pubsub::PublishRequest>(method::kPublish, "projects/p/topics/shared", "");
  }

  static constexpr auto kOk = absl::StatusCode::kOk;
  static constexpr auto kDenied = absl::StatusCode::kPermissionDenied;

  access::Authenticator authenticator_{{}, {}, {.has_client_ca = true}};
  access::CallerPtr caller_;
  Refusals refusals_{{}};
  env::InlineExecutor worker_;
  StoredPolicies policies_{&engine_, &clock_, &worker_};
  CallAccess access_{&authenticator_, &clock_, &refusals_, &policies_};
  bool was_loaded_ = false;
};

TEST_F(CallAccessTest, ResourcesInTheRequestNeedTheirPermission) {
  Become({{"operator", "projects/p"}});
  EXPECT_EQ(Subscribe("topic: 'projects/p/topics/t'"), kOk);
  EXPECT_EQ(Subscribe("topic: 'projects/q/topics/t'"), kDenied);
  const std::string dead_letters =
      "topic: 'projects/p/topics/t' dead_letter_policy { dead_letter_topic: 'projects/q/topics/d' "
      "}";
  EXPECT_EQ(Subscribe(dead_letters), kDenied);
  Become({{"operator", "projects/p"}, {"sender", "projects/q/topics/d"}});
  EXPECT_EQ(Subscribe(dead_letters), kOk);
}

TEST_F(CallAccessTest, AnUpdateNeedsPermissionsForWhatItChanges) {
  Become({{"operator", "projects/p"}});
  const auto update = [this](const std::string& mask) {
    return Ask<pubsub::UpdateSubscriptionRequest>(
        method::kUpdateSubscription, "projects/p/subscriptions/s",
        "subscription { dead_letter_policy { dead_letter_topic: 'projects/q/topics/d' } } "
        "update_mask { paths: '" +
            mask + "' }");
  };
  EXPECT_EQ(update("labels"), kOk);
  EXPECT_EQ(update("dead_letter_policy"), kDenied);
  EXPECT_EQ(update("dead_letter_policy.dead_letter_topic"), kDenied);
  EXPECT_EQ(update("deadLetterPolicy"), kDenied);
}

TEST_F(CallAccessTest, ANameThatTheServiceChoosesLiesInTheProjectOfTheTopic) {
  Become({{"operator", "projects/p"}});
  EXPECT_EQ(
      Ask<pubsub::Subscription>(method::kCreateSubscription, "", "topic: 'projects/p/topics/t'"),
      kOk);
  EXPECT_EQ(Ask<pubsub::Subscription>(method::kCreateSubscription, "", ""), kDenied);
}

TEST_F(CallAccessTest, TheFullViewOfATaskNeedsItsOwnPermission) {
  const auto create = [this](const std::string& fields) {
    return Ask<tasks_v2::CreateTaskRequest>(kTasksMethods<ApiV2>[kCreateTask],
                                            "projects/p/locations/l/queues/q", fields);
  };
  Become({{"roles/cloudtasks.enqueuer", "*"}});
  EXPECT_EQ(create("response_view: FULL"), kOk);
  Become({{"roles/cloudtasks.taskDeleter", "*"}});
  EXPECT_EQ(create(""), kDenied);
}

TEST_F(CallAccessTest, StoredPoliciesAddPermissionsUntilTheyChange) {
  ASSERT_TRUE(CreateTopic("shared").ok());
  Become({{"reader", "projects/other"}});
  EXPECT_EQ(Publish(), kDenied);
  EXPECT_TRUE(was_loaded_);
  EXPECT_EQ(Publish(), kDenied);
  EXPECT_FALSE(was_loaded_) << "the policy is kept";

  const auto bind = [this](const std::string& binding) {
    const auto set = Iam(
        &PubsubIamService::SetIamPolicy,
        "resource: 'projects/p/topics/shared' policy { version: 3 bindings { " + binding + " } }");
    ASSERT_TRUE(set.ok()) << Message(set.status());
    access_.Ended(method::kSetIamPolicy);
  };
  const std::string publisher =
      fmt::format("role: 'roles/pubsub.publisher' members: '{}'", kMember);
  bind(publisher);
  EXPECT_EQ(Publish(), kOk);
  bind(publisher + " condition { expression: 'false' }");
  EXPECT_EQ(Publish(), kDenied) << "conditions are not evaluated";
  bind("role: 'roles/pubsub.publisher' members: 'user:other'");
  EXPECT_EQ(Publish(), kDenied);
}

TEST_F(CallAccessTest, AMissingResourceIsRefusedLikeAForeignOne) {
  Become({{"reader", "projects/other"}});
  EXPECT_EQ(Publish(), kDenied);
  EXPECT_EQ(refusals_.stats().permission_denied, 1u);
}

TEST_F(CallAccessTest, AMethodWithoutARuleIsRefused) {
  Become({{"admin", "*"}});
  constexpr Method kNew("google.pubsub.v1.Publisher", "New", nullptr);
  EXPECT_NE(Ask<pubsub::Topic>(kNew, "projects/p", ""), kOk);
}

TEST(QueueTargetCache, DropsWhatWasReadBeforeAChange) {
  QueueTargetCache cache;
  std::uint64_t epoch = 0;
  EXPECT_FALSE(cache.Find("q", &epoch).has_value());
  cache.Clear();
  cache.Put("q", {}, epoch);
  EXPECT_FALSE(cache.Find("q", &epoch).has_value());
  cache.Put("q", {}, epoch);
  EXPECT_TRUE(cache.Find("q", &epoch).has_value());
}

TEST(QueueTargetCache, IsBounded) {
  QueueTargetCache cache;
  std::uint64_t epoch = 0;
  for (std::size_t i = 0; i < QueueTargetCache::kQueuesMax; ++i)
    cache.Put(std::to_string(i), {}, epoch);
  EXPECT_TRUE(cache.Find("0", &epoch).has_value());
  cache.Put("one more", {}, epoch);
  EXPECT_FALSE(cache.Find("0", &epoch).has_value());
}

}  // namespace
}  // namespace sluice::front::testing
