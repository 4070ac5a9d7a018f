// SPDX-License-Identifier: Apache-2.0
#include "front/sharding/page_merge.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "google/pubsub/v1/pubsub.pb.h"

namespace sluice::front::sharding::page_merge_test {
namespace {

using google::pubsub::v1::ListTopicsResponse;

constexpr Listing kListing{"ListTopics", "projects/p", ""};
constexpr Time kNow = absl::FromUnixSeconds(1000);

/// A page as its ids, one letter each, and the cursor of its token.
struct Letters {
  std::string ids;
  std::string cursor;
  friend bool operator==(const Letters&, const Letters&) = default;
};

Letters Merged(const std::vector<Letters>& of_shards, std::size_t page_size) {
  std::vector<Page> pages;
  for (const Letters& letters : of_shards) {
    auto page = std::make_unique<ListTopicsResponse>();
    for (const char id : letters.ids) page->add_topics()->set_name(std::string("p/") + id);
    if (!letters.cursor.empty()) {
      page->set_next_page_token(MakePageToken(kListing, letters.cursor, kNow));
    }
    pages.push_back(std::move(page));
  }
  const Page merged = *MergePages(pages, kListing, page_size, kNow);
  const auto& page = static_cast<const ListTopicsResponse&>(*merged);
  Letters letters{"", *ReadPageToken(kListing, page.next_page_token(), kNow)};
  for (const auto& topic : page.topics()) letters.ids += topic.name().back();
  return letters;
}

TEST(MergePages, CutsAtThePageSize) {
  EXPECT_EQ(Merged({{"ad", ""}, {"bc", ""}}, 3), (Letters{"abc", "c"}));
  EXPECT_EQ(Merged({{"ad", ""}, {"bc", ""}}, 4), (Letters{"abcd", ""}));
}

TEST(MergePages, StopsWhereAFilteredScanOfAShardHasStopped) {
  EXPECT_EQ(Merged({{"a", "c"}, {"bx", ""}}, 9), (Letters{"ab", "c"}));
  EXPECT_EQ(Merged({{"", "c"}, {"x", "y"}}, 9), (Letters{"", "c"}));
}

TEST(MergePages, KeepsTheEndTokenOfTheTaskService) {
  const std::string end(kEndCursor);
  EXPECT_EQ(Merged({{"b", end}, {"", ""}}, 2), (Letters{"b", end}));
  EXPECT_EQ(Merged({{"b", end}, {"ac", "c"}}, 2), (Letters{"ab", "b"}));
}

TEST(MergePages, ListsWhatSeveralShardsHaveOnce) {
  EXPECT_EQ(Merged({{"al", ""}, {"l", ""}}, 2), (Letters{"al", ""}));
}

}  // namespace
}  // namespace sluice::front::sharding::page_merge_test
