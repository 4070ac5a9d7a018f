// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/file_source.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <thread>

#include "sink_runner/testing/packed_text.h"

namespace sluice::sink_runner {
namespace {

class FileSourceTest : public testing::Test {
 protected:
  FileSourceTest() : dir_(testing::TempDir() + "/source_test_" + std::to_string(getpid())) {
    std::filesystem::create_directory(dir_);
  }
  ~FileSourceTest() override { std::filesystem::remove_all(dir_); }

  std::string File(const std::string& name, const std::string& content) {
    std::ofstream(dir_ + "/" + name, std::ios::binary) << content;
    return dir_ + "/" + name;
  }

  static std::vector<std::string> Rest(RecordSource& source) {
    std::vector<std::string> texts;
    Record record;
    while (*source.Next(absl::Seconds(5), &record) == RecordSource::Outcome::kRecord) {
      texts.push_back(record.text);
    }
    return texts;
  }

  std::string dir_;
};

TEST_F(FileSourceTest, LinesComeInTheOrderOfTheSources) {
  auto source = *FileSource::Make({File("a", "1\n2\r\n"), File("b", "\n3\n \n4")});
  EXPECT_THAT(Rest(*source), testing::ElementsAre("1", "2", "3", "4"));
  EXPECT_EQ(source->blank_lines(), 2);
}

TEST_F(FileSourceTest, InputBytesAreThoseOnDiskAlsoAfterARestart) {
  std::string utf16 = "\xff\xfe";
  for (int i = 0; i < 100; ++i) utf16.append("{\0}\0\n\0", 6);
  const std::vector names = {File("a", "{}\n"), File("b", utf16)};
  auto first = *FileSource::Make(names);
  Record record;
  for (int i = 0; i < 51; ++i) ASSERT_TRUE(first->Next(absl::Seconds(5), &record).ok());
  auto later = *FileSource::Make(names);
  ASSERT_TRUE(later->Seek(first->position()).ok());
  EXPECT_EQ(Rest(*later).size(), 50u);
  EXPECT_NEAR(static_cast<double>(later->input_bytes().resumed), 305, 3);
  EXPECT_EQ(later->input_bytes().read, 605u);
  EXPECT_EQ(later->input_bytes().total, 605u);

  auto unknown = *FileSource::Make({names[0], "/dev/null"});
  Rest(*unknown);
  EXPECT_EQ(unknown->input_bytes().total, 0u);
}

TEST_F(FileSourceTest, LinesMayEndWithLfCrOrBoth) {
  const std::string large = "{\"a\":\"" + std::string(5000, 'x') + "\"}";
  for (const std::string end : {"\n", "\r", "\r\n"}) {
    auto source = *FileSource::Make(
        {File("a", large + end + " \t " + end + end + "not JSON" + end + "{}" + end)});
    Record record;
    for (const auto& [text, place] : {std::pair(large.c_str(), "/a:1"),
                                      std::pair("not JSON", "/a:4"), std::pair("{}", "/a:5")}) {
      ASSERT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
      EXPECT_EQ(record.text, text);
      EXPECT_THAT(record.place, testing::EndsWith(place));
    }
    EXPECT_THAT(Rest(*source), testing::IsEmpty());
    EXPECT_EQ(source->blank_lines(), 2);
  }
}

TEST_F(FileSourceTest, APositionBetweenCrAndLfAddsNoLine) {
  auto source = *FileSource::Make({File("a", "1\r")});
  EXPECT_THAT(Rest(*source), testing::ElementsAre("1"));
  auto later = *FileSource::Make({File("a", "1\r\n2\r\n")});
  ASSERT_TRUE(later->Seek(source->position()).ok());
  Record record;
  ASSERT_EQ(*later->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
  EXPECT_THAT(record.place, testing::EndsWith("/a:2"));
  EXPECT_EQ(later->blank_lines(), 0);
}

TEST_F(FileSourceTest, RunsOfEmptyLinesAreCountedAcrossReads) {
  constexpr std::size_t kLines = 3'000'000;
  const std::string empty(kLines, '\n');
  auto source = *FileSource::Make(
      {File("a", std::string(2 * kRecordBytesMax, 'x') + empty + "last" + empty)});
  Record record;
  ASSERT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
  EXPECT_TRUE(record.is_too_long);
  ASSERT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
  EXPECT_EQ(record.text, "last");
  EXPECT_EQ(record.begin.offset, 2 * kRecordBytesMax + kLines);
  EXPECT_THAT(record.place, testing::EndsWith("/a:3000001"));
  EXPECT_THAT(Rest(*source), testing::IsEmpty());
  EXPECT_EQ(source->blank_lines(), 2 * (kLines - 1));
}

TEST_F(FileSourceTest, CanSeekToEveryPosition) {
  const std::vector<std::string> names = {File("a", "one\n\ntwo\n"), File("b", "three\nfour")};
  auto source = *FileSource::Make(names);
  std::vector<std::string> texts;
  std::vector<SourcePosition> after;
  Record record;
  while (*source->Next(absl::Seconds(5), &record) == RecordSource::Outcome::kRecord) {
    texts.push_back(record.text);
    after.push_back(source->position());
  }
  ASSERT_EQ(texts.size(), 4);
  for (std::size_t i = 0; i < after.size(); ++i) {
    auto again = *FileSource::Make(names);
    ASSERT_TRUE(again->Seek(after[i]).ok());
    EXPECT_EQ(Rest(*again),
              std::vector<std::string>(texts.begin() + static_cast<long>(i) + 1, texts.end()));
  }
}

/// Files in common formats with their expected records.
std::map<std::string, std::string> Wrappings() {
  const std::string lines = "{\"id\":\"o1\"}\n{\"id\":\"o2\"}\n{\"id\":\"o3\"}\n";
  const std::string array = "[\n {\"id\":\"o1\"},\n {\"id\":\"o2\"}, {\"id\":\"o3\"}\n]\n";
  return {{"plain", lines},
          {"gzip", Gzip(lines)},
          {"utf16", Utf16(lines)},
          {"gzip_utf16", Gzip(Utf16(lines))},
          {"array", array},
          {"array_marked", "\xef\xbb\xbf" + array},
          {"array_gzip", Gzip(array)},
          {"sequence", "\x1e{\"id\":\"o1\"}\n\x1e{\"id\":\"o2\"}\n\x1e{\"id\":\"o3\"}\n"},
          {"one_line", "{\"id\":\"o1\"}{\"id\":\"o2\"} {\"id\":\"o3\"}"},
          {"old_mac", "{\"id\":\"o1\"}\r{\"id\":\"o2\"}\r{\"id\":\"o3\"}\r"},
          {"commas", "{\"id\":\"o1\"},\n{\"id\":\"o2\"},\n{\"id\":\"o3\"},\n"}};
}

TEST_F(FileSourceTest, EveryEncodingOfAFileGivesTheSameRecordsFromEveryPosition) {
  const std::vector<std::string> texts = {"{\"id\":\"o1\"}", "{\"id\":\"o2\"}", "{\"id\":\"o3\"}"};
  for (const auto& [name, bytes] : Wrappings()) {
    const std::string path = File(name, bytes);
    auto source = *FileSource::Make({path});
    Record record;
    for (std::size_t taken = 0; taken < texts.size(); ++taken) {
      ASSERT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord) << name;
      EXPECT_EQ(record.text, texts[taken]) << name;
      const SourcePosition after = source->position();
      EXPECT_NE(after.held, "") << name;
      auto again = *FileSource::Make({path});
      ASSERT_TRUE(again->Seek(after).ok()) << name;
      EXPECT_EQ(Rest(*again),
                std::vector<std::string>(texts.begin() + static_cast<long>(taken) + 1, texts.end()))
          << name;
    }
    EXPECT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kEnd) << name;
    auto finished = *FileSource::Make({path});
    ASSERT_TRUE(finished->Seek(source->position()).ok()) << name;
    EXPECT_THAT(Rest(*finished), testing::IsEmpty()) << name;
  }
}

TEST_F(FileSourceTest, ACompressedFileCanGrowByWholeMembers) {
  const std::string path = File("a", Gzip("1\n"));
  auto source = *FileSource::Make({path});
  EXPECT_THAT(Rest(*source), testing::ElementsAre("1"));
  std::ofstream(path, std::ios::app | std::ios::binary) << Gzip("2\n");
  auto later = *FileSource::Make({path});
  ASSERT_TRUE(later->Seek(source->position()).ok());
  EXPECT_THAT(Rest(*later), testing::ElementsAre("2"));
  File("a", Gzip("3\n4\n"));
  auto other = *FileSource::Make({path});
  ASSERT_TRUE(other->Seek(source->position()).ok());
  Record record;
  EXPECT_THAT(std::string(Message(other->Next(absl::Seconds(5), &record).status())),
              testing::HasSubstr("has changed"));
}

TEST_F(FileSourceTest, ATruncatedFileIsReportedAfterItsRecords) {
  std::string numbers;
  for (int i = 0; i < 1000; ++i) numbers += std::to_string(i * 7919) + "\n";
  const std::string packed = Gzip(numbers);
  for (const std::string& bytes :
       {packed.substr(0, packed.size() / 2), std::string("[{\"a\":1},\n{\"a\":2}\n")}) {
    auto source = *FileSource::Make({File("a", bytes)});
    Record record;
    int records = 0;
    StatusOr<RecordSource::Outcome> outcome = RecordSource::Outcome::kRecord;
    while (outcome.ok() && *outcome == RecordSource::Outcome::kRecord) {
      outcome = source->Next(absl::Seconds(5), &record);
      records += outcome.ok() ? 1 : 0;
    }
    EXPECT_GE(records, 2);
    EXPECT_TRUE(absl::IsFailedPrecondition(outcome.status())) << outcome.status();
    EXPECT_THAT(std::string(Message(outcome.status())), testing::HasSubstr("is truncated"));
  }
}

TEST_F(FileSourceTest, DecodedTextWithoutARecordIsLimited) {
  const std::string record = "{\"a\":1}\n";
  for (const char filling : {'x', '\n', ' '}) {
    auto source = *FileSource::Make(
        {File("a", Gzip(record + std::string(kBytesWithoutRecordMax * 2, filling)))});
    Record taken;
    ASSERT_EQ(*source->Next(absl::Seconds(5), &taken), RecordSource::Outcome::kRecord);
    const Status endless = source->Next(absl::Seconds(5), &taken).status();
    EXPECT_TRUE(absl::IsFailedPrecondition(endless)) << endless;
    EXPECT_THAT(std::string(Message(endless)), testing::HasSubstr("without a record"));
    EXPECT_LT(source->position().offset, kBytesWithoutRecordMax * 3 / 2);
  }
  auto whole = *FileSource::Make(
      {File("a", Gzip(record + std::string(kBytesWithoutRecordMax / 2, '\n') + record))});
  EXPECT_EQ(Rest(*whole).size(), 2);
}

TEST_F(FileSourceTest, RecordsOfAnArrayAreIdentifiedByTheirNumber) {
  auto source = *FileSource::Make({File("a", "[{\"a\":1}, {\"a\":2}]")});
  Record record;
  ASSERT_TRUE(source->Next(absl::Seconds(5), &record).ok());
  ASSERT_TRUE(source->Next(absl::Seconds(5), &record).ok());
  EXPECT_EQ(record.place, dir_ + "/a, record 2");
}

TEST_F(FileSourceTest, AnOverlongValueIsOneRecordMarkedAsTooLong) {
  auto source = *FileSource::Make(
      {File("a", "[{\"a\":\"" + std::string(kRecordBytesMax * 2, 'x') + "\"},\n{\"b\":1}]")});
  Record record;
  ASSERT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
  EXPECT_TRUE(record.is_too_long);
  ASSERT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
  EXPECT_EQ(record.text, "{\"b\":1}");
  EXPECT_FALSE(record.is_too_long);
}

TEST_F(FileSourceTest, DecodesAPipeIncrementally) {
  const std::string path = dir_ + "/pipe";
  ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
  const int writer = open(path.c_str(), O_RDWR | O_CLOEXEC);
  auto source = *FileSource::Make({path});
  Record record;
  const std::string packed = Gzip("one\n") + Gzip("two\n");
  std::vector<std::string> texts;
  for (const char byte : packed) {
    ASSERT_EQ(write(writer, &byte, 1), 1);
    while (*source->Next(absl::ZeroDuration(), &record) == RecordSource::Outcome::kRecord) {
      texts.push_back(record.text);
    }
  }
  EXPECT_THAT(texts, testing::ElementsAre("one", "two")) << "though the pipe is still open";
  close(writer);
}

TEST_F(FileSourceTest, ContinuesAtTheEndOfAFileThatGrew) {
  const std::string path = File("a", "1\n");
  auto source = *FileSource::Make({path});
  EXPECT_THAT(Rest(*source), testing::ElementsAre("1"));
  std::ofstream(path, std::ios::app) << "2\n";
  auto later = *FileSource::Make({path});
  ASSERT_TRUE(later->Seek(source->position()).ok());
  EXPECT_THAT(Rest(*later), testing::ElementsAre("2"));
}

TEST_F(FileSourceTest, RefusesAFileShorterThanThePosition) {
  auto source = *FileSource::Make({File("a", "1\n")});
  const Status status = source->Seek({.source = 0, .offset = 100, .line = 9});
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
}

TEST_F(FileSourceTest, RefusesAReplacedFile) {
  const std::string path = File("a", "one\ntwo\n");
  auto source = *FileSource::Make({path});
  Record record;
  ASSERT_TRUE(source->Next(absl::Seconds(5), &record).ok());
  const SourcePosition after_one = source->position();
  EXPECT_THAT(Rest(*source), testing::ElementsAre("two"));
  for (const SourcePosition& position : {after_one, source->position()}) {
    File("a", "new\none\ntwo\nthree\n");
    const Status refused = (*FileSource::Make({path}))->Seek(position);
    EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
    EXPECT_THAT(std::string(Message(refused)), testing::HasSubstr("has changed"));
    File("a", "one\ntwo\nthree\n");
    EXPECT_TRUE((*FileSource::Make({path}))->Seek(position).ok());
  }
}

TEST_F(FileSourceTest, RefusesARotatedLogWithTheSameLastLines) {
  std::string beats;
  for (int i = 0; i < 100; ++i) beats += "{\"event\":\"heartbeat\"}\n";
  const std::string path = File("a", beats);
  auto source = *FileSource::Make({path});
  EXPECT_EQ(Rest(*source).size(), 100);
  File("a", "{\"order\":1234567890}\n" + beats);
  EXPECT_FALSE((*FileSource::Make({path}))->Seek(source->position()).ok());
}

TEST_F(FileSourceTest, AByteOrderMarkIsNotPartOfTheFirstRecord) {
  auto source = *FileSource::Make({File("a", "\xef\xbb\xbf{}\n\xef\xbb\xbf{}\n")});
  EXPECT_THAT(Rest(*source), testing::ElementsAre("{}", "\xef\xbb\xbf{}"));
}

TEST_F(FileSourceTest, WaitsForTheWriterOfANamedPipe) {
  const std::string path = dir_ + "/pipe";
  ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
  auto source = *FileSource::Make({path});
  Record record;
  EXPECT_EQ(*source->Next(absl::ZeroDuration(), &record), RecordSource::Outcome::kNotYet);
  std::ofstream(path) << "1\n";
  EXPECT_THAT(Rest(*source), testing::ElementsAre("1"));
}

TEST_F(FileSourceTest, APositionInsideAnOverlongLineIsItsBeginning) {
  const std::string path = dir_ + "/pipe";
  ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
  const int writer = open(path.c_str(), O_RDWR | O_CLOEXEC);
  auto source = *FileSource::Make({path});
  std::thread slow([&] {
    const std::string text = "1\n" + std::string(kRecordBytesMax + (1 << 20), 'x');
    for (std::size_t at = 0; at < text.size();) {
      at += static_cast<std::size_t>(
          std::max<ssize_t>(write(writer, text.data() + at, text.size() - at), 0));
    }
  });
  Record record;
  ASSERT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
  while (*source->Next(absl::Seconds(1), &record) != RecordSource::Outcome::kNotYet) {
  }
  EXPECT_EQ(source->position().offset, 2);
  slow.join();
  close(writer);
}

TEST_F(FileSourceTest, AReturnedRecordIsReadAgainFromThePosition) {
  const std::string path = File("a", std::string(300, 'x') + "\n\ntwo\n");
  auto source = *FileSource::Make({path});
  Record record;
  ASSERT_TRUE(source->Next(absl::Seconds(5), &record).ok());
  const SourcePosition before = source->position();
  ASSERT_TRUE(source->Next(absl::Seconds(5), &record).ok());
  source->Return(record.begin);
  auto again = *FileSource::Make({path});
  ASSERT_TRUE(again->Seek(source->position()).ok());
  EXPECT_THAT(Rest(*again), testing::ElementsAre("two"));
  EXPECT_NE(before.held, "");
  EXPECT_NE(source->position().held, "");
}

TEST_F(FileSourceTest, ARecordCanBeReturnedWhileALongLineIsRead) {
  const std::string path = dir_ + "/pipe";
  ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
  const int writer = open(path.c_str(), O_RDWR | O_CLOEXEC);
  auto source = *FileSource::Make({path});
  ASSERT_EQ(write(writer, "refused\n", 8), 8);
  Record record;
  ASSERT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
  const SourcePosition begin = record.begin;
  const std::string part(64 << 10, 'x');
  for (std::size_t sent = 0; sent <= kRecordBytesMax; sent += part.size()) {
    ASSERT_EQ(write(writer, part.data(), part.size()), static_cast<ssize_t>(part.size()));
    ASSERT_EQ(*source->Next(absl::ZeroDuration(), &record), RecordSource::Outcome::kNotYet);
  }
  source->Return(begin);
  EXPECT_EQ(source->position().offset, 0);
  close(writer);
}

TEST_F(FileSourceTest, SkipsInAPipeByReading) {
  const std::string path = dir_ + "/pipe";
  ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
  const int writer = open(path.c_str(), O_RDWR | O_CLOEXEC);
  auto source = *FileSource::Make({path});
  const SourcePosition position{.source = 0, .offset = 2, .line = 1, .held = {}};
  ASSERT_TRUE(source->Seek(position).ok());
  Record record;
  EXPECT_EQ(*source->Next(absl::ZeroDuration(), &record), RecordSource::Outcome::kNotYet);
  EXPECT_EQ(source->position(), position) << "a stop must not wait for the input";
  ASSERT_EQ(write(writer, "1\n2\n3", 5), 5);
  EXPECT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
  EXPECT_EQ(record.text, "2");
  EXPECT_EQ(*source->Next(absl::ZeroDuration(), &record), RecordSource::Outcome::kNotYet)
      << "3 has no line break yet, and the pipe is open";
  close(writer);
  EXPECT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kNotYet)
      << "the loop must look for a stop first";
  EXPECT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
  EXPECT_EQ(record.text, "3");
}

