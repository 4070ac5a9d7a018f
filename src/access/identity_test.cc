// SPDX-License-Identifier: Apache-2.0
#include "access/identity.h"

#include <gtest/gtest.h>

namespace sluice::access {
namespace {

TEST(Identity, NamesBecomeMembers) {
  EXPECT_EQ(MemberOf("alice@example.com"), "user:alice@example.com");
  EXPECT_EQ(MemberOf("a@p.iam.gserviceaccount.com"), "serviceAccount:a@p.iam.gserviceaccount.com");
  EXPECT_EQ(MemberOf("shop"), "serviceAccount:shop");
  EXPECT_EQ(MemberOf("user:bob"), "user:bob");
}

TEST(Identity, MembersIncludeWhomTheyName) {
  const Identity alice{"user:alice@example.com", {"billing"}};
  for (const std::string_view member :
       {"user:alice@example.com", "user:*@example.com", "domain:example.com", "group:billing",
        "group:bill*", "allAuthenticatedUsers", "allUsers"}) {
    EXPECT_TRUE(CheckMember(member).ok()) << member;
    EXPECT_TRUE(Includes(member, alice)) << member;
  }
  for (const std::string_view member :
       {"user:alice@example.co", "serviceAccount:alice@example.com", "domain:ample.com",
        "group:alice@example.com", "serviceAccount:*"}) {
    EXPECT_FALSE(Includes(member, alice)) << member;
  }
}

TEST(Identity, OnlyAllUsersIncludesAnonymousClients) {
  for (const std::string_view member :
       {"user:*", "group:*", "domain:*", "allAuthenticatedUsers", "serviceAccount:*"}) {
    EXPECT_FALSE(Includes(member, {})) << member;
  }
  EXPECT_TRUE(Includes("allUsers", {}));
}

TEST(Identity, OtherMembersAreRefused) {
  for (const std::string_view member : {"", "alice", "user:", "team:a", "allusers", "*"}) {
    EXPECT_FALSE(CheckMember(member).ok()) << member;
  }
}

TEST(Identity, ADomainIsAllThatFollowsTheLastAtSign) {
  for (const char* name : {"a@example.com@other.org", "a@example.com.org", "a@sub.example.com",
                           "example.com@other.org", "example.com"}) {
    EXPECT_FALSE(Includes("domain:example.com", {MemberOf(name), {"example.com"}})) << name;
  }
  EXPECT_TRUE(Includes("domain:example.com", {"user:a@other.org@example.com", {}}));
  EXPECT_TRUE(Includes("domain:*.example.com", {"user:a@sub.example.com", {}}));
  EXPECT_FALSE(Includes("domain:*", {"serviceAccount:shop", {}}));
}

TEST(Identity, ANameCannotPassForAGroupOrAPattern) {
  for (const char* name : {"group:admins", "domain:example.com", "allUsers", "*", "user:*"}) {
    for (const char* member :
         {"group:admins", "domain:example.com", "user:a", "serviceAccount:a"}) {
      EXPECT_FALSE(Includes(member, {MemberOf(name), {"*", "admin", "admins2"}})) << name << member;
    }
  }
  EXPECT_EQ(MemberOf("group:admins"), "serviceAccount:group:admins");
  EXPECT_EQ(MemberOf("serviceAccount:a@b"), "serviceAccount:a@b");
  EXPECT_EQ(MemberOf("a@p.gserviceaccount.com.org"), "user:a@p.gserviceaccount.com.org");
  EXPECT_TRUE(Includes("group:admins", {"user:a", {"first", "admins"}}));
}

}  // namespace
}  // namespace sluice::access
