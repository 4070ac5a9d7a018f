// SPDX-License-Identifier: Apache-2.0
#include "engine/space/compactor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "engine/ledger/message_reads.h"
#include "engine/records/message_records.h"
#include "engine/recovery/recovery.h"
#include "engine/space/eraser.h"
#include "env/sim/file_system.h"
#include "env/virtual_clock.h"
#include "log/format.h"
#include "store/model_store.h"
#include "store/testing/all_rows.h"

namespace sluice::engine {
namespace {

class Compaction : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kSegmentBytes = 64u << 10;
  static constexpr core::MessageSequence kCount = 1000;  // 20 segments
  static constexpr core::Incarnation kBusy = 7;

  void SetUp() override {
    disk_.emplace(++seed_);
    store_.emplace();
    ASSERT_TRUE(disk_->CreateDirectory("log").ok() && disk_->SyncDirectory(".").ok());
    ASSERT_TRUE(Restart().ok());
    for (core::MessageSequence first = 1; first <= kCount; first += 10) {
      core::MessageWriter writer;
      for (core::MessageSequence each = first; each < first + 10; ++each) {
        writer.Begin("");
        writer.End(DataOf(each));
      }
      Frame frame{.messages = {{kBusy, {{first, absl::UnixEpoch(), writer.Take()}}}}};
      frame.batch.Put(store::IncarnationKey(store::Family::kExtent, kBusy),
                      EncodeExtent({.end = first + 9}));
      Write(std::move(frame));
    }
  }

  static std::string DataOf(core::MessageSequence sequence) {
    return fmt::format("{:1200}", sequence);
  }

  void Close() {
    eraser_.reset();
    compactor_.reset();
    log_.reset();
  }

  Status Restart() {
    Close();
    disk_->Crash();
    store_->Crash();
    SLUICE_ASSIGN_OR_RETURN(
        const Recovered recovered,
        Recover(*disk_, "log",
                {.segment_bytes_first = kSegmentBytes, .segment_bytes = kSegmentBytes}, *store_,
                1));
    log_ = recovered.log;
    compactor_.emplace(options_, *store_, *log_);
    const auto report = [this](const Status& status) { reports_.push_back(status.code()); };
    eraser_.emplace(EraserOptions{.clock = &clock_, .free_bytes_min = 1u << 20, .report = report},
                    *store_, *log_, *compactor_);
    return absl::OkStatus();
  }

  void Write(Frame frame) {
    frame.checkpoint.next_id = next_id_;
    std::vector<LogLocation> locations;
    const log::Position position = log_->Append(EncodeFrame(frame, &locations)).value();
    ASSERT_TRUE(log_->Sync().ok());
    ASSERT_TRUE(store_->Apply(BatchForStore(std::move(frame), locations, position)).ok());
  }

  /// Of every `period` messages, the first `kept` stay live.
  void Keep(std::uint64_t kept, std::uint64_t period) {
    Frame frame;
    live_.clear();
    for (core::MessageSequence first = 1; first <= kCount; first += period) {
      for (std::uint64_t i = 0; i < kept; ++i) live_.push_back(first + i);
      frame.batch.Put(store::SequenceKey(store::Family::kDone, kBusy, first + kept),
                      EncodeDoneThrough(first + period - 1));
    }
    Write(std::move(frame));
  }

  Status Settle() {
    do {
      SLUICE_RETURN_IF_ERROR(compactor_->Run(/*must_flush=*/true));
    } while (compactor_->has_work());
    return absl::OkStatus();
  }

  [[nodiscard]] std::vector<core::MessageSequence> Unreadable() const {
    std::vector<core::MessageSequence> unreadable = live_;
    std::erase_if(unreadable, [this](core::MessageSequence sequence) {
      const auto found = RunMessageRead(*store_, *log_, core::LoadMessages{kBusy, sequence});
      return !found.batches.empty() && found.batches[0].Contains(sequence) &&
             found.batches[0].At(sequence).data() == DataOf(sequence);
    });
    return unreadable;
  }

  void ExpectSettledWith(std::size_t segments) {
    ASSERT_EQ(Settle(), absl::OkStatus());
    ASSERT_EQ(Restart(), absl::OkStatus());
    EXPECT_EQ(log_->SegmentSizes().size(), segments);
    EXPECT_THAT(Unreadable(), ::testing::IsEmpty());
  }

