// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "sink_runner/sources/file_source.h"
#include "sink_runner/testing/packed_text.h"

namespace sluice::sink_runner::csv_test {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;
using Texts = std::vector<std::string>;

constexpr const char* kFirst = R"({"id":"007","name":"Zoë"})";
constexpr const char* kSecond = R"({"id":"1.50","name":"a \"b\",;\nc"})";

class CsvSource : public testing::Test {
 protected:
  CsvSource() : dir_(testing::TempDir() + "/csv_test_" + std::to_string(getpid())) {
    std::filesystem::create_directory(dir_);
  }
  ~CsvSource() override { std::filesystem::remove_all(dir_); }

  std::string File(const std::string& content, const std::string& name = "in") {
    std::ofstream(dir_ + "/" + name, std::ios::binary) << content;
    return dir_ + "/" + name;
  }

  /// The available records. A defect is "!PLACE: WHY", an error of the source "!!MESSAGE".
  static Texts Rest(RecordSource& source) {
    Texts texts;
    for (Record record;;) {
      const StatusOr<RecordSource::Outcome> outcome = source.Next(absl::ZeroDuration(), &record);
      if (!outcome.ok()) texts.push_back("!!" + std::string(Message(outcome.status())));
      if (!outcome.ok() || *outcome != RecordSource::Outcome::kRecord) return texts;
      texts.push_back(record.defect.empty() ? record.text
                                            : "!" + record.place + ": " + record.defect);
    }
  }

  Texts Read(const std::string& content, const InputOptions& options = {},
             const std::string& name = "in") {
    return Rest(**FileSource::Make({File(content, name)}, options));
  }

  /// Reads from a pipe that delivers one byte at a time.
  Texts Trickle(const std::string& content, const InputOptions& options = {},
                const SourcePosition& from = {}) {
    const std::string path = dir_ + "/pipe";
    std::filesystem::remove(path);
    EXPECT_EQ(mkfifo(path.c_str(), 0600), 0);
    const int writer = open(path.c_str(), O_RDWR | O_CLOEXEC);
    auto source = *FileSource::Make({path}, options);
    EXPECT_TRUE(source->Seek(from).ok());
    Texts texts;
    const auto read = [&] {
      for (const std::string& text : Rest(*source)) texts.push_back(text);
    };
    for (const char byte : content) {
      EXPECT_EQ(write(writer, &byte, 1), 1);
      read();
    }
    before_the_end_ = texts.size();
    close(writer);
    read();
    // The source pauses once before a last line without a break.
    if (texts.size() == before_the_end_) read();
    return texts;
  }

  static auto Refusal(const std::string& text) { return AllOf(StartsWith("!!"), HasSubstr(text)); }

  std::string dir_;
  std::size_t before_the_end_ = 0;
};

Texts Spellings() {
  const std::string plain = "id,name\n007,Zoë\n1.50,\"a \"\"b\"\",;\nc\"\n";
  const std::string tabs = "id\tname\r\n007\tZoë\r\n1.50\t\"a \"\"b\"\",;\nc\"\r\n";
  std::string utf16 = Utf16("id\tname\r\n007\tZo?\r\n1.50\t\"a \"\"b\"\",;\nc\"\r\n");
  utf16[utf16.find('?')] = '\xeb';
  return {plain,
          tabs,
          utf16,
          Gzip(plain),
          "\xef\xbb\xbfid;name\r\n007;Zoë\r\n1.50;\"a \"\"b\"\",;\r\nc\"",
          "sep=;\r\nid;name\r007;Zoë\r1.50;\"a \"\"b\"\",;\rc\"\r",
          "sep=|\nid|name\n007|Zoë\n1.50|\"a \"\"b\"\",;\nc\"\n",
          "\"id\",\"name\"\n\"007\",\"Zoë\"\n\"1.50\",\"a \"\"b\"\",;\nc\"\n\"\",\"\"\n",
          "\n,,\n,id ,name\xc2\xa0,\n\n,007,Zoë,\n  \n,,,\n,1.50,\"a \"\"b\"\",;\nc\",,\n,,,\n",
          "id, name\n007, Zoë\n1.50, \"a \"\"b\"\",;\nc\" \n",
          "id,name\n007,Zoë\n\xef\xbb\xbfid,name\n1.50,\"a \"\"b\"\",;\nc\"\n"};
}

TEST_F(CsvSource, EverySpellingGivesTheSameRecordsFromEveryPosition) {
  for (const std::string& bytes : Spellings()) {
    SCOPED_TRACE(bytes);
    EXPECT_THAT(Trickle(bytes), ElementsAre(kFirst, kSecond));
    const std::string path = File(bytes);
    auto source = *FileSource::Make({path});
    Record record;
    for (Texts left = {kFirst, kSecond}; !left.empty();) {
      ASSERT_EQ(*source->Next(absl::ZeroDuration(), &record), RecordSource::Outcome::kRecord);
      EXPECT_EQ(record.text, left.front());
      left.erase(left.begin());
      auto again = *FileSource::Make({path});
      ASSERT_TRUE(again->Seek(source->position()).ok());
      EXPECT_EQ(Rest(*again), left);
      EXPECT_EQ(Trickle(bytes, {}, source->position()), left);
    }
  }
}

