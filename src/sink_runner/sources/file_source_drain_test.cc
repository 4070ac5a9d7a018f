// SPDX-License-Identifier: Apache-2.0
//
// What a stop still reads from a pipe, and what it reports as unread.

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

#include "sink_runner/sources/file_source.h"

namespace sluice::sink_runner::drain_test {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::Optional;
using Outcome = RecordSource::Outcome;

class DrainTest : public testing::Test, private env::MonotonicClock {
 protected:
  ~DrainTest() override { CloseBoth(); }

  /// Opens a new pipe, whose first record the source has returned before the stop.
  void Stop(InputFormat format = InputFormat::kJson, std::string_view first = "{}\n") {
    Open(format, first);
    EXPECT_FALSE(source_->Drain());
  }
  void Open(InputFormat format, std::string_view first) {
    CloseBoth();
    ASSERT_EQ(pipe2(ends_.data(), O_CLOEXEC), 0);
    source_ = *FileSource::Make({fmt::format("/proc/self/fd/{}", ends_[0])},
                                {.format = format, .is_resumable = is_resumable_}, nullptr, this);
    Write(first);
    ASSERT_EQ(Next(), Outcome::kRecord);
    texts_.clear();
  }
  void Write(std::string_view text) {
    ASSERT_EQ(write(ends_[1], text.data(), text.size()), std::ssize(text));
  }
  void CloseWriter() { close(std::exchange(ends_[1], -1)); }
  Outcome Next() {
    Record record;
    const Outcome outcome = *source_->Next(absl::ZeroDuration(), &record);
    if (outcome == Outcome::kRecord) texts_.push_back(record.text);
    return outcome;
  }
  Outcome ReadAvailable() {
    Outcome outcome = Outcome::kRecord;
    while (outcome == Outcome::kRecord) outcome = Next();
    return outcome;
  }
  void Pass(Duration span) { now_ = env::After(now_, span); }

  std::unique_ptr<FileSource> source_;
  std::vector<std::string> texts_;
  bool is_resumable_ = false;

 private:
  [[nodiscard]] env::MonotonicTime Now() const override { return now_; }
  void CloseBoth() {
    for (int& end : ends_) {
      if (end >= 0) close(std::exchange(end, -1));
    }
  }

  std::array<int, 2> ends_{-1, -1};
  env::MonotonicTime now_;
};

TEST_F(DrainTest, OnlyTheWaitsForAnEmptyPipeAddUpToTheLimit) {
  Stop();
  Pass(kDrainWaitMax);  // the sink is busy
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(ReadAvailable(), Outcome::kNotYet);
    Pass(kDrainWaitMax * 0.3);
    Write("{}\n");
  }
  ASSERT_EQ(ReadAvailable(), Outcome::kNotYet);
  Pass(kDrainWaitMax * 0.1);
  EXPECT_EQ(ReadAvailable(), Outcome::kEnd);
  EXPECT_EQ(texts_.size(), 3U);
  EXPECT_EQ(source_->FirstUnread(), std::nullopt);
}

TEST_F(DrainTest, AWriterThatGoesOnIsReadUpToTheLimitOfBytes) {
  Stop();
  const std::string line = "{" + std::string(4093, ' ') + "}\n";
  do {
    Write(line);
  } while (ReadAvailable() == Outcome::kNotYet);
  EXPECT_EQ(texts_.size(), kDrainBytesMax / line.size());
  Write(line);
  EXPECT_THAT(source_->FirstUnread(), Optional(EndsWith(":258")));
}

TEST_F(DrainTest, ASlowSinkReadsBeyondTheLimitOfTimeOnlyIfTheWriterHasGone) {
  for (const bool has_gone : {false, true}) {
    Stop();
    Write("{}\n");
    if (has_gone) CloseWriter();
    Pass(kDrainTimeMax);
    EXPECT_EQ(ReadAvailable(), Outcome::kEnd);
    EXPECT_EQ(texts_.size(), has_gone ? 1U : 0U);
    EXPECT_EQ(source_->FirstUnread().has_value(), !has_gone);
  }
}

TEST_F(DrainTest, WithCheckpointsTheLimitOfTimeAlsoCoversTheBuffer) {
  for (const bool is_resumable : {false, true}) {
    is_resumable_ = is_resumable;
    Stop(InputFormat::kJson, "{}\n{}\n{}\n");
    CloseWriter();
    EXPECT_EQ(Next(), Outcome::kRecord);
    Pass(kDrainTimeMax);
    EXPECT_EQ(ReadAvailable(), Outcome::kEnd);
    EXPECT_EQ(texts_.size(), is_resumable ? 1U : 2U);
    EXPECT_EQ(source_->FirstUnread().has_value(), is_resumable);
  }
}

TEST_F(DrainTest, AStopThatIsSeenOnlyAfterTheEndOfThePipeStillProtectsItsLastLine) {
  Open(InputFormat::kCsv, "id,amount\n1,100\n2,20");
  CloseWriter();
  ASSERT_EQ(Next(), Outcome::kNotYet);
  source_->Drain();
  EXPECT_EQ(Next(), Outcome::kEnd);
  EXPECT_THAT(source_->FirstUnread(), Optional(EndsWith(":3")));
}

TEST_F(DrainTest, ALastLineWithoutItsBreakIsARecordOnlyIfItIsEvidentlyWhole) {
  const auto finish = [this](std::string_view rest) {
    Write(rest);
    CloseWriter();
    ReadAvailable();
    EXPECT_EQ(ReadAvailable(), Outcome::kEnd);
    return source_->FirstUnread();
  };
  Stop();
  EXPECT_EQ(finish(R"({"n":1})"), std::nullopt);
  EXPECT_THAT(texts_, ElementsAre(R"({"n":1})"));
  Stop();
  EXPECT_THAT(finish("{}\n{\"n\":1"), Optional(EndsWith(":3")));
  EXPECT_THAT(texts_, ElementsAre("{}"));
  Stop(InputFormat::kCsv, "id,amount\n1,100\n");
  EXPECT_THAT(finish("2,200\n3,30"), Optional(EndsWith(":4")));
  EXPECT_EQ(texts_.size(), 1U);
  Stop(InputFormat::kCsv, "id,name\n1,a\n");
  EXPECT_THAT(finish("2,\"b"), Optional(EndsWith(":3")));
  Stop(InputFormat::kJson, "[{},\n");
  EXPECT_THAT(finish("{},\n"), Optional(EndsWith("record 3"))) << "the array is not closed";
}

}  // namespace
}  // namespace sluice::sink_runner::drain_test