  CompactorOptions options_{.work_bytes = 100'000};
  std::uint64_t seed_ = 0;
  std::uint64_t next_id_ = 1;
  std::optional<env::SimFileSystem> disk_;
  std::optional<store::ModelStore> store_;
  std::shared_ptr<log::Log> log_;
  std::optional<Compactor> compactor_;
  env::VirtualClock clock_{FromMicros(5)};
  std::optional<Eraser> eraser_;
  std::vector<absl::StatusCode> reports_;
  std::vector<core::MessageSequence> live_;
};

TEST_F(Compaction, SparseSegmentsMoveIntoTheStoreAndShrinkThere) {
  Keep(12, 100);
  ExpectSettledWith(1);
  EXPECT_GT(store_->Stats().memory_bytes, 120 * 1200U);
  Keep(1, 100);
  ExpectSettledWith(1);
  EXPECT_LT(store_->Stats().memory_bytes, 12 * 1200U);
}

TEST_F(Compaction, ABacklogThatIsMostlyLiveIsNotCopied) {
  Keep(7, 10);
  ExpectSettledWith(log_->SegmentSizes().size());
  EXPECT_LT(store_->Stats().memory_bytes, 10'000U);
}

TEST_F(Compaction, APowerCutAtAnyOperationLosesNothing) {
  bool is_complete = false;
  for (std::uint64_t operations = 1; !is_complete && !HasFailure(); ++operations) {
    Keep(1, 100);
    disk_->StopAfter(operations);
    is_complete = Settle().ok() && !disk_->is_stopped();
    ASSERT_EQ(Restart(), absl::OkStatus());
    ExpectSettledWith(1);
    Close();
    SetUp();
  }
  EXPECT_GT(seed_, 20U);
}

TEST_F(Compaction, NothingIsDeletedBeforeTheFlushOrDuringABackup) {
  Keep(1, 100);
  while (compactor_->has_work()) ASSERT_TRUE(compactor_->Compact().ok());
  ASSERT_TRUE(compactor_->DeleteSegments().ok());
  auto pin = log_->PinSegments();
  ASSERT_TRUE(Settle().ok());
  EXPECT_EQ(compactor_->ReclaimableBytes(), 19 * kSegmentBytes);
  pin.reset();
  ExpectSettledWith(1);
}

TEST_F(Compaction, AMissingSegmentBetweenReclaimedOnesIsReported) {
  Keep(50, 250);  // all of the segments 1, 6, 11 and 16
  ExpectSettledWith(5);
  ASSERT_TRUE(disk_->Remove("log/" + log::SegmentFileName(6)).ok() &&
              disk_->SyncDirectory("log").ok());
  EXPECT_THAT(Restart().ToString(),
              ::testing::HasSubstr("missing between log/0000000001.log and 0000000011.log"));
}

TEST_F(Compaction, ADamagedSegmentIsKeptAndDoesNotStopTheOthers) {
  Keep(1, 100);
  auto file = disk_->Open("log/" + log::SegmentFileName(3), env::OpenMode::kReadWrite).value();
  ASSERT_TRUE(file->WriteAt(log::kSegmentHeaderBytes + 500, "damage").ok());
  ASSERT_TRUE(Settle().ok());
  EXPECT_THAT(log_->SegmentSizes(), ::testing::ElementsAre(::testing::Key(3), ::testing::Key(20)));
  EXPECT_THAT(Unreadable(), ::testing::ElementsAre(101));
}

TEST_F(Compaction, WithoutRoomForCopiesOnlyEmptySegmentsAreDeleted) {
  options_.free_bytes_min = 2 * log_->FreeBytes().value();
  ASSERT_TRUE(Restart().ok());
  Keep(1, 100);
  ExpectSettledWith(11);
}

TEST_F(Compaction, AnEarlierClusterFormatGetsNoGaps) {
  next_id_ = 0;
  Keep(1, 100);
  Frame frame;
  frame.batch.Put(store::SequenceKey(store::Family::kDone, kBusy, 1), EncodeDoneThrough(1));
  Write(std::move(frame));
  std::erase(live_, 1);
  ExpectSettledWith(18);
  EXPECT_EQ(ReadNeededSegments(*store_).value(), log::NeededSegments());
  next_id_ = 1;
  Write({});
  ExpectSettledWith(1);
}

TEST_F(Compaction, CopiesThatOutlivedTheirTopicAreFoundAfterARestart) {
  Keep(12, 100);
  ExpectSettledWith(1);
  Frame frame;
  frame.batch.Delete(store::IncarnationKey(store::Family::kExtent, kBusy));
  Write(std::move(frame));
  ASSERT_TRUE(Restart().ok());
  ASSERT_TRUE(Settle().ok());
  EXPECT_LT(store_->Stats().memory_bytes, 1200U);
}

// These bytes are stored data: they must never change.
TEST_F(Compaction, TheRecordsHaveTheDocumentedBytes) {
  Keep(50, 250);
  ASSERT_TRUE(Settle().ok());
  EXPECT_EQ(absl::BytesToHexString(store_->GetFlushed("Ms")->value_or("")), "01140401060b10");
  core::MessageWriter writer;
  writer.Begin("k");
  writer.End("hi");
  const LogLocation moved = MovedLocation({kBusy, {{5, FromMicros(3), writer.Take()}}});
  EXPECT_EQ(absl::BytesToHexString(EncodeLogLocation(moved)),
            "0205060600001a8583d9631a050000000000000003000000000000000600000005016b006869");
  EXPECT_EQ(DecodeLogLocation(EncodeLogLocation(moved)).value(), moved);
}

class Erasure : public Compaction {
 protected:
  void Erase() {
    if (live_.empty()) Keep(9, 10);  // so dense that only an erasure moves them
    Frame frame;
    frame.batch.Put("Jdata", "secret");
    frame.batch.Delete("Jdata");
    frame.batch.Put(store::kErasuresKey, EncodeErasures({++count_, clock_.Now()}));
    Write(std::move(frame));
  }

  /// Does what the housekeeper does in half a minute.
  Status RunEraser() {
    for (int step = 0; step < 30; ++step) {
      SLUICE_RETURN_IF_ERROR(eraser_->Step());
      if (eraser_->needs_frame()) {
        const Frame frame{.checkpoint = {.next_id = next_id_}};
        SLUICE_ASSIGN_OR_RETURN(const log::Position position, log_->Append(EncodeFrame(frame)));
        SLUICE_RETURN_IF_ERROR(log_->Sync());
        SLUICE_RETURN_IF_ERROR(store_->Apply(BatchForStore(frame, {}, position)));
      }
      if (eraser_->needs_compaction()) SLUICE_RETURN_IF_ERROR(compactor_->Run(false));
    }
    return {};
  }

  [[nodiscard]] std::optional<Time> PendingSince() const { return *ReadPendingErasure(*store_); }
  [[nodiscard]] bool HasSecret() {
    return std::ranges::any_of(*disk_->List("log"), [this](const std::string& name) {
      return env::ReadFile(*disk_, "log/" + name, UINT32_MAX)->find("secret") != std::string::npos;
    });
  }

  void ExpectSwept() {
    ASSERT_EQ(RunEraser(), absl::OkStatus());
    ASSERT_EQ(Restart(), absl::OkStatus());
    EXPECT_EQ(PendingSince(), std::nullopt);
    EXPECT_FALSE(HasSecret());
    EXPECT_THAT(Unreadable(), ::testing::IsEmpty());
  }
  void ExpectWaiting() {
    ASSERT_EQ(RunEraser(), absl::OkStatus());
    EXPECT_NE(PendingSince(), std::nullopt);
  }

  std::uint64_t count_ = 0;
};

TEST_F(Erasure, TheFirstIsSweptAtOnceAndLaterOnesShareTheNextSweep) {
  Erase();
  EXPECT_TRUE(HasSecret());
  ExpectSwept();
  const Time second = clock_.Now() + absl::Hours(1);
  for (int hour = 1; hour < 6; ++hour) {
    clock_.Advance(absl::Hours(1));
    Erase();
    ExpectWaiting();
    EXPECT_EQ(PendingSince(), second);
  }
  clock_.Advance(absl::Hours(1));
  ExpectSwept();
  EXPECT_EQ(reports_, std::vector(2, absl::StatusCode::kOk));
  // A clock that was set back delays nothing.
  clock_.Set(clock_.Now() - absl::Hours(100));
  Erase();
  ExpectSwept();
}

TEST(SweepDueTime, WaitsForTheEndOfASeriesButNotForAClockThatWasSetBack) {
  const Time start = absl::FromUnixSeconds(1'000'000);
  const auto at = [start](int minutes) { return start + absl::Minutes(minutes); };
  const SweepTiming timing{.delay = absl::Minutes(5)};
  const ErasureProgress series{.pending_since = start};
  EXPECT_EQ(SweepDueTime({2, at(54)}, series, timing, at(54)), at(59));
  EXPECT_EQ(SweepDueTime({3, at(58)}, series, timing, at(58)), start + kSweepDelayMax);
  EXPECT_EQ(SweepDueTime({1, at(1)}, {}, timing, start), at(6)) << "the owner's clock is ahead";
  EXPECT_EQ(SweepDueTime({1, at(6)}, {}, timing, start), start);
  const ErasureProgress swept{.swept_count = 1, .last_sweep_began = start};
  EXPECT_EQ(SweepDueTime({1, start}, swept, timing, at(1)), start);
  EXPECT_EQ(SweepDueTime({2, at(1)}, swept, timing, at(1)), at(360));
  EXPECT_EQ(SweepDueTime({2, at(358)}, swept, timing, at(358)), at(363));
}

TEST_F(Erasure, OneReleasedMessageLeavesARecordOfTheStore) {
  Erase();
  ExpectSwept();  // which moves the messages into the store
  const auto is_stored = [this] {
    return std::ranges::any_of(store::AllRows(*store_), [](const auto& row) {
      return row.second.find(DataOf(502)) != std::string::npos;
    });
  };
  // A long run of live messages, in which one message is too little for an ordinary recount.
  ASSERT_EQ(Settle(), absl::OkStatus());
  Frame frame;
  frame.batch.Put(store::SequenceKey(store::Family::kDone, kBusy, 502), EncodeDoneThrough(502));
  Write(std::move(frame));
  std::erase(live_, 502);
  ASSERT_EQ(Settle(), absl::OkStatus());
  ASSERT_TRUE(is_stored());
  clock_.Advance(absl::Hours(6));
  Erase();
  ExpectSwept();
  EXPECT_FALSE(is_stored());
}

TEST_F(Erasure, OneThatArrivesDuringASweepIsLeftForTheNext) {
  Erase();
  ASSERT_TRUE(eraser_->Step().ok());
  Erase();
  ExpectWaiting();
  clock_.Advance(absl::Hours(6));
  ExpectSwept();
}

TEST_F(Erasure, APowerCutOnlyRepeatsWork) {
  bool is_complete = false;
  for (std::uint64_t operations = 1; !is_complete && !HasFailure(); operations += 7) {
    Erase();
    disk_->StopAfter(operations);
    is_complete = RunEraser().ok() && !disk_->is_stopped();
    ASSERT_EQ(Restart(), absl::OkStatus());
    EXPECT_TRUE(PendingSince() || !HasSecret());
    ExpectSwept();
    Close();
    live_.clear();
    SetUp();
  }
  EXPECT_GT(seed_, 5U);
}

TEST_F(Erasure, AFullDiskIsReportedOnceAndLeftAlone) {
  Erase();
  disk_->SetCapacity(log_->stats().bytes + (1u << 19));
  const auto segments = log_->SegmentSizes();
  ExpectWaiting();
  EXPECT_EQ(log_->SegmentSizes(), segments);
  EXPECT_THAT(reports_, ::testing::ElementsAre(absl::StatusCode::kResourceExhausted));
  disk_->SetCapacity(std::nullopt);
  ExpectSwept();
}

TEST_F(Erasure, ItIsNotFinishedWhileABackupOrDamageKeepsASegment) {
  Erase();
  auto pin = log_->PinSegments();
  auto file = disk_->Open("log/" + log::SegmentFileName(3), env::OpenMode::kReadWrite).value();
  ASSERT_TRUE(file->WriteAt(log::kSegmentHeaderBytes + 500, "damage").ok());
  ExpectWaiting();
  EXPECT_TRUE(HasSecret());
  pin.reset();
  ExpectWaiting();
  EXPECT_THAT(log_->SegmentSizes(), ::testing::ElementsAre(::testing::Key(3), ::testing::_));
  EXPECT_THAT(reports_, ::testing::ElementsAre(absl::StatusCode::kDataLoss));
}

// These bytes are stored data: they must never change.
TEST_F(Erasure, TheRecordsHaveTheDocumentedBytes) {
  Erase();
  ExpectSwept();
  clock_.Advance(absl::Microseconds(2));
  Erase();
  ExpectWaiting();
  ASSERT_TRUE(store_->Flush().ok());
  EXPECT_EQ(absl::BytesToHexString(store_->GetFlushed("Jerasures")->value_or("")), "01020e");
  EXPECT_EQ(absl::BytesToHexString(store_->GetFlushed("Me")->value_or("")), "0101010a010e");
}

}  // namespace
}  // namespace sluice::engine
