// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/task_history.h"

#include <map>
#include <random>

#include "absl/strings/escaping.h"
#include "engine/ledger/history_reads.h"
#include "engine/ledger/recent_keys.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/task_records.h"
#include "gtest/gtest.h"
#include "store/model_store.h"

namespace sluice::engine::task_history_test {
namespace {

constexpr Time kEnd = absl::FromUnixSeconds(1'800'000'000);

class TaskHistoryTest : public ::testing::Test {
 protected:
  /// Adds entries with requests of `request_bytes_`. Their ids are a number and the suffix.
  void AddRequests(int count, const std::string& suffix, core::Incarnation queue = 1) {
    auto body = std::make_shared<core::TaskBody>();
    body->request.body = std::string(request_bytes_, 'b');
    for (int i = 0; i < count; ++i) {
      history_.Append(std::array{core::HistoryEntry{.queue = queue,
                                                    .end_time = kEnd,
                                                    .task_id = std::to_string(i) + suffix,
                                                    .destination = suffix,
                                                    .body = body}});
      history_.Trim(kEnd);
    }
  }
  /// Starts the history on buckets of version 1, whose entries contain their requests. Each bucket
  /// is just over a sixteenth of the size limit, as earlier releases left them.
  void RecoverCombinedBuckets(int count, const std::string& key) {
    constexpr int kEntriesPerBucket = 13;
    auto body = std::make_shared<core::TaskBody>();
    body->request.body = std::string(request_bytes_, 'b');
    HistoryBucket bucket;
    for (int i = 0; i < count; ++i) {
      const HistoryNumber number = HistoryNumberAt(kEnd) + i;
      if (i % kEntriesPerBucket == 0)
        bucket = {.first = number, .first_time = kEnd, .last_time = kEnd};
      bucket.last = number;
      const auto put = [&](std::string prefix, std::string value) {
        std::string row = HistoryKey(std::move(prefix), {1, number});
        bucket.bytes += row.size() + value.size();
        overlay_.Put(std::move(row), std::move(value));
      };
      const core::HistoryEntry entry{.queue = 1,
                                     .end_time = kEnd,
                                     .task_id = std::to_string(i),
                                     .destination = key,
                                     .body = body};
      put(EntryPrefix(bucket.first),
          EncodeHistoryEntry(entry, HistoryBucket::Kind::kCombined, EncodeBody(*body)));
      put(KeyIndexPrefix(bucket.first, key), {});
      put(NameIndexPrefix(bucket.first, entry.task_id), {});
      overlay_.Put(BucketKey(bucket), EncodeBucket(bucket));
    }
    Commit();
    ASSERT_TRUE(history_.Recover(store_).ok());
  }
  int CountRequests(const std::string& suffix) {
    return static_cast<int>(
        std::ranges::count_if(Entries({.key = suffix}), [this](const auto& entry) {
          return entry.body != nullptr && entry.body->request.body.size() == request_bytes_;
        }));
  }

  void Add(const std::string& id, const std::string& key, Time time = kEnd) {
    history_.Append(std::array{
        core::HistoryEntry{.queue = 1, .end_time = time, .task_id = id, .destination = key}});
    history_.Trim(time);
  }

  void Commit() {
    ASSERT_TRUE(store_.Apply(overlay_.CloseFrame()).ok());
    overlay_.Applied(overlay_.last_changed_frame());
  }

  /// Of all pages.
  std::vector<core::HistoryEntry> Entries(HistoryQuery query) {
    std::vector<core::HistoryEntry> entries;
    while (query.first != 0) {
      HistoryRead read{query, {{1, {}}}};
      PlanHistoryRead(history_.buckets(), &read);
      Capture capture;
      CaptureHistory(overlay_, read, &capture);
      const HistoryPage page = RunHistoryRead(store_, capture, read);
      for (const HistoryRow& row : page.rows) entries.push_back(row.entry);
      query.first = page.next;
    }
    return entries;
  }
  std::vector<std::string> Ids(const HistoryQuery& query) {
    std::vector<std::string> ids;
    for (const core::HistoryEntry& entry : Entries(query)) ids.push_back(entry.task_id);
    return ids;
  }

  RecentKeyPage ReadRecentKeys(RecentKeyRead read) {
    for (const HistoryBucket& bucket : history_.buckets()) {
      if (bucket.has_entries()) read.buckets.insert(read.buckets.begin(), bucket.first);
    }
    Capture capture;
    CaptureRecentKeys(overlay_, read, &capture);
    return RunRecentKeyRead(store_, capture, read);
  }
  /// Returns the keys of all pages with their last successes.
  std::map<std::string, Time> LastSuccesses(RecentKeyRead read) {
    std::map<std::string, Time> successes;
    for (std::optional<KeyPosition> next = 0; next;) {
      read.first = *next;
      const RecentKeyPage page = ReadRecentKeys(read);
      for (const core::RecentKey& key : page.keys)
        EXPECT_TRUE(successes.emplace(key.key, key.last_success.value()).second) << key.key;
      next = page.next;
    }
    return successes;
  }

  std::uint64_t StoredBytes() {
    std::uint64_t bytes = 0;
    EXPECT_TRUE(
        ScanAll(store_, {"Yc", "Z"}, [&bytes](std::string_view key, std::string_view value) {
          bytes += key.size() + value.size();
          return Status();
        }).ok());
    return bytes;
  }

  std::size_t request_bytes_ = 10'000;
  const core::TaskLimits limits_{.history_bytes_max = 2u << 20};
  store::ModelStore store_;
  Overlay overlay_;
  TaskHistory history_{limits_, overlay_};
};

TEST_F(TaskHistoryTest, PagesSpanBucketsTheStoreAndTheOverlay) {
  std::vector<std::string> expected;
  for (int i = 0; i < 3000; ++i) {  // more than the numbers of one microsecond
    Add(std::to_string(i), i % 3 == 0 ? "a" : "b");
    if (i % 3 == 0) expected.insert(expected.begin(), std::to_string(i));
    if (i == 2800) Commit();
  }
  const Time later = kEnd + absl::Microseconds(1);
  Add("later", "a", later);
  ASSERT_GT(history_.buckets().size(), 2u);
  EXPECT_EQ(Ids({.key = "a", .from = kEnd, .before = later, .count_max = 70}), expected);
  EXPECT_EQ(Ids({.task_ids = {"5", "2999", "none"}}), (std::vector<std::string>{"2999", "5"}));
}

TEST_F(TaskHistoryTest, RemovedBucketsLeaveNothingBehind) {
  for (int i = 0; i < 300; ++i) Add(std::to_string(i), std::string(10'000, 'k'));
  AddRequests(3, "a");
  Commit();
  EXPECT_EQ(StoredBytes(), history_.bytes());
  EXPECT_LE(history_.bytes(), limits_.history_bytes_max);
  EXPECT_GE(history_.FreeSpace(500'000), 500'000u);
  Commit();
  TaskHistory restarted(limits_, overlay_);
  ASSERT_TRUE(restarted.Recover(store_).ok());
  EXPECT_EQ(StoredBytes(), restarted.bytes());
  restarted.Trim(kEnd + limits_.history_retention);
  Commit();
  EXPECT_EQ(StoredBytes(), 0u);
}

TEST_F(TaskHistoryTest, RequestsAreDroppedFirstWhileEntriesTakeLessThanHalf) {
  AddRequests(1, "first");
  EXPECT_EQ(CountRequests("first"), 1) << "in the overlay";
  AddRequests(1000, "flood");
  Commit();
  EXPECT_EQ(Ids({}).size(), 1001u);
  EXPECT_EQ(CountRequests("first"), 0);
  EXPECT_GT(CountRequests("flood"), 180);
  EXPECT_LE(StoredBytes(), limits_.history_bytes_max);
  EXPECT_LE(history_.buckets().size(), 17u);

  TaskHistory restarted(limits_, overlay_);
  ASSERT_TRUE(restarted.Recover(store_).ok());
  EXPECT_GE(restarted.FreeSpace(500'000), 500'000u);
  Commit();
  EXPECT_EQ(StoredBytes(), restarted.bytes());
  EXPECT_EQ(Ids({}).size(), 1001u);
  restarted.Trim(kEnd + limits_.history_retention);
  Commit();
  EXPECT_EQ(StoredBytes(), 0u);
}

TEST_F(TaskHistoryTest, EntriesDisplaceRequestsOnlyUpToHalfOfTheSize) {
  const std::string key(1000, 'k');
  for (int i = 0; i < 2500; ++i) Add(std::to_string(i), key);
  ASSERT_GT(history_.bytes(), limits_.history_bytes_max * 7 / 8) << "entries alone may fill it";
  for (int round = 0; round < 20; ++round) {
    const std::string newest = "round" + std::to_string(round);
    AddRequests(85, newest);  // half of the size, less a bucket
    for (int i = 0; i < 20; ++i) Add(std::to_string(i), key);
    Commit();
    ASSERT_EQ(CountRequests(newest), 85) << round;
  }
  EXPECT_GT(Ids({.key = key}).size(), 600u)
      << "entries, including those of the rounds, keep their half";
}

// Erasing a key finds requests through their entries, so it would miss any that outlived them.
TEST_F(TaskHistoryTest, ARequestIsRemovedWithItsEntryAndNoEarlier) {
  request_bytes_ = 10;
  const std::string key(1000, 'k');
  for (int round = 0; round < 60; ++round) {
    AddRequests(1, "rare");
    for (int i = 0; i < 97; ++i) Add(std::to_string(i), key);
    Commit();
    int stored = 0;
    ASSERT_TRUE(ScanAll(store_, {"Yr", "Ys"}, [&stored](std::string_view, std::string_view) {
                  ++stored;
                  return Status();
                }).ok());
    ASSERT_EQ(CountRequests("rare"), stored) << round;
    ASSERT_GE(stored, std::min(round + 1, 15)) << round;
  }
}

TEST_F(TaskHistoryTest, RequestsOfCopiesAreDroppedBeforeThoseOfOriginals) {
  const std::string copy(core::kReplayMark);
  AddRequests(150, "original");
  AddRequests(10, copy);
  EXPECT_EQ(CountRequests(copy), 10);
  AddRequests(300, copy);
  EXPECT_EQ(CountRequests("original"), 150);
  EXPECT_EQ(Ids({.key = copy}).size(), 310u);
}

TEST_F(TaskHistoryTest, CombinedBucketsStayWholeUpToHalfOfTheSize) {
  RecoverCombinedBuckets(200, "old");
  EXPECT_EQ(EncodeBucket(history_.buckets().back()).front(), 1);
  AddRequests(1, "new");
  EXPECT_EQ(CountRequests("old"), 200);
  AddRequests(500, "new");
  EXPECT_NEAR(CountRequests("old"), 97, 7);
  EXPECT_NEAR(CountRequests("new"), 100, 15);
}

TEST_F(TaskHistoryTest, DeletingAQueueErasesItsRequests) {
  AddRequests(1, "kept");
  AddRequests(20, "erased", /*queue=*/2);
  history_.EraseQueue(2);
  Commit();
  EXPECT_EQ(CountRequests("kept"), 1);
  EXPECT_LT(StoredBytes(), 20'000u);
}

TEST_F(TaskHistoryTest, EachKeyWithARecentSuccessIsListedOnceWithItsLastSuccess) {
  constexpr unsigned kSeed = 93;
  std::mt19937 random(kSeed);
  const Time since = kEnd + absl::Minutes(200);
  std::map<core::Incarnation, std::map<std::string, Time>> expected;
  for (int i = 0; i < 3000; ++i) {
    // Queue 2 is quiet and the others are busy. Some keys are frequent, and most are rare.
    const core::HistoryEntry entry{
        .queue = i % 50 == 0 ? 2 : 1 + 2 * (random() % 2),
        .end = random() % 3 == 0 ? core::TaskEnd::kExhausted : core::TaskEnd::kDone,
        .end_time = kEnd + absl::Minutes(i),
        .destination = std::to_string(random() % (i % 2 == 0 ? 5 : 700))};
    history_.Append(std::array{entry});
    if (entry.end == core::TaskEnd::kDone && entry.end_time >= since)
      expected[entry.queue][entry.destination] = entry.end_time;
    if (i == 2900) Commit();
  }
  ASSERT_GT(history_.buckets().size(), 3u);
  for (const auto& [queue, keys] : expected) {
    EXPECT_EQ(LastSuccesses({.queue = queue, .count_max = 37, .since = since}), keys) << queue;
    EXPECT_EQ(LastSuccesses({.queue = queue, .key = "3", .since = since}).at("3"), keys.at("3"));
  }
  EXPECT_EQ(ReadRecentKeys({.queue = 1, .count_max = 37, .since = since}).keys.size(), 37u);
  EXPECT_FALSE(ReadRecentKeys({.queue = 1, .key = "typo"}).keys.at(0).last_success);
}

TEST_F(TaskHistoryTest, KeysWithTheSameHashAreToldApart) {
  const std::string first = "vrsvxkqp";
  const std::string second = "edknxurb";
  ASSERT_EQ(PositionOfKey(first), PositionOfKey(second));
  Add("a", first);
  EXPECT_FALSE(ReadRecentKeys({.queue = 1, .key = second}).keys.at(0).last_success);
  Add("b", second, kEnd + absl::Seconds(1));
  EXPECT_EQ(LastSuccesses({.queue = 1}),
            (std::map<std::string, Time>{{first, kEnd}, {second, kEnd + absl::Seconds(1)}}));
}

TEST_F(TaskHistoryTest, APageOfKeysEndsWhenItsWorkIsUsedUp) {
  for (int i = 0; i < 1500; ++i) Add("t", std::to_string(i));
  const RecentKeyPage page = ReadRecentKeys({.queue = 1, .count_max = 1500});
  EXPECT_LT(page.keys.size(), 1500u);
  EXPECT_TRUE(page.next);
}

TEST(HistoryRecords, AnEntryWithAttemptsHasTheDocumentedBytes) {
  using std::string_literals::operator""s;
  const std::string bytes =
      "\x03"
      "\x04\x14\x05\x01\x74\x03\x68\x3a\x31"  // the fields of version 1
      "\x01\x6b\x07\x04\xe8\x07\x1a\x06"
      "\x5d"                                      // flags
      "\x01\x77"                                  // the webhook-id
      "\x01\x75"                                  // the URL of the success
      "\x02\x02\x04\x00\x1c\x06\x02\xe8\x07\x1a"  // two failures
      "\x02\x01\x76\x02\x01\x65\x01\x00"s;        // their URLs and errors
  const StatusOr<core::HistoryEntry> entry = DecodeHistoryEntry(7, bytes);
  ASSERT_TRUE(entry.ok()) << entry.status();
  EXPECT_TRUE(entry->is_signed && entry->has_final_status && !entry->is_sent_as_created);
  EXPECT_EQ(entry->own_webhook_id + entry->sent_url, "wu");
  ASSERT_EQ(entry->failures.size(), 2u);
  EXPECT_EQ(*entry->failures[0].error + *entry->failures[1].url, "ev");
  EXPECT_EQ(entry->failures[1].http_status, 500);
  EXPECT_EQ(EncodeHistoryEntry(*entry, HistoryBucket::Kind::kEntries, {}), bytes);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_TRUE(absl::IsDataLoss(DecodeHistoryEntry(7, bytes.substr(0, size)).status()));
  }
}

TEST(HistoryRecords, AnImmediateSuccessAtItsOwnUrlTakesNoMoreBytes) {
  for (core::HistoryEntry entry :
       {core::HistoryEntry{}, {.is_signed = true}, {.own_webhook_id = "id"}}) {
    const std::string before = EncodeHistoryEntry(entry, HistoryBucket::Kind::kEntries, {});
    EXPECT_LT(before.front(), 3);
    entry.is_sent_as_created = true;
    EXPECT_LE(EncodeHistoryEntry(entry, HistoryBucket::Kind::kEntries, {}).size(), before.size());
  }
}

TEST(HistoryRecords, BucketsHaveTheDocumentedBytes) {
  const std::string fields("\2\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\2\4\5", 19);
  const HistoryBucket combined = DecodeBucket("\1" + fields).value();
  EXPECT_EQ(combined.kind, HistoryBucket::Kind::kCombined);
  EXPECT_EQ(EncodeBucket(combined), "\1" + fields);
  const HistoryBucket requests = DecodeBucket("\2" + fields + "\2").value();
  EXPECT_EQ(requests.kind, HistoryBucket::Kind::kRequests);
  EXPECT_EQ(EncodeBucket(requests), "\2" + fields + "\2");
  EXPECT_EQ(absl::BytesToHexString(BucketKey(requests)), "5962000000000000000272");
  EXPECT_EQ(absl::BytesToHexString(RequestPrefix(2)), "59720000000000000002");
  EXPECT_TRUE(absl::IsDataLoss(DecodeBucket("\2" + fields + "\4").status()));
}

TEST(HistoryRecords, HaveTheDocumentedBytes) {
  EXPECT_EQ(absl::BytesToHexString(HistoryKey(NameIndexPrefix(2, "123456789"), {7, 3})),
            "5963"
            "0000000000000002"
            "6e"
            "839206e3"
            "0000000000000007"
            "fffffffffffffffc");
  const std::string bytes(
      "\x01\x04\x14\x05\x01\x74\x03\x68\x3a\x31\x01\x6b\x07\x04\xe8\x07\x1a\x06\x00", 19);
  const StatusOr<core::HistoryEntry> entry = DecodeHistoryEntry(7, bytes);
  ASSERT_TRUE(entry.ok()) << entry.status();
  EXPECT_EQ(entry->end, core::TaskEnd::kExhausted);
  EXPECT_EQ(entry->key(), "k");
  EXPECT_EQ(entry->create_time, FromMicros(6));
  EXPECT_EQ(entry->http_status, 500);
  EXPECT_EQ(EncodeHistoryEntry(*entry, HistoryBucket::Kind::kEntries, {}), bytes);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_TRUE(absl::IsDataLoss(DecodeHistoryEntry(7, bytes.substr(0, size)).status()));
  }
}

}  // namespace
}  // namespace sluice::engine::task_history_test
