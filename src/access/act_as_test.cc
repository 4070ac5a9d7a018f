// SPDX-License-Identifier: Apache-2.0
#include "access/act_as.h"

#include <gtest/gtest.h>

#include "access/roles.h"

namespace sluice::access::act_as_test {
namespace {

constexpr std::string_view kUser = "roles/iam.serviceAccountUser";

Grants GrantsOf(std::string_view role, std::string_view resource) {
  return {{{FindRole(role)->permissions, {"user:a@b"}, {*ResourcePattern::Parse(resource)}}},
          {"user:a@b", {}}};
}

TEST(ActAs, ARoleOnAnAccountCoversNoOther) {
  const Grants grants = GrantsOf(kUser, "projects/-/serviceAccounts/mail@shop.example");
  EXPECT_TRUE(MayActAs(grants, "mail@shop.example"));
  for (const std::string_view other :
       {"bank@shop.example", "mail@shop.example.org", "mail@shop.example/x", "*", ""}) {
    EXPECT_FALSE(MayActAs(grants, other)) << other;
  }
  EXPECT_FALSE(MayActAsAllOf(grants, "shop"));
}

TEST(ActAs, AWildcardCoversADomain) {
  const Grants grants = GrantsOf(kUser, "projects/-/serviceAccounts/*@shop.example");
  EXPECT_TRUE(MayActAs(grants, "mail@shop.example"));
  EXPECT_FALSE(MayActAs(grants, "a@shop.example/root@bank.example"));
  EXPECT_FALSE(MayActAsAllOf(grants, kAnyProject));
}

TEST(ActAs, ARoleOnAProjectCoversOnlyAddressesThatNameIt) {
  const Grants grants = GrantsOf("admin", "projects/shop");
  EXPECT_TRUE(MayActAs(grants, "mail@shop.iam.gserviceaccount.com"));
  for (const std::string_view other :
       {"mail@bank.iam.gserviceaccount.com", "mail@shop.example",
        "a@shop/@bank.iam.gserviceaccount.com", "a@bank@shop.iam.gserviceaccount.com",
        "shop.iam.gserviceaccount.com", "@.iam.gserviceaccount.com"}) {
    EXPECT_FALSE(MayActAs(grants, other)) << other;
  }
  EXPECT_TRUE(MayActAsAllOf(grants, "shop"));
  EXPECT_FALSE(MayActAsAllOf(grants, "bank"));
  EXPECT_FALSE(MayActAsAllOf(grants, kAnyProject));
}

TEST(ActAs, OnlyTheseRolesHaveIt) {
  std::vector<std::string_view> names;
  for (const Role& role : Roles()) {
    if (MayActAsAllOf(GrantsOf(role.name, "*"), kAnyProject)) names.push_back(role.name);
  }
  EXPECT_EQ(names, (std::vector<std::string_view>{"operator", "admin", kUser, "roles/editor",
                                                  "roles/owner"}));
}

TEST(ActAs, AnAddressThatOnlyResemblesThoseOfAProjectIsNotCovered) {
  const Grants grants = GrantsOf("admin", "projects/shop");
  for (const std::string_view other :
       {"mail@shop.xam.gserviceaccount.com", "mail@shop.iam.gserviceaccount.com.org",
        "mail@shop2.iam.gserviceaccount.com", "mail@shop/x.iam.gserviceaccount.com"}) {
    EXPECT_FALSE(MayActAs(grants, other)) << other;
  }
  const Grants everywhere = GrantsOf(kUser, "projects/*/serviceAccounts/mail@*");
  EXPECT_TRUE(MayActAs(everywhere, "mail@shop.iam.gserviceaccount.com"));
  EXPECT_FALSE(MayActAsAllOf(everywhere, "shop"));
}

TEST(ActAs, AnotherRoleOnTheAccountIsNotEnough) {
  const std::string account = "mail@shop.iam.gserviceaccount.com";
  for (const char* resource : {"*", "projects/shop", "projects/-"}) {
    EXPECT_FALSE(MayActAs(GrantsOf("sender", resource), account)) << resource;
    EXPECT_FALSE(MayActAsAllOf(GrantsOf("sender", resource), "shop")) << resource;
    EXPECT_TRUE(MayActAs(GrantsOf(kUser, resource), account)) << resource;
    EXPECT_TRUE(MayActAsAllOf(GrantsOf(kUser, resource), "shop")) << resource;
  }
}

}  // namespace
}  // namespace sluice::access::act_as_test
