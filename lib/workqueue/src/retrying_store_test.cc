// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/retrying_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <numeric>

#include "env/virtual_clock.h"
#include "sluice/workqueue/memory_store.h"
#include "testing/scripted_store.h"
#include "testing/seeded_random.h"

namespace sluice::workqueue {
namespace {

class RetryingStoreTest : public testing::Test {
 protected:
  RetryingStoreTest() {
    auto scripted = std::make_unique<ScriptedStore>(&bucket_);
    below_ = scripted.get();
    store_ = std::make_unique<RetryingStore>(std::move(scripted), &random_,
                                             [this](Duration span) { delays_.push_back(span); });
  }
  Object MustCreate(const std::string& name) { return *bucket_.Create(name, {}); }
  void FailFor(StoreCall call, int times) {
    for (int i = 0; i < times; ++i) below_->Fail(call, Unavailable("503"));
  }

  env::VirtualClock clock_{absl::FromUnixSeconds(1'800'000'000)};
  MemoryStore bucket_{&clock_};
  SeededRandom random_;
  std::vector<Duration> delays_;
  ScriptedStore* below_ = nullptr;
  std::unique_ptr<RetryingStore> store_;
};

TEST_F(RetryingStoreTest, CallsWithoutAResponseAreRetriedWithBackoff) {
  FailFor(StoreCall::kCreate, 2);
  EXPECT_TRUE(store_->Create("a", {}).ok());
  ASSERT_EQ(delays_.size(), 2U);
  EXPECT_GE(delays_[0], absl::Milliseconds(500));
  EXPECT_LT(delays_[0], absl::Milliseconds(1500));
  EXPECT_GE(delays_[1], absl::Seconds(1));
  EXPECT_LT(delays_[1], absl::Seconds(3));
}

TEST_F(RetryingStoreTest, RateLimitedReadsAreRetried) {
  MustCreate("a");
  below_->Fail(StoreCall::kGet, ResourceExhausted("429"));
  EXPECT_TRUE(store_->Get("a").ok());
  below_->Fail(StoreCall::kList, ResourceExhausted("429"));
  EXPECT_TRUE(store_->List({}).ok());
  below_->Fail(StoreCall::kCreate, ResourceExhausted("429"));
  EXPECT_TRUE(absl::IsResourceExhausted(store_->Create("b", {}).status()));
  int calls = 0;
  EXPECT_TRUE(
      store_->Read([&] { return ++calls < 3 ? Unavailable("503") : absl::OkStatus(); }).ok());
  EXPECT_EQ(calls, 3);
}

TEST_F(RetryingStoreTest, AnOutageDisablesRetriesUntilThereIsAResponse) {
  FailFor(StoreCall::kGet, 100);
  EXPECT_TRUE(absl::IsUnavailable(store_->Get("a").status()));
  const Duration waited = std::accumulate(delays_.begin(), delays_.end(), absl::ZeroDuration());
  EXPECT_GT(waited, absl::Seconds(10));
  EXPECT_LE(waited, absl::Seconds(30));
  below_->ResetCounts();
  EXPECT_TRUE(absl::IsUnavailable(store_->Get("a").status()));
  EXPECT_EQ(below_->count(StoreCall::kGet), 1);
  EXPECT_TRUE(store_->Create("a", {}).ok());
  EXPECT_TRUE(absl::IsUnavailable(store_->Get("a").status()));
  EXPECT_GT(below_->count(StoreCall::kGet), 2);
}

TEST_F(RetryingStoreTest, AttemptsThatHangCountAgainstTheRetryBudget) {
  constexpr Duration kDeadline = absl::Seconds(10);
  for (int i = 0; i < 10; ++i) {
    below_->LoseReply(StoreCall::kList, absl::DeadlineExceededError("no response"),
                      [&] { clock_.Advance(kDeadline); });
  }
  const Time begin = clock_.Now();
  EXPECT_TRUE(absl::IsDeadlineExceeded(store_->List({}).status()));
  EXPECT_EQ(below_->count(StoreCall::kList), 2);
  EXPECT_LE(std::accumulate(delays_.begin(), delays_.end(), clock_.Now() - begin),
            absl::Seconds(25));
}

TEST_F(RetryingStoreTest, ACreateWithoutAResponseFailsTheLaterOnes) {
  FailFor(StoreCall::kCreate, 100);
  const std::vector<NewObject> objects(50, {"a", {}});
  for (const auto& created : store_->CreateAll(objects)) {
    EXPECT_TRUE(absl::IsUnavailable(created.status()));
  }
  EXPECT_LT(below_->count(StoreCall::kCreate), 10);
}

TEST_F(RetryingStoreTest, ACopyThatMayBeOursIsNotReportedAsSomebodyElses) {
  const Object source = MustCreate("a");
  const CopyRequest copy = {.source = "a", .source_version = source.version, .destination = "b"};
  below_->LoseReply(StoreCall::kCopy);
  EXPECT_TRUE(absl::IsUnavailable(store_->Copy(copy).status()));
  EXPECT_TRUE(bucket_.Get("b").ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(store_->Copy(copy).status()));
}

TEST_F(RetryingStoreTest, ADeletionWhoseReplyWasLostSucceeds) {
  const Object object = MustCreate("a");
  below_->LoseReply(StoreCall::kDelete);
  EXPECT_TRUE(store_->Delete("a", object.version).ok());
  EXPECT_TRUE(absl::IsNotFound(store_->Delete("a", object.version)));
}

TEST_F(RetryingStoreTest, CallsThatAreNotIdempotentAreSentOnce) {
  const Object object = MustCreate("a");
  FailFor(StoreCall::kPatch, 1);
  const ObjectVersion refreshed = {.generation = object.version.generation};
  EXPECT_TRUE(absl::IsUnavailable(store_->Patch("a", refreshed, {{"k", "v"}}).status()));
  FailFor(StoreCall::kDelete, 1);
  EXPECT_TRUE(absl::IsUnavailable(store_->Delete("a", {})));
  FailFor(StoreCall::kCopy, 1);
  EXPECT_TRUE(absl::IsUnavailable(
      store_->Copy({.source = "a", .destination = "b", .must_be_new = false}).status()));
  EXPECT_TRUE(delays_.empty());
  FailFor(StoreCall::kPatch, 1);
  EXPECT_TRUE(store_->Patch("a", object.version, {{"k", "v"}}).ok());
}

}  // namespace
}  // namespace sluice::workqueue
