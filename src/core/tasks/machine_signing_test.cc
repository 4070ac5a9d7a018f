// SPDX-License-Identifier: Apache-2.0
//
// Which signing secrets a task, a queue, a key or a job may name.

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/tasks/commands/sign_header.h"
#include "core/tasks/commands/signing.h"
#include "core/tasks/testing/flow_requests.h"
#include "core/tasks/testing/machine_harness.h"

namespace sluice::core::machine_signing_test {
namespace {

using testing::MachineHarness;
using testing::TestQueue;

struct Secrets final : SecretDirectory {
  [[nodiscard]] bool Has(std::string_view name, std::string_view resource) const override {
    return resource == TestQueue(name == "theirs" ? "other" : "q").ToString() &&
           names.contains(std::string(name));
  }
  std::set<std::string> names{"ours", "next", "theirs", "whsec_pasted"};
};

NewTask SignedTask(const std::string& value, const std::string& key = "a") {
  NewTask task = testing::TaskWithKey(key);
  task.request.headers.push_back({std::string(kSignHeader), value});
  return task;
}

QueuePatch SignedQueue(const std::string& value) {
  auto targets = std::make_shared<TargetPatch>();
  targets->headers = std::vector<Header>{{std::string(kSignHeader), value}};
  return {.targets = targets};
}

class Signing : public ::testing::Test {
 protected:
  /// The results of naming `value` in each place that can name a secret.
  [[nodiscard]] std::map<std::string, Status> ResultsOf(const std::string& value) const {
    MachineHarness h(limits_);
    std::map<std::string, Status> results;
    results["new queue"] = h.CreateQueue("q", SignedQueue(value)).status();
    h.DeleteQueue("q").IgnoreError();
    EXPECT_TRUE(h.CreateQueue("q").ok());
    results["task"] = h.CreateTask("q", SignedTask(value)).status();
    results["key"] = h.UpdateKey("q", "a", {.sign = value}).status();
    results["queue"] = h.UpdateQueue("q", SignedQueue(value)).status();
    results["job"] = CheckJobSigning(limits_, TestQueue("q").ToString(), SignedTask(value).request);
    return results;
  }
  void ExpectEverywhere(const std::string& value, absl::StatusCode code) const {
    for (const auto& [place, status] : ResultsOf(value)) {
      EXPECT_EQ(status.code(), code) << place << " with \"" << value << "\": " << status;
      EXPECT_FALSE(testing::Mentions(status, "pasted")) << status;
    }
  }

  Secrets secrets_;
  TaskLimits limits_{.signing_secrets = &secrets_};
};

TEST_F(Signing, EachNamedSecretMustExistForThisResource) {
  for (const char* value : {"ours", "ours/label", "ours next/label"})
    ExpectEverywhere(value, absl::StatusCode::kOk);
  for (const char* value : {"unknown", "theirs", "theirs/ours", "ours theirs", "theirs ours"})
    ExpectEverywhere(value, absl::StatusCode::kFailedPrecondition);
  limits_.signing_secrets = nullptr;
  ExpectEverywhere("ours", absl::StatusCode::kFailedPrecondition);
}

TEST_F(Signing, AMalformedValueIsRefusedWithoutBeingQuoted) {
  for (const char* value : {" ", "whsec_pasted", "ours/whsec_pasted", "pasted==", "ours/", "/ours",
                            "ours/a/b", "ours,next", "ours next ours"}) {
    ExpectEverywhere(value, absl::StatusCode::kInvalidArgument);
  }
  ExpectEverywhere("ours/" + std::string(126, 'a') + "-_", absl::StatusCode::kOk);
  ExpectEverywhere("ours/" + std::string(129, 'a'), absl::StatusCode::kInvalidArgument);
}

TEST_F(Signing, ATaskMayNameARemovedSecretOnlyIfAValidOneReplacesIt) {
  MachineHarness h(limits_);
  const auto create = [&h](const NewTask& task) { return h.CreateTask("q", task).status(); };
  ASSERT_TRUE(h.CreateQueue("q").ok());
  ASSERT_TRUE(h.UpdateKey("q", "a", {.sign = "ours"}).ok());
  ASSERT_TRUE(h.UpdateKey("q", "b", {.rate = 1}).ok());
  EXPECT_TRUE(create(SignedTask("removed", "a")).ok());
  EXPECT_TRUE(absl::IsInvalidArgument(create(SignedTask("whsec_pasted", "a"))));
  for (const char* key : {"b", "c"})
    EXPECT_TRUE(absl::IsFailedPrecondition(create(SignedTask("removed", key)))) << key;

  ASSERT_TRUE(h.UpdateQueue("q", SignedQueue("next")).ok());
  NewTask task = SignedTask("removed", "c");
  EXPECT_TRUE(create(task).ok());
  task.request.app_engine.emplace();
  EXPECT_TRUE(absl::IsFailedPrecondition(create(task))) << "overrides do not apply to it";

  secrets_.names.clear();
  EXPECT_TRUE(absl::IsFailedPrecondition(create(SignedTask("removed", "c"))));
  EXPECT_TRUE(h.UpdateQueue("q", {.max_attempts = 5}).ok()) << "other settings can still change";
  EXPECT_TRUE(h.UpdateKey("q", "a", {.sign = ""}).ok());
}

TEST_F(Signing, TheSecretOfAKeyReplacesThatOfItsOwnTasksOnly) {
  MachineHarness h(limits_);
  ASSERT_TRUE(h.CreateQueue("q").ok());
  for (const char* key : {"a", "b"}) ASSERT_TRUE(h.CreateTask("q", SignedTask("ours", key)).ok());
  ASSERT_TRUE(h.UpdateKey("q", "a", {.sign = "next"}).ok());
  h.Settle();
  std::map<std::string, std::string> sent;
  for (const StartAttempt& attempt : h.open()) {
    const std::vector<Header>& headers = attempt.task.body->request.headers;
    ASSERT_EQ(headers.size(), 2U);
    sent[headers[0].value] = headers[1].value;
  }
  EXPECT_EQ(sent, (std::map<std::string, std::string>{{"a", "next"}, {"b", "ours"}}));
}

// A signature covers "ID.TIMESTAMP.BODY", which a dot in the id would make ambiguous.
TEST_F(Signing, TheWebhookIdOfASignedRequestIsNeitherBlankNorHasADot) {
  for (const auto& [id, is_valid] : {std::pair("a-1", true), {"a.1", false}, {" \t", false}}) {
    MachineHarness h(limits_);
    const Header header{std::string(kWebhookIdHeader), id};
    NewTask plain = testing::TaskWithKey("a");
    NewTask own = SignedTask("ours");
    for (NewTask* task : {&plain, &own}) task->request.headers.push_back(header);
    ASSERT_TRUE(h.CreateQueue("q").ok());
    EXPECT_TRUE(h.CreateTask("q", plain).ok()) << id;
    EXPECT_EQ(h.CreateTask("q", own).ok(), is_valid) << id;
    EXPECT_EQ(CheckJobSigning(limits_, TestQueue("q").ToString(), own.request).ok(), is_valid);
    ASSERT_TRUE(h.UpdateQueue("q", SignedQueue("ours")).ok());
    EXPECT_EQ(h.CreateTask("q", plain).ok(), is_valid) << id;
    auto targets = std::make_shared<TargetPatch>();
    targets->headers = std::vector<Header>{{std::string(kSignHeader), "ours"}, header};
    EXPECT_EQ(h.UpdateQueue("q", {.targets = targets}).ok(), is_valid) << id;
  }
}

}  // namespace
}  // namespace sluice::core::machine_signing_test
