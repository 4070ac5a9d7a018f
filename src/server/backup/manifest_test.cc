// SPDX-License-Identifier: Apache-2.0
#include "server/backup/manifest.h"

#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>

#include <string>

namespace sluice::server::manifest_test {
namespace {

const std::string kDigest(64, 'a');
const Time kTime = absl::FromUnixMicros(1'800'000'000'123'456);

Status DecodeWith(const Manifest::File& file) {
  return Manifest::Decode(Manifest{kTime, {}, {{"store/CURRENT"}, file}}.Encode()).status();
}

TEST(Manifest, EachFieldIsReadBack) {
  const Manifest written{.time = kTime,
                         .mark = {UINT64_MAX, 2},
                         .files = {{"store/CURRENT", 16, {kDigest}}},
                         .cluster_name = "prod",
                         .is_last = false,
                         .takeover = "record",
                         .unneeded = {{kDigest, kTime}},
                         .is_of_held_copy = true,
                         .missing_since = kTime - absl::Hours(1)};
  const Manifest read = Manifest::Decode(written.Encode()).value();
  EXPECT_EQ(read.time, kTime);
  EXPECT_EQ(read.mark, written.mark);
  EXPECT_EQ(read.files.at(0).bytes, 16U);
  EXPECT_EQ(read.files.at(0).pieces, written.files[0].pieces);
  EXPECT_EQ(read.cluster_name, "prod");
  EXPECT_EQ(read.is_last, false);
  EXPECT_EQ(read.takeover, "record");
  EXPECT_EQ(read.unneeded, written.unneeded);
  EXPECT_TRUE(read.is_of_held_copy);
  EXPECT_EQ(read.missing_since, written.missing_since);
  const Manifest plain = Manifest::Decode(Manifest{kTime, {}, written.files}.Encode()).value();
  EXPECT_FALSE(plain.is_last.has_value() || plain.is_of_held_copy || plain.missing_since);
}

TEST(Manifest, OnlyNamesWithinABackupAreAcceptedAndEachOnce) {
  for (const char* const name : {"log/0000000001.log", "store/OPTIONS-7", "signing-keys.json"})
    EXPECT_EQ(DecodeWith({name}), Status()) << name;
  for (const char* const name : {"", "log", "log/", "log/..", "log/a/b", "log/a b", "../log/a",
                                 "/log/a", "other/a", "LOCK", "store/CURRENT"}) {
    EXPECT_TRUE(absl::IsDataLoss(DecodeWith({name}))) << name;
  }
}

TEST(Manifest, AFileNeedsExactlyThePiecesOfItsSize) {
  EXPECT_EQ(DecodeWith({"log/a", kPieceBytes, {kDigest}}), Status());
  EXPECT_EQ(DecodeWith({"log/a", kPieceBytes + 1, {kDigest, kDigest}}), Status());
  EXPECT_TRUE(absl::IsDataLoss(DecodeWith({"log/a", kPieceBytes + 1, {kDigest}})));
  EXPECT_TRUE(absl::IsDataLoss(DecodeWith({"log/a", kPieceBytes, {kDigest, kDigest}})));
  for (const std::string& digest : {kDigest + "a", "../" + kDigest.substr(3)})
    EXPECT_TRUE(absl::IsDataLoss(DecodeWith({"log/a", 1, {digest}}))) << digest;
}

TEST(Manifest, ALaterFormatIsRefusedButIsNoDamage) {
  const std::string text = Manifest{kTime, {}, {{"store/CURRENT"}}}.Encode();
  const auto decode_with = [&text](const char* part, const char* replacement) {
    return Manifest::Decode(absl::StrReplaceAll(text, {{part, replacement}})).status();
  };
  EXPECT_TRUE(absl::IsFailedPrecondition(decode_with(R"("format":1)", R"("format":2)")));
  EXPECT_TRUE(absl::IsDataLoss(decode_with("CURRENT", "OTHER")));
  EXPECT_TRUE(absl::IsDataLoss(decode_with("2027-", "year")));
  EXPECT_TRUE(absl::IsDataLoss(decode_with(R"("0")", R"("x")")));
  EXPECT_TRUE(absl::IsDataLoss(decode_with("files", "other")));
}

TEST(Manifest, NamesSortByTheirNumberAndOtherObjectsAreNoManifests) {
  const std::string name = ManifestName::Of(9, kTime, "content").ToString();
  EXPECT_LT(name, ManifestName::Of(10, kTime - absl::Hours(1), "content").ToString());
  EXPECT_EQ(ManifestName::Parse(name)->time, absl::FromUnixSeconds(1'800'000'000));
  for (const std::string& other : {name.substr(1), name + "5", name + ".bak",
                                   std::string("0000000009-20270115T080000Z-abc.json")}) {
    EXPECT_FALSE(ManifestName::Parse(other).has_value()) << other;
  }
}

}  // namespace
}  // namespace sluice::server::manifest_test
