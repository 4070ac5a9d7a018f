// SPDX-License-Identifier: Apache-2.0
#include "yaml/document.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

namespace sluice::yaml {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

Document Parse(std::string_view text) {
  return LoadDocument(text, [](const std::string& key) { return key == "backup.to"; });
}

/// One line for each mistake, such as `warning 2: ...`.
std::string Report(std::string_view text) {
  const Document document = Parse(text);
  std::string report;
  const auto add = [&](std::string_view kind, const Mistake& mistake) {
    report += fmt::format("{} {}: {}\n", kind, mistake.mark.line + 1, mistake.text);
  };
  if (document.error.has_value()) add("error", *document.error);
  for (const Mistake& warning : document.warnings) add("warning", warning);
  if (document.second_document.has_value()) add("second", *document.second_document);
  return report;
}

std::string ValueOfA(std::string_view text) { return Parse(text).root["a"].Scalar(); }

TEST(Yaml, AnOpenQuoteThatSwallowsSettingsIsAnError) {
  for (const char* text :
       {"a: \"x\nb: 1\n", "a: 'x\nb: 1\n", "a: \"x\nb: 1", "a: \"x\r\nb:\r\n  c: 1\r\n",
        "a: \"x\\\"\nb: 1\n", "a: 'x''\nb: 1\n", "a: &n !!str \"x\nb: 1\n", "a: 'x\n\"b\": 1\n",
        "a: \"x\nb : 1\n", "- a: \"x\n  b: 1\n", "- \"x\n- y\n", "\xef\xbb\xbfz: \"x\nb: 1\n"}) {
    EXPECT_THAT(Report(text), AllOf(StartsWith("error 1: "), HasSubstr("closing quote is missing"),
                                    HasSubstr("from line 2 on"), Not(HasSubstr("misread name"))))
        << text;
  }
  EXPECT_THAT(Report("a:\n  b: \"x\n    y\n\n# z\nc: 1\n"),
              AllOf(StartsWith("error 2: a.b: "), HasSubstr("from line 6 on")));
}

TEST(Yaml, AnOpenQuoteInTheLastSettingKeepsItsValueWithAWarning) {
  for (const char* text : {"a: \"x\n", "a: 'x\n\n", "a: \"x\n# b: 1\n", "a: \"x\n  note: y\n"}) {
    EXPECT_THAT(Report(text), StartsWith("warning 1: a: the closing quote is missing")) << text;
    EXPECT_EQ(ValueOfA(text), YAML::Load(text)["a"].Scalar()) << text;
  }
}

TEST(Yaml, BothMessagesSayWhereMisplacedDataMayBe) {
  EXPECT_THAT(Report("backup:\n  to: \"s3://b/p\n"),
              AllOf(StartsWith("warning"), HasSubstr("under the misread name, \"s3://b/p \"")));
  EXPECT_THAT(Report("backup:\n  to: \"s3://b/p\ntoken: secret\n"),
              AllOf(StartsWith("error"), HasSubstr("under the misread name, \"s3://b/p\" followed"),
                    Not(HasSubstr("secret"))));
}

TEST(Yaml, AQuoteThatALaterLineClosesIsNamed) {
  EXPECT_THAT(Report("a: 'x\nb: 1  # the users'\n"),
              StartsWith("warning 1: a: the quoted value includes line 2"));
  for (const char* text : {"a: \"x\nb: \"y\"\n", "a: \"x", "a: {b: \"x}\n"}) {
    EXPECT_THAT(Report(text), AllOf(StartsWith("error"), HasSubstr("line 1 seems to lack a clos")))
        << text;
  }
}

TEST(Yaml, EscapesGiveUtf8OnlyBetweenDoubleQuotes) {
  EXPECT_EQ(ValueOfA(R"(a: "\_\u00e9\_\N\\_\"\N")"), "\u00a0\u00e9\u00a0\xc2\x85\\_\"\xc2\x85");
  EXPECT_EQ(ValueOfA("b: &n # \"\n  !!str \"\\_\"\na: *n\n"), "\u00a0");
  EXPECT_EQ(ValueOfA("a: \"x\\_\n  \\Ny\"\n"), "x\u00a0 \xc2\x85y");
  EXPECT_EQ(Parse(R"({"\_": 1})").root.begin()->first.Scalar(), "\u00a0");
  for (const char* text : {R"(a: '"\_"')", "a: |-\n  \"\\_\"\n"}) {
    EXPECT_EQ(ValueOfA(text), R"("\_")") << text;
  }
  EXPECT_EQ(ValueOfA(R"(a: x "\N")"), R"(x "\N")");
}

TEST(Yaml, OtherTextThatIsDroppedGetsAWarning) {
  EXPECT_THAT(Report("%a: 1\nb: 2\n"), StartsWith("warning 1: this line is ignored"));
  EXPECT_THAT(Report("a: 1\n%b: 2\n"), StartsWith("warning 2: this line is ignored"));
  for (const char* text : {"a: {b:1}\n", "a: {c: 1, b 1}\n"}) {
    EXPECT_THAT(Report(text), AllOf(StartsWith("warning 1: a.b"), HasSubstr("key without a value")))
        << text;
  }
  EXPECT_THAT(Report("a: !env HOME\n"), StartsWith("warning 1: a: the word that begins with !"));
  EXPECT_THAT(Report("a: &x1\nb: 2\n"), StartsWith("warning 1: a: the value is empty, because &"));
  EXPECT_THAT(Report("a: #fff\nb: 2\n"), StartsWith("warning 1: a: the value is empty, because #"));
  for (const char* text : {"a:\n- x\n - y\n", "a:\n- x\n  y\n", "a:\n  -x\n  - y\n"}) {
    EXPECT_THAT(Report(text), StartsWith("warning 2: a: this line and the next")) << text;
  }
}

TEST(Yaml, ASecondDocumentIsFoundEvenIfItIsInvalid) {
  for (const char* text : {"a: 1\n---\nb: 2\n", "a: 1\n---\nb: [\n"}) {
    EXPECT_THAT(Report(text), AllOf(StartsWith("second 2: "), HasSubstr("remove the ---"))) << text;
    EXPECT_EQ(ValueOfA(text), "1");
  }
  EXPECT_THAT(Report(" a: 1\nb: 2\n"), AllOf(StartsWith("second 2: "), HasSubstr("indent")));
}

TEST(Yaml, CorrectFilesGetNoWarning) {
  for (const char* text :
       {"", "# it's\n", "%YAML 1.2\n---\na: 1\n...\n", "a: 1\n---\n", "a: it's 5\" long\nb: 1\n",
        "a: \"x\n  note: y\"\nb: 1\n", "a: \"x\n%y\"\n", "a: x\n  - y\n", "a: # later\nb:\n",
        "a: #group\n  b: 1\n", "a: |\n  \"x\n  b: 1\nc: >\n  'y\n", "a: &n 1\nb: *n\nc: !!str 1\n",
        "a:\n  '{\"b\": 1,\n  \"c\": 2}'\n", "{\n\"a\": [1,\n2],\n\"b\": \"\\\\\"\n}", "a: ''\n",
        "a: 1\nb  # c", "a: {b, c d: , \"e f\": }\n"}) {
    EXPECT_EQ(Report(text), "") << text;
  }
  EXPECT_EQ(ValueOfA("a: |+\n  x\n"), "x\n");
  EXPECT_EQ(ValueOfA("a: |\n  x"), "x");
}

TEST(Yaml, AWrappedTextGetsNoWarningWhereverItBegins) {
  for (const char* text :
       {"a:\n  \"Its\n  owner: us\"\nb: 1\n", "a:\n  'x\n  - y'\n", "a:\n  for all\n  - or some\n",
        "- a:\n    \"Its\n    owner: us\"\n  b: 1\n", "a: &n\n  \"Its\r\n  owner: us\"\n",
        "a:\n- 'Its\n  owner: us'\n- y\n", "a:\n  - - 'Its\n      owner: us'\n",
        "{a: {b: 1,\n    c: 2}, d: 'Its\n    owner: us'}\n",
        "a: {b: 'x\n    y', c: all\n    - or some}\n", "a: [x,\n  'Its\n  owner: us']\n"}) {
    EXPECT_EQ(Report(text), "") << text;
  }
}

TEST(Yaml, AMissingQuoteOrDashIsFoundInAValueBelowItsKey) {
  EXPECT_THAT(Report("a:\n  b:\n    \"x\n  c: 1\n"), StartsWith("error 3: a.b: the closing quote"));
  for (const char* text :
       {"a:\n  b:\n    'x\n  c: 1  # the users'\n", "a:\n  - y\n  - 'x\n  - users'\n",
        "a: {\n  d: 1,\n  b: 'x,\n  c: users'}\n"}) {
    EXPECT_THAT(Report(text), AllOf(StartsWith("warning 3: a"), HasSubstr("includes line 4")))
        << text;
  }
  EXPECT_THAT(Report("a:\n  x:1\n  - y:2\n"), StartsWith("warning 2: a: this line and the next"));
}

TEST(Yaml, WarningsAreLimited) {
  std::string text;
  for (std::size_t count = 1; count <= kWarningsMax + 1; ++count) {
    text += "- !tag x\n";
    EXPECT_EQ(Parse(text).warnings.size(), std::min(count, kWarningsMax));
  }
}

TEST(Yaml, TheTextThatAliasesRepeatIsLimited) {
  constexpr std::size_t kBytes = std::size_t{1} << 16;
  std::string text = "- &n [" + std::string(kBytes, 'x') + "]\n";
  for (std::size_t bytes = 0; bytes < kAliasBytesMax; bytes += kBytes) text += "- *n\n";
  EXPECT_EQ(Report(text), "");
  EXPECT_THAT(Report(text + "- *n\n"), AllOf(StartsWith("error"), HasSubstr("aliases repeat")));
}

}  // namespace
}  // namespace sluice::yaml
