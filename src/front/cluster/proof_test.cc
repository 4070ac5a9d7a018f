// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/proof.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"

namespace sluice::front::cluster {
namespace {

class ProofTest : public ::testing::Test {
 protected:
  const ProofKey key_{"secret", 7};
  const std::string proof_ =
      MakeProof(key_, "/s/M", {.address = "[::1]:5", .certificate_name = "shop\n\xff"});
};

TEST_F(ProofTest, NamesItsClient) {
  const auto client = CheckProof(key_, "/s/M", proof_);
  ASSERT_TRUE(client.ok());
  EXPECT_EQ(client->address, "[::1]:5");
  EXPECT_EQ(client->certificate_name, "shop\n\xff");
}

TEST_F(ProofTest, IsThatOfEarlierVersionsWhateverWasSignedBefore) {
  for (const char* const earlier : {"secret", "other", ""}) {
    EXPECT_NE(MakeProof({earlier, 1}, "/s/Earlier", {}), proof_);
    EXPECT_EQ(MakeProof(key_, "/s/M", {}),
              "/zVuwDKxzbmRgxuYFddhjmWQ0+3JIlgwbH2iAmirxREIBxIEL3MvTQ==");
  }
}

TEST_F(ProofTest, HoldsForOneClusterMethodAndEpoch) {
  EXPECT_EQ(CheckProof({"other", 7}, "/s/M", proof_).status(), Unproven());
  EXPECT_EQ(CheckProof(key_, "/s/Other", proof_).status(), Unproven());
  EXPECT_TRUE(absl::IsUnavailable(CheckProof({"secret", 8}, "/s/M", proof_).status()));
}

TEST_F(ProofTest, AStandbyWithTheSecretOfTheFormerOwnerIsToldToRetry) {
  EXPECT_TRUE(absl::IsUnavailable(CheckProof({"next", 8}, "/s/M", proof_).status()));
  const std::string guessed = MakeProof({key_.secret, 8}, "/s/M", {});
  EXPECT_EQ(CheckProof({"next", 8}, "/s/M", guessed).status(), Unproven());
}

TEST_F(ProofTest, NothingIsProvenBeforeTheSecretIsKnown) {
  EXPECT_FALSE(CheckProof({}, "/s/M", MakeProof({}, "/s/M", {})).ok());
}

TEST_F(ProofTest, EachChangeAndEachCutIsNoticed) {
  std::string bytes;
  ASSERT_TRUE(absl::Base64Unescape(proof_, &bytes));
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    std::string changed = bytes;
    changed[i] ^= 1;
    for (const std::string& each : {changed, bytes.substr(0, i)}) {
      EXPECT_FALSE(CheckProof(key_, "/s/M", absl::Base64Escape(each)).ok()) << i;
    }
  }
}

}  // namespace
}  // namespace sluice::front::cluster