TEST_F(FileSourceTest, AnOverlongLineIsOneRecordMarkedAsTooLong) {
  auto source =
      *FileSource::Make({File("a", std::string(kRecordBytesMax * 2 + 7, 'x') + "\nok\n")});
  Record record;
  ASSERT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
  EXPECT_TRUE(record.is_too_long);
  EXPECT_LT(record.text.size(), 1000);
  EXPECT_EQ(source->position().offset, kRecordBytesMax * 2 + 8);
  ASSERT_EQ(*source->Next(absl::Seconds(5), &record), RecordSource::Outcome::kRecord);
  EXPECT_EQ(record.text, "ok");
  EXPECT_FALSE(record.is_too_long);
}

TEST_F(FileSourceTest, AMissingSourceIsReportedBeforeTheFirstRecordUnlessItWasRead) {
  const std::vector<std::string> names = {File("a", "1\n"), File("b", "2\n")};
  auto first = *FileSource::Make(names);
  Record record;
  ASSERT_TRUE(first->Next(absl::Seconds(5), &record).ok());
  ASSERT_TRUE(first->Next(absl::Seconds(5), &record).ok());
  std::filesystem::remove(names[0]);
  auto later = *FileSource::Make(names);
  ASSERT_TRUE(later->Seek(first->position()).ok());
  EXPECT_THAT(Rest(*later), testing::IsEmpty());
  File("a", "1\n");
  std::filesystem::remove(names[1]);
  const Status missing = (*FileSource::Make(names))->Next(absl::ZeroDuration(), &record).status();
  EXPECT_TRUE(absl::IsNotFound(missing));
  EXPECT_THAT(std::string(Message(missing)), testing::HasSubstr(names[1]));
}

TEST_F(FileSourceTest, ErrorsNameTheUnreadableSource) {
  EXPECT_TRUE(absl::IsInvalidArgument(FileSource::Make({"-", "-"}).status()));
  auto missing = *FileSource::Make({dir_ + "/none"});
  Record record;
  EXPECT_TRUE(absl::IsNotFound(missing->Next(absl::ZeroDuration(), &record).status()));
  auto folder = *FileSource::Make({dir_});
  EXPECT_TRUE(absl::IsFailedPrecondition(folder->Next(absl::ZeroDuration(), &record).status()));
}

}  // namespace
}  // namespace sluice::sink_runner