TEST_F(CsvSource, ARowOfAnOpenPipeIsReturnedAtOnce) {
  EXPECT_THAT(Trickle("id,name\n007,Zoë\n", {.skips_failures = true}), ElementsAre(kFirst));
  EXPECT_EQ(before_the_end_, 1);
}

TEST_F(CsvSource, AFileMayGrowAfterItsHeader) {
  auto source = *FileSource::Make({File("id,name")});
  EXPECT_THAT(Rest(*source), IsEmpty());
  auto later = *FileSource::Make({File("id,name\r\n007,Zoë\r\nx\r\n")});
  ASSERT_TRUE(later->Seek(source->position()).ok());
  EXPECT_THAT(Rest(*later), ElementsAre(kFirst, HasSubstr("/in:3: ")));
}

TEST_F(CsvSource, TheHeaderMayBeCorrectedAfterTheFirstRowFailed) {
  auto source = *FileSource::Make({File("id,nmae\r\n007,Zoë\r\n")});
  Record record;
  ASSERT_TRUE(source->Next(absl::ZeroDuration(), &record).ok());
  source->Return(record.begin);
  EXPECT_EQ(source->position(), SourcePosition());
}

TEST_F(CsvSource, EachFileHasItsOwnFormat) {
  auto source =
      *FileSource::Make({File("id,name\n007,Zoë", "a"), File("{}\n", "b"), File("x;y\n1;2", "c")});
  EXPECT_THAT(Rest(*source), ElementsAre(kFirst, "{}", R"({"x":"1","y":"2"})"));
}

TEST_F(CsvSource, ValuesStayAsTheyAre) {
  EXPECT_THAT(Read("a,b,c,d\n x ,5\" disk,,\\\x01\n"),
              ElementsAre(R"({"a":" x ","b":"5\" disk","c":"","d":"\\\u0001"})"));
}

TEST_F(CsvSource, TheFirstRowDecidesBetweenDelimitersOfTheHeader) {
  EXPECT_THAT(Read("id;sum\na;12,5\n"), ElementsAre(R"({"id":"a","sum":"12,5"})"));
  EXPECT_THAT(Read("id;sum, net\na;12\n"), ElementsAre(R"({"id":"a","sum, net":"12"})"));
  EXPECT_THAT(Read("id,a;b\nx,y\n"), ElementsAre(R"({"id":"x","a;b":"y"})"));
  EXPECT_THAT(Read("id,tags\na,b;c\nd,e;f\n"), testing::Each(StartsWith("{\"id\"")));
  EXPECT_THAT(Read("id;sum, net\na;1,5\n"), ElementsAre(Refusal("--csv.delimiter")));
  EXPECT_THAT(Read("id;sum, net\na;1,5\n", {.delimiter = ';'}),
              ElementsAre(R"({"id":"a","sum, net":"1,5"})"));
}

TEST_F(CsvSource, OneColumnNeedsTheExtensionOrTheOption) {
  const auto rows = ElementsAre(R"({"id":"a"})", R"({"id":"b, c"})");
  EXPECT_THAT(Read("id\na\n\"b, c\"\n", {}, "in.CSV"), rows);
  EXPECT_THAT(Read("id\na\n\"b, c\"\n", {.format = InputFormat::kCsv}), rows);
  EXPECT_THAT(Read("id,\na,\n\"b, c\",\n"), rows);
  EXPECT_THAT(Read("id\na\n"), ElementsAre("id", "a"));
  EXPECT_THAT(Read("", {}, "in.csv"), IsEmpty());
}

TEST_F(CsvSource, AValueThatEqualsTheOnlyHeaderFailsUnlessItBeginsAnotherFile) {
  EXPECT_THAT(Read("tag\na\ntag\nb\n", {}, "in.csv"),
              ElementsAre(R"({"tag":"a"})", HasSubstr("in.csv:3: the value equals the name"),
                          R"({"tag":"b"})"));
  EXPECT_THAT(Read("tag\na\n\xEF\xBB\xBFtag\nb\n", {}, "in.csv"),
              ElementsAre(R"({"tag":"a"})", R"({"tag":"b"})"));
  EXPECT_THAT(Read("tag,n\na,1\ntag,n\n", {}, "in.csv"), ElementsAre(R"({"tag":"a","n":"1"})"));
}

TEST_F(CsvSource, JsonLinesStayJsonWhateverPrecedesThem) {
  const std::string log = "Starting, please wait\nListening, at last\n{\"a\":1,\"b\":2}\n";
  const auto lines = ElementsAre("Starting, please wait", "Listening, at last", R"({"a":1,"b":2})");
  EXPECT_THAT(Read(log), lines);
  EXPECT_THAT(Read(log, {}, "in.csv"), lines);
  EXPECT_THAT(Trickle(log, {.skips_failures = true}), lines);
  EXPECT_THAT(Read("a,b\nc,d\n", {.format = InputFormat::kJson}), ElementsAre("a,b", "c,d"));
  std::string late = "a,b\n";
  while (late.size() < (64U << 10)) late += std::string(999, 'x') + ",y\n";
  EXPECT_THAT(Read(late + "{\"a\":1,\"b\":2}\n").back(), Refusal("is a JSON object"));
}

