// SPDX-License-Identifier: Apache-2.0
#include "config/access_bindings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "config/access_options.h"
#include "config/config.h"

namespace sluice::config {
namespace {

using ::testing::HasSubstr;

std::string BindingErrorsOf(std::string_view text) {
  return std::string(Message(ParseConfig(text, "f").status()));
}

TEST(AccessBindings, ScalarsAndListsAreRead) {
  const StatusOr<Config> config = ParseConfig(R"(
access:
  tokens: tokens.txt
  bindings:
    - role: [sender, receiver]
      members: [serviceAccount:shop, "group:*"]
      resources: projects/shop
    - {role: reader, members: allUsers}
)",
                                              "f");
  ASSERT_TRUE(config.ok()) << config.status();
  ASSERT_EQ(config->bindings.size(), 2u);
  const access::Grants shop(config->bindings, {"serviceAccount:shop", {}});
  constexpr access::Permission kPublish("pubsub.topics.publish");
  EXPECT_TRUE(shop.Allow(kPublish, "projects/shop/topics/t"));
  EXPECT_TRUE(shop.Allow(access::Permission("pubsub.subscriptions.consume"), "projects/shop"));
  EXPECT_FALSE(shop.Allow(kPublish, "projects/other/topics/t"));
  const access::Grants anybody(config->bindings, {});
  EXPECT_TRUE(anybody.Allow(access::Permission("sluice.metrics.get"), ""));
  EXPECT_FALSE(anybody.Allow(kPublish, "projects/shop/topics/t"));
}

TEST(AccessBindings, ErrorsHaveTheirPosition) {
  const std::string errors = BindingErrorsOf(R"(access:
  bindings:
    - {role: king, members: [alice], resources: [shop]}
    - {role: admin}
    - {role: admin, members: ["user:a"], resources: []}
    - {rolle: admin, members: ["user:a"]}
)");
  EXPECT_THAT(errors, HasSubstr("f:3:14: access.bindings[0].role: \"king\" is not a role"));
  EXPECT_THAT(errors, HasSubstr("access.bindings[0].members: \"alice\" is not a member"));
  EXPECT_THAT(errors, HasSubstr("access.bindings[0].resources: \"shop\" names no resources"));
  EXPECT_THAT(errors, HasSubstr("access.bindings[1]: needs role and members"));
  EXPECT_THAT(errors, HasSubstr("access.bindings[2].resources: the list is empty"));
  EXPECT_THAT(errors, HasSubstr("did you mean role?"));
  EXPECT_THAT(BindingErrorsOf("access: {bindings: {role: admin}}"), HasSubstr("must be a list"));
}

TEST(AccessOptions, AMaximumAgeOfKeysNeedsAnIssuer) {
  AccessOptions options;
  EXPECT_TRUE(CheckAccessOptions(options).ok());
  options.keys_max_age = absl::Hours(1);
  EXPECT_THAT(std::string(Message(CheckAccessOptions(options))), HasSubstr("access.issuers"));
  options.issuers = {"https://issuer.example=keys.json"};
  EXPECT_TRUE(CheckAccessOptions(options).ok());
}

}  // namespace
}  // namespace sluice::config
