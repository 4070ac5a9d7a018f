// SPDX-License-Identifier: Apache-2.0
#include "credentials/token_cache.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "env/virtual_clock.h"

namespace sluice::gcp {
namespace {

using ::testing::ElementsAre;

/// Keeps requests until the test responds.
class ManualProvider final : public TokenProvider {
 public:
  void Fetch(Done done) override {
    EXPECT_FALSE(pending_) << "one request at a time";
    pending_ = std::move(done);
    ++requests_;
  }
  void Respond(StatusOr<AccessToken> token) {
    Done done = std::move(pending_);
    pending_ = nullptr;
    done(std::move(token));
  }
  [[nodiscard]] int requests() const { return requests_; }

 private:
  Done pending_;
  int requests_ = 0;
};

/// In the middle, where backoffs have their nominal values.
class MiddleRandom final : public env::Random {
 public:
  [[nodiscard]] std::uint64_t Bits() override { return std::uint64_t{1} << 63; }
};

class TokenCacheTest : public testing::Test {
 protected:
  /// The result, if there is one without waiting for a token.
  std::optional<StatusOr<std::string>> Get() {
    auto result = std::make_shared<std::optional<StatusOr<std::string>>>();
    cache_->Get([result](StatusOr<std::string> token) { *result = std::move(token); });
    loop_->RunPosted();
    return *result;
  }

  env::VirtualClock clock_{absl::FromUnixSeconds(1'800'000'000)};
  const std::unique_ptr<net::EventLoop> loop_ = *net::EventLoop::Make();
  const std::shared_ptr<ManualProvider> provider_ = std::make_shared<ManualProvider>();
  const std::shared_ptr<TokenCache> cache_ = std::make_shared<TokenCache>(
      loop_.get(), provider_, &clock_, std::make_unique<MiddleRandom>());
};

TEST_F(TokenCacheTest, AllCallsWaitForOneRequest) {
  std::vector<std::string> tokens;
  for (int i = 0; i < 3; ++i) {
    cache_->Get([&](const StatusOr<std::string>& token) { tokens.push_back(*token); });
    loop_->RunPosted();
  }
  EXPECT_TRUE(tokens.empty());
  provider_->Respond(AccessToken{"a", absl::Hours(1)});
  EXPECT_THAT(tokens, ElementsAre("a", "a", "a"));
  EXPECT_EQ(**Get(), "a");
  EXPECT_EQ(provider_->requests(), 1);
}

TEST_F(TokenCacheTest, ATokenIsRenewedAheadWhileItIsStillGivenOut) {
  Get();
  provider_->Respond(AccessToken{"old", absl::Hours(1)});
  clock_.Advance(absl::Hours(1) - absl::Seconds(226));
  EXPECT_EQ(**Get(), "old");
  EXPECT_EQ(provider_->requests(), 1);
  clock_.Advance(absl::Seconds(1));
  EXPECT_EQ(**Get(), "old");
  EXPECT_EQ(**Get(), "old");
  EXPECT_EQ(provider_->requests(), 2);
  provider_->Respond(AccessToken{"new", absl::Hours(1)});
  EXPECT_EQ(**Get(), "new");
}

TEST_F(TokenCacheTest, AFailedRenewalMattersOnlyAfterTheExpiry) {
  Get();
  provider_->Respond(AccessToken{"old", absl::Hours(1)});
  clock_.Advance(absl::Minutes(58));
  Get();
  provider_->Respond(Unavailable("the endpoint is down"));
  EXPECT_EQ(**Get(), "old");
  EXPECT_EQ(provider_->requests(), 2);
  clock_.Advance(absl::Seconds(1));
  EXPECT_EQ(**Get(), "old");  // and retries
  EXPECT_EQ(provider_->requests(), 3);
  provider_->Respond(Unavailable("the endpoint is still down"));
  clock_.Advance(absl::Minutes(2));
  EXPECT_FALSE(Get().has_value());
  EXPECT_EQ(provider_->requests(), 4);
  provider_->Respond(AccessToken{"new", absl::Hours(1)});
  EXPECT_EQ(**Get(), "new");
}

TEST_F(TokenCacheTest, WithoutATokenCallsGetTheCauseUntilTheNextAttempt) {
  Duration backoff = absl::Seconds(1);
  for (int i = 1; i <= 12; ++i) {
    ASSERT_FALSE(Get().has_value());
    EXPECT_EQ(provider_->requests(), i);
    provider_->Respond(InvalidArgument("the key was deleted"));
    clock_.Advance(backoff - absl::Milliseconds(1));
    const auto refused = Get();
    ASSERT_TRUE(refused.has_value());
    EXPECT_EQ(refused->status(), Unavailable("the key was deleted"));
    clock_.Advance(absl::Milliseconds(2));
    backoff = std::min(backoff * 1.6, absl::Seconds(60));
  }
}

TEST_F(TokenCacheTest, ATokenFromTheFutureIsReplaced) {
  Get();
  provider_->Respond(AccessToken{"old", absl::Hours(1)});
  clock_.Set(clock_.Now() - absl::Seconds(59));
  EXPECT_EQ(**Get(), "old");
  clock_.Set(clock_.Now() - absl::Seconds(2));
  EXPECT_FALSE(Get().has_value());
  provider_->Respond(AccessToken{"new", absl::Hours(1)});
}

}  // namespace
}  // namespace sluice::gcp