TEST_F(CsvSource, ATitleIsRefusedWithTheLineOfTheHeader) {
  for (const std::string title :
       {"Orders\n\n", "Orders,\n,\n", "# Exported: today\n# Source: shop\n", "Orders;March\n\n",
        "\"Orders, March\"\n\n", "Orders,,\nMarch,,\n", "Account:,main\nDate:,today\n"}) {
    SCOPED_TRACE(title);
    const std::string text = title + "id,name,city\n1,Anna,Bern\n";
    const auto refusal = ElementsAre(Refusal("title on line 1, above a header on line 3"));
    EXPECT_THAT(Read(text), refusal);
    EXPECT_THAT(Read(text, {}, "in.csv"), refusal);
    EXPECT_THAT(Read(text, {.format = InputFormat::kCsv, .header_line = 3}),
                ElementsAre(R"({"id":"1","name":"Anna","city":"Bern"})"));
  }
}

TEST_F(CsvSource, AnUnusableHeaderIsRefused) {
  EXPECT_THAT(Read("id,n, id\na,b,c\n"), ElementsAre(Refusal("\"id\" twice in its header")));
  EXPECT_THAT(Read("o1,12.5\no2,3\n"), ElementsAre(Refusal("no header: column 2 of line 1")));
  EXPECT_THAT(Read("id,2024\na,3\n"), ElementsAre(R"({"id":"a","2024":"3"})"));
  EXPECT_THAT(Read("id,38\na,3\n", {.header_line = 1}), ElementsAre(R"({"id":"a","38":"3"})"));
  EXPECT_THAT(Read("id,\"n\na,b\n", {}, "in.csv"), ElementsAre(Refusal("quote on line 1")));
  EXPECT_THAT(Read("id,n\n", {.format = InputFormat::kCsv, .header_line = 5}),
              ElementsAre(Refusal("no header on line 5")));
}

TEST_F(CsvSource, AnInvalidRowFailsAloneAndNamesItsLine) {
  EXPECT_THAT(Read("id,,name\n\"a\nb\",,c,d\nshort\ne,f,g\n\"h\"i,,j\n007,,Zoë\n"),
              ElementsAre(HasSubstr("/in:2: the row has 4 fields, but the header has 3"),
                          HasSubstr("/in:4: the row has only 1 of the header's 3"),
                          HasSubstr("/in:5: column 2 has a value, but no name"),
                          HasSubstr("/in:6: a field continues after its closing quote"), kFirst));
}

TEST_F(CsvSource, Windows1252NeedsTheOption) {
  EXPECT_THAT(Read("id,name\n007,Zo\xeb\n"), ElementsAre(HasSubstr("--csv.encoding")));
  EXPECT_THAT(Read("id,\x80\n007,Zo\xeb\n"), ElementsAre(Refusal("--csv.encoding")));
  EXPECT_THAT(Read("id,\x80\n\x9f,Zo\xeb\n", {.has_windows_1252 = true}),
              ElementsAre(R"({"id":"Ÿ","€":"Zoë"})"));
}

TEST_F(CsvSource, AnUnclosedQuoteEndsTheSourceBeforeItsRow) {
  const std::string start = "id,name\n007,Zoë\n";
  for (const std::string& rest : {std::string("b,c\n"), std::string("b,\"c\"\nd,e\n"),
                                  std::string(kRecordBytesMax + (1 << 20), 'x')}) {
    auto source = *FileSource::Make({File(start + "a,\"open\n" + rest)});
    EXPECT_THAT(Rest(*source), ElementsAre(kFirst, Refusal("/in:3: a quote in this row is not")));
    EXPECT_EQ(source->position().offset, start.size());
  }
}

TEST_F(CsvSource, AnOverlongRowIsOneRecordMarkedAsTooLong) {
  const std::string row = "a," + std::string(kRecordBytesMax + (1 << 20), 'x');
  auto source = *FileSource::Make({File("id,name\n" + row + "\n007,Zoë\n")});
  Record record;
  ASSERT_EQ(*source->Next(absl::ZeroDuration(), &record), RecordSource::Outcome::kRecord);
  EXPECT_TRUE(record.is_too_long);
  EXPECT_THAT(Rest(*source), ElementsAre(kFirst));
}

TEST_F(CsvSource, AHeaderInAnotherOrderEndsTheSource) {
  EXPECT_THAT(Read("id,name\n007,Zoë\nname,id\nAnna,1\n"),
              ElementsAre(kFirst, Refusal("/in:3: this row is a header")));
}

}  // namespace
}  // namespace sluice::sink_runner::csv_test
