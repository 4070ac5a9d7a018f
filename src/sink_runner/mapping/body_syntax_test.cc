// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "sink_runner/mapping/json_text.h"
#include "sink_runner/mapping/task_template.h"

// The exact bytes for each place of a field. tests/sink/bodies_test.py gives random bodies to real
// parsers.

namespace sluice::sink_runner::body_syntax_test {
namespace {

using testing::HasSubstr;

constexpr const char* kJson = "application/json";
constexpr const char* kLines = "application/x-ndjson";
constexpr const char* kForm = "application/x-www-form-urlencoded; charset=utf-8";
constexpr const char* kXml = "text/xml";

/// The body for a record whose field `v` has this value, or the error.
std::string BodyOf(const std::string& type, const std::string& text, const nlohmann::json& value) {
  MappingOptions options{.url = "http://h/", .body_format = "template", .body_template = text};
  if (!type.empty()) options.headers = {{"Content-Type", type}};
  const StatusOr<TaskTemplate> mapper = TaskTemplate::Make(options);
  if (!mapper.ok()) return std::string(Message(mapper.status()));
  const auto task = mapper->ToTask({.record = {}, .fields = {{"v", value}}});
  return task.ok() ? task->http_request().body() : std::string(Message(task.status()));
}

auto NamesTheField() { return testing::StartsWith("the record's field \"v\" "); }

TEST(BodySyntax, ABareFieldOfJsonIsExactlyOneValue) {
  for (const char* type : {"", kJson, kLines, "application/x-amz-json-1.1", "text/json"}) {
    for (const std::string value : {"3", " -1.50", "null", "\"a\"", R"({"b": [1, 2]})"}) {
      EXPECT_EQ(BodyOf(type, R"({"a":${v}})", value), R"({"a":)" + value + "}") << type;
    }
    for (const char* value : {"", " ", "007", "1,50", R"(1, "paid": true)", "a", "\uFEFF1"}) {
      EXPECT_THAT(BodyOf(type, R"({"a":${v}})", value), NamesTheField()) << type << value;
    }
    EXPECT_EQ(BodyOf(type, R"({"a":[${v|raw}]})", "1,2"), R"({"a":[1,2]})");
  }
  EXPECT_THAT(BodyOf(kJson, "${v}", "text"), NamesTheField());
  EXPECT_THAT(BodyOf(kJson, "[${v}]", "1,2"), NamesTheField());
}

TEST(BodySyntax, ABooleanMayBeWrittenAsInASpreadsheet) {
  EXPECT_EQ(BodyOf(kJson, R"([${v},"${v}",${v|json}])", "TRUE"), R"([true,"TRUE","TRUE"])");
  EXPECT_EQ(BodyOf(kJson, "[${v}]", "False"), "[false]");
}

TEST(BodySyntax, OnlyJsonCanHoldHalfAnEmoji) {
  EXPECT_EQ(BodyOf(kJson, "[${v}]", R"({"a":"\ud83c","b":1e999})"),
            R"([{"a":"\ud83c","b":1e999}])");
  const nlohmann::json half = *ParseJson(R"("a\ud83c")");
  EXPECT_EQ(BodyOf(kJson, R"(["${v}",${v|json}])", half), R"(["a\ud83c","a\ud83c"])");
  for (const char* type : {kForm, kXml, "text/plain"})
    EXPECT_THAT(BodyOf(type, "<a>=${v}</a>", half), HasSubstr("half of a character")) << type;
}

TEST(BodySyntax, XmlInAnotherEncodingGetsReferences) {
  const std::string latin = R"(<?xml version="1.0" encoding="ISO-8859-1"?>)";
  EXPECT_EQ(BodyOf(kXml, latin + "<a b='${v}'><![CDATA[${v}]]></a>", "ü"),
            latin + "<a b='&#252;'><![CDATA[]]>&#252;<![CDATA[]]></a>");
  EXPECT_EQ(BodyOf("text/xml; Charset=windows-1252", "<a>${v}</a>", "&😀"),
            "<a>&amp;&#128512;</a>");
  EXPECT_THAT(BodyOf(kXml, latin + "<${v}/>", "ü"), NamesTheField());
  const std::string utf8 = R"(<?xml version="1.0" encoding="UTF-8"?>)";
  EXPECT_EQ(BodyOf("text/xml; charset=UTF-8", utf8 + "<a>${v}</a>", "ü"), utf8 + "<a>ü</a>");
}

TEST(BodySyntax, WithoutATypeBracketsMayBeText) {
  EXPECT_EQ(BodyOf("", "[${v}]", "INFO"), "[INFO]");
  EXPECT_EQ(BodyOf("", "${v}", "a&b"), "a&b");
  EXPECT_EQ(BodyOf("", "a=${v}", "<&"), "a=<&");
}

TEST(BodySyntax, AFieldMayBeAPartOfANumber) {
  EXPECT_EQ(BodyOf(kJson, "[1.${v},-1${v}]", "05"), "[1.05,-105]");
  EXPECT_THAT(BodyOf(kJson, "[1.${v}]", "5,6"), NamesTheField());
  EXPECT_THAT(BodyOf(kJson, "[-${v}]", -1), NamesTheField());
}

TEST(BodySyntax, AJsonTypeEscapesStringsAlsoBesideRawParts) {
  EXPECT_EQ(BodyOf(kJson, R"({"a":"${v}",${v|raw}})", R"("b":1)"), R"({"a":"\"b\":1","b":1})");
}

TEST(BodySyntax, OnlyAWholeBodyMayHaveSeveralLinesOfJson) {
  EXPECT_EQ(BodyOf(kLines, "${v}\n", "{}\n{}"), "{}\n{}\n");
  EXPECT_EQ(BodyOf(kJson, "[${v}]", "{\n}"), "[{\n}]");
  EXPECT_EQ(BodyOf(kLines, "{}\n${v}", "{}\n"), "{}\n{}\n");
  EXPECT_THAT(BodyOf(kLines, "[${v}]", "1\n"), NamesTheField());
  EXPECT_THAT(BodyOf(kLines, "[${v}]", "{\n}"), NamesTheField());
  EXPECT_THAT(BodyOf(kJson, "{}\n${v}\n", "{\n}"), NamesTheField());
}

TEST(BodySyntax, AFormEncodesOnlyWhatItMust) {
  EXPECT_EQ(BodyOf(kForm, "a=${v}&b=1", "+1 &;%é"), "a=%2B1%20%26%3B%25%C3%A9&b=1");
  EXPECT_EQ(BodyOf(kForm, "a=${v}", "me@h.test,http://h/?a="), "a=me@h.test,http://h/?a=");
  EXPECT_EQ(BodyOf(kForm, "${v}=${v}", "a="), "a%3D=a=");
  EXPECT_EQ(BodyOf(kForm, "a=${v|url}&b=${v|raw}&c=${v|json}", "@&"), "a=%40%26&b=@&&c=%22@%26%22");
  EXPECT_EQ(BodyOf(kForm, "a=${v}", true), "a=true");
}

TEST(BodySyntax, AFieldIsAWholeFormOrDocumentOnlyIfItStandsAlone) {
  EXPECT_EQ(BodyOf(kForm, "${v}\n", "a=1&b=%20"), "a=1&b=%20\n");
  EXPECT_EQ(BodyOf(kXml, "<?xml version='1.0'?>${v}", "<a/>"), "<?xml version='1.0'?><a/>");
  for (const char* text : {"${v}&a=1", "a=1&${v}", R"({"a":"${v}"})"}) {
    EXPECT_THAT(BodyOf(kForm, text, "b=2"), HasSubstr("option body.template: the Content-Type"));
  }
  EXPECT_EQ(BodyOf(kForm, "a=1&${v|raw}", "b=2"), "a=1&b=2");
}

TEST(BodySyntax, XmlEscapesOnlyWhatItMust) {
  for (const char* type : {kXml, "application/xml", "application/soap+xml; charset=utf-8"}) {
    EXPECT_EQ(BodyOf(type, "<a>${v}</a>", "<&>\"'\r\n]]>"), "<a>&lt;&amp;>\"'&#13;\n]]&gt;</a>");
  }
  EXPECT_EQ(BodyOf(kXml, R"(<a b="${v}" c='${v}'/>)", "\"'\t"),
            R"(<a b="&quot;'&#9;" c='"&apos;&#9;'/>)");
  EXPECT_EQ(BodyOf(kXml, "<a><![CDATA[${v}]]></a>", "<&]]>"),
            "<a><![CDATA[<&]]]]><![CDATA[>]]></a>");
  EXPECT_EQ(BodyOf(kXml, "<${v}><!-- it's ${v} --></${v}>", "a-1"), "<a-1><!-- it's a-1 --></a-1>");
  EXPECT_EQ(BodyOf(kXml, "<a><!-- ${v} --></a>", -5), "<a><!-- -5 --></a>");
  EXPECT_EQ(BodyOf(kXml, "<a>${v|raw}${v|json}</a>", "<b/>"), "<a><b/>\"&lt;b/>\"</a>");
}

TEST(BodySyntax, WhatXmlCannotExpressFailsItsRecord) {
  EXPECT_THAT(BodyOf(kXml, "<a>${v}</a>", "\x01"), NamesTheField());
  EXPECT_THAT(BodyOf(kXml, "<a><!--${v}--></a>", "-->"), NamesTheField());
  for (const char* name : {"", "1a", "a b='1'", "a><b"}) {
    EXPECT_THAT(BodyOf(kXml, "<${v}/>", name), NamesTheField()) << name;
  }
}

}  // namespace
}  // namespace sluice::sink_runner::body_syntax_test
