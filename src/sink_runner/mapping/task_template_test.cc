// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/task_template.h"

#include <absl/strings/str_replace.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>

#include "sink_runner/mapping/form_body.h"

namespace sluice::sink_runner {
namespace {

using testing::HasSubstr;
constexpr const char* kOrder =
    R"({"id":"o 1","n":7,"at":"2030-01-31T10:00:00.5Z","to":"https://shop/x","a":{"b":["c",2]},"z":null})";

ParsedRecord Parsed(const std::string& text) {
  ParsedRecord parsed;
  EXPECT_TRUE(ParseRecord({.text = text, .place = "f:1"}, true, &parsed).ok()) << text;
  return parsed;
}

StatusOr<TaskTemplate::Task> Map(const MappingOptions& options, const std::string& text = kOrder) {
  SLUICE_ASSIGN_OR_RETURN(const TaskTemplate mapper, TaskTemplate::Make(options));
  return mapper.ToTask(Parsed(text));
}

MappingOptions To(const std::string& url) {
  MappingOptions options;
  options.url = url;
  return options;
}

TEST(TaskTemplate, TheBodyIsTheRecordByDefault) {
  const auto task = Map(To("http://h/p"));
  ASSERT_TRUE(task.ok()) << task.status();
  EXPECT_EQ(task->http_request().url(), "http://h/p");
  EXPECT_EQ(task->http_request().body(), kOrder);
  EXPECT_EQ(task->http_request().http_method(), google::cloud::tasks::v2::POST);
  EXPECT_TRUE(task->name().empty());
  EXPECT_FALSE(task->has_schedule_time());
}

TEST(TaskTemplate, FieldsInAUrlAreEncodedButNotAtItsStart) {
  EXPECT_EQ(Map(To("http://h/${id}/${a.b.1}?n=${n}"))->http_request().url(),
            "http://h/o%201/2?n=7");
  EXPECT_EQ(Map(To("${to}/${id|raw}"), R"({"to":"https://s","id":"a"})")->http_request().url(),
            "https://s/a");
}

TEST(TaskTemplate, HeadersScheduleBodyAndKeyAreTemplatesToo) {
  MappingOptions options = To("http://h/");
  options.headers = {{"X-Id", "id=${id}"}};
  options.schedule_time = "${at}";
  options.task_id = "order-${n}";
  options.body_format = "template";
  options.body_template = R"({"o":${id|json},"cost":"$$${n}"})";
  const auto mapper = TaskTemplate::Make(options);
  ASSERT_TRUE(mapper.ok()) << mapper.status();
  const auto task = mapper->ToTask(Parsed(kOrder));
  ASSERT_TRUE(task.ok()) << task.status();
  EXPECT_EQ(task->http_request().headers().at("X-Id"), "id=o 1");
  EXPECT_EQ(task->http_request().body(), R"({"o":"o 1","cost":"$7"})");
  EXPECT_EQ(task->schedule_time().seconds(), 1896084000);
  EXPECT_EQ(task->schedule_time().nanos(), 500'000'000);
  EXPECT_EQ(*mapper->ToKey(Parsed(kOrder)), "order-7");
}

constexpr const char* kMonitor = R"({"s":"27\" \\n\n","n":10.10,"o":{"a":["b"]}})";

/// The body that the template `text` gives for `record`, with the Content-Type `type` if any.
std::string FilledBody(const std::string& text, const std::string& type = "",
                       const std::string& record = kMonitor) {
  MappingOptions options = To("http://h/");
  options.body_format = "template";
  options.body_template = text;
  if (!type.empty()) options.headers = {{"content-type", type}};
  const auto task = Map(options, record);
  return task.ok() ? task->http_request().body() : task.status().ToString();
}

TEST(TaskTemplate, InsideAJsonStringAFieldIsEscapedAndHasNoQuotes) {
  for (const char* type : {"", "application/json", "Application/JSON; charset=utf-8",
                           "application/ld+json", "application/x-ndjson", "application/jsonl"}) {
    EXPECT_EQ(FilledBody(R"({"a":"Failed: ${s|json}.","b":${s|json}})", type),
              R"({"a":"Failed: 27\" \\n\n.","b":"27\" \\n\n"})")
        << type;
  }
  EXPECT_EQ(FilledBody(R"(["${n|json}","${o|json}",${o|json}])"),
            R"(["10.10","{\"a\":[\"b\"]}",{"a":["b"]}])");
}

TEST(TaskTemplate, AFieldInAJsonStringIsEscapedUnlessItNamesAnotherEncoding) {
  EXPECT_EQ(FilledBody(R"(["${s}",${n}])"), R"(["27\" \\n\n",10.10])");
  EXPECT_EQ(FilledBody(R"(["${s|raw}","${s|url}"])"), "[\"27\" \\n\n\",\"27%22%20%5Cn%0A\"]");
  EXPECT_EQ(FilledBody(R"("${s}")", "text/csv"), "\"27\" \\n\n\"");
}

TEST(TaskTemplate, OutsideJsonBodiesQuotesAroundAFieldChangeNothing) {
  const std::string record = R"({"s":"a"})";
  const std::string text = R"(["${s|json}"])";
  const std::string filled = R"([""a""])";
  for (const char* type : {"text/plain", "text/html", "${s}"}) {
    EXPECT_EQ(FilledBody(text, type, record), filled) << type;
  }
  EXPECT_EQ(FilledBody("say " + text, "", record), "say " + filled);
  MappingOptions options = To("http://h/" + text);
  options.headers = {{"X-A", text}};
  options.task_id = text;
  const auto task = Map(options, record);
  ASSERT_TRUE(task.ok()) << task.status();
  EXPECT_EQ(task->http_request().url(), "http://h/" + filled);
  EXPECT_EQ(task->http_request().headers().at("X-A"), filled);
  EXPECT_EQ(TaskTemplate::Make(options)->ToKey(Parsed(record)).value(), filled);
}

TEST(TaskTemplate, RandomTextsArriveUnchangedInAJsonTemplate) {
  constexpr std::array kPieces = {"\"", "\\", "\\n", "\\u0041", "${s}", "/", "é", "\u2028", "😀"};
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    const auto random_text = [&] {
      std::string text;
      for (auto count = random() % 8; count > 0; --count) {
        text += random() % 2 == 0 ? std::string(kPieces.at(random() % kPieces.size()))
                                  : std::string(1, static_cast<char>(random() % 128));
      }
      return text;
    };
    const std::string text = random_text();
    const nlohmann::json record = {{"s", text}, {"o", {{"a", text}}}};
    // The template's own strings have random quotes and backslashes, too.
    std::string before = random_text();
    std::erase(before, '$');
    const auto value = [&before](const std::string& s, const std::string& o) {
      return nlohmann::json::array({before, before + s + ".", {{s, o}}});
    };
    const std::string line =
        (seed % 2 == 0 ? value("${s|json}", "${o|json}") : value("${s}", "${o}")).dump();
    const std::string lines = FilledBody(line + "\n${s|json}", "", record.dump());
    const std::size_t end = lines.find('\n');
    const auto parse = [](const std::string& json) {
      return nlohmann::json::parse(json, nullptr, /*allow_exceptions=*/false);
    };
    EXPECT_EQ(parse(lines.substr(0, end)), value(text, record.at("o").dump())) << "seed " << seed;
    EXPECT_EQ(parse(lines.substr(end + 1)), nlohmann::json(text)) << "seed " << seed;
  }
}

TEST(TaskTemplate, ATemplateThatIsAJsonObjectOrArrayHasThatType) {
  const auto type_of = [](const char* text, HeaderList headers = {}, const char* method = "POST") {
    MappingOptions options = To("http://h/");
    options.body_format = "template";
    options.body_template = text;
    options.headers = std::move(headers);
    options.method = method;
    const TaskTemplate::Task task = Map(options).value();
    std::string types;
    for (const auto& header : task.http_request().headers()) types += header.second;
    return types;
  };
  for (const char* text : {R"({"n":${n}})", R"( ["${id}"])", "[${id|json}]", "{}"}) {
    EXPECT_EQ(type_of(text), "application/json") << text;
    EXPECT_EQ(type_of(text, {{"content-type", "text/plain"}}), "text/plain") << text;
    EXPECT_EQ(type_of(text, {}, "GET"), "") << text;
  }
  for (const char* text : {"[${id}]", "${n}", R"("${id}")", "{}\n{}\n", "{${id}}", " "}) {
    EXPECT_EQ(type_of(text), "") << text;
  }
}

TEST(TaskTemplate, ScheduleTimesAreWithinTheRangeOfTheApi) {
  MappingOptions options = To("http://h/");
  options.schedule_time = "${at}";
  for (const char* at : {"infinite-future", "infinite-past", "253402300800", "soon", ""}) {
    const Status status = Map(options, fmt::format(R"({{"at":"{}"}})", at)).status();
    EXPECT_THAT(std::string(Message(status)), HasSubstr("schedule-time gives")) << at;
  }
  EXPECT_TRUE(Map(options, R"({"at":"9999-12-31T23:59:59Z"})").ok());
}

/// The schedule time in microseconds for the JSON value `at`, or the error.
std::string ScheduledAt(const std::string& at) {
  MappingOptions options = To("http://h/");
  options.schedule_time = "${at}";
  const auto task = Map(options, R"({"at":)" + at + "}");
  if (!task.ok()) return std::string(Message(task.status()));
  return fmt::format("{}.{:06}", task->schedule_time().seconds(),
                     task->schedule_time().nanos() / 1000);
}

TEST(TaskTemplate, SecondsMayHaveAFraction) {
  EXPECT_EQ(ScheduledAt("1896084000.25"), "1896084000.250000");
  EXPECT_EQ(ScheduledAt(R"("1896084000.000001")"), "1896084000.000001");
  EXPECT_EQ(ScheduledAt("253402300799.99999999999999999999999"), "253402300799.999999");
  EXPECT_EQ(ScheduledAt("0"), "0.000000");
  for (const char* at : {"46390.375", "0.375", "0.0", "20270103.0", "202701030900.0"}) {
    EXPECT_THAT(ScheduledAt(at), HasSubstr("implausible")) << at;
  }
  EXPECT_THAT(ScheduledAt("1.8960840005E9"), HasSubstr("with an exponent"));
  EXPECT_THAT(ScheduledAt("1896084000000.5"), HasSubstr("the unit must be seconds"));
  for (const char* at : {"-1896084000.5", R"("1896084000.")", R"(".5")", R"("3.1.2027")"}) {
    EXPECT_THAT(ScheduledAt(at), HasSubstr("neither RFC 3339 nor seconds")) << at;
  }
}

TEST(TaskTemplate, TheErrorForALocalTimeSaysThatItsOffsetIsMissing) {
  for (const char* at : {"2030-01-31T10:00:00", "2030-01-31 10:00:00.123456", "2030-01-31T10:00",
                         "2030-01-31 10:00"}) {
    EXPECT_THAT(ScheduledAt(fmt::format(R"("{}")", at)), HasSubstr("without an offset")) << at;
  }
}

TEST(TaskTemplate, OnlyAFileIsSuspectedOfACrash) {
  const auto error_of = [](Record record) {
    record.text = std::string("\0\0\0\0\x0c{}", 7);
    ParsedRecord parsed;
    return std::string(Message(ParseRecord(std::move(record), true, &parsed)));
  };
  EXPECT_THAT(error_of({}), HasSubstr("binary data or damaged by a crash; convert it"));
  Record message;
  message.message = std::make_shared<MessageMetadata>();
  EXPECT_THAT(error_of(message), testing::EndsWith("so it may be binary data"));
}

TEST(TaskTemplate, JsonOrNullInsertsNullAndIsOtherwiseLikeJson) {
  const std::string text =
      "{\"a\": ${z|json-or-null}, \"b\":[\n${id|json-or-null},${a|json-or-null} ]}";
  for (const char* type : {"", "application/json", "application/x-ndjson"}) {
    EXPECT_EQ(FilledBody(text, type, kOrder),
              "{\"a\": null, \"b\":[\n\"o 1\",{\"b\":[\"c\",2]} ]}");
  }
  EXPECT_THAT(FilledBody("[${z.a|json-or-null}]", "", kOrder),
              HasSubstr("is missing, because \"z\" is null"));
  EXPECT_THAT(FilledBody("[${absent|json-or-null}]", "", kOrder), HasSubstr("is missing"));
}

TEST(TaskTemplate, TheErrorForANullFieldNamesJsonOrNullOnlyWhereItIsAllowed) {
  for (const char* text : {R"({"a":${z|json}})", "[1, ${z}]"}) {
    EXPECT_THAT(FilledBody(text, "", kOrder),
                testing::EndsWith("is null; to send null, write ${z|json-or-null}"));
  }
  for (const char* text : {R"({"a":"${z|json}"})", "${z|json}", "a: ${z|json},"}) {
    EXPECT_THAT(FilledBody(text, "", kOrder), testing::EndsWith("is null"));
  }
}

TEST(TaskTemplate, JsonOrNullIsRefusedUnlessItIsAValueInsideAJsonBody) {
  const std::string field = "${id|json-or-null}";
  for (const char* text : {"@", "@\n@", "[1]\n@", R"(["@"])", R"(["a:@,"])", "[-@]", "[@0]", "[@@]",
                           "{@:1}", "say [@]"}) {
    EXPECT_THAT(FilledBody(absl::StrReplaceAll(text, {{"@", field}}), "", kOrder),
                HasSubstr("body.template: " + field + " is allowed only"))
        << text;
  }
  const std::string member = "[" + field + "]";
  EXPECT_THAT(FilledBody(member, "text/plain", kOrder), HasSubstr("is allowed only"));
  std::vector<MappingOptions> others(5, To("http://h/"));
  others[0].url += member;
  others[1].headers = {{"X-A", member}};
  others[2].task_id = member;
  others[3].schedule_time = field;
  others[4].body_format = "raw";
  others[4].body_field = "id|json-or-null";
  for (const MappingOptions& options : others) {
    EXPECT_THAT(TaskTemplate::Make(options).status().ToString(), HasSubstr("is allowed only"));
  }
}

TEST(TaskTemplate, AMissingOrNullFieldIsNamedAndTheRecordIsNotShown) {
  const Status missing = Map(To("http://h/${no.such}")).status();
  EXPECT_EQ(Message(missing), "the record's field \"no.such\" is missing");
  EXPECT_EQ(Message(Map(To("http://h/${z}")).status()), "the record's field \"z\" is null");
}

TEST(TaskTemplate, TheNameOfAFieldMayHaveDotsAndSpaces) {
  const auto task = Map(To("http://h/${a.b}/${c.d}/${Order no.}"),
                        R"({"a.b":"1","c":{"d":"2"},"c.d":"x","Order no.":"3"})");
  EXPECT_EQ(task.value().http_request().url(), "http://h/1/2/3");
}

TEST(TaskTemplate, AMistypedFieldGetsASuggestion) {
  for (const std::string name : {"EMAIL", "emial"}) {
    const Status status = Map(To("http://h/${" + name + "}"), R"({"email":"a"})").status();
    EXPECT_THAT(std::string(Message(status)), HasSubstr("is missing; did you mean email?"));
  }
}

TEST(TaskTemplate, BadTemplatesAndUrlsAreRefusedBeforeAnyRecord) {
  for (const char* url :
       {"ftp://h/", "http://", "http:///p", "http://:80/p", "http://user@/p", "h/p", "http://h/a b",
        "http://h/$x", "http://h/${a", "http://h/${}", "http://h/${a|upper}"}) {
    const Status status = TaskTemplate::Make(To(url)).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << url;
    EXPECT_THAT(std::string(Message(status)), HasSubstr("http.url")) << url;
  }
}

TEST(TaskTemplate, AUrlFromAFieldIsCheckedForEachRecord) {
  EXPECT_FALSE(Map(To("${to}"), R"({"to":"javascript:x"})").ok());
  EXPECT_TRUE(Map(To("${to}")).ok());
}

// The service would refuse them only after later records were sent.
TEST(TaskTemplate, AUrlHasAtMost2083CharactersWhenEncoded) {
  const auto refusal = [](const MappingOptions& options, const std::string& url) {
    const std::string record = fmt::format(R"({{"to":"{}"}})", url);
    return std::string(Message(Map(options, record).status()));
  };
  MappingOptions relative = To("${to}");
  relative.is_app_engine = true;
  for (const auto& [options, begin] :
       {std::pair(To("${to}"), std::string("http://h/")), std::pair(relative, std::string("/"))}) {
    const std::size_t left = 2083 - begin.size();
    EXPECT_EQ(refusal(options, begin + std::string(left, 'x')), "");
    EXPECT_THAT(refusal(options, begin + std::string(left + 1, 'x')), HasSubstr("2084 characters"));
    EXPECT_EQ(refusal(options, begin + std::string(left - 6, 'x') + "é"), "");
    EXPECT_THAT(refusal(options, begin + std::string(left - 5, 'x') + "é"),
                HasSubstr("the limit is 2083"));
    MappingOptions fixed = options;
    fixed.url = begin + std::string(left - 5, 'x') + "é";
    EXPECT_FALSE(TaskTemplate::Make(fixed).ok());
  }
}

TEST(TaskTemplate, HeadersStayBelow80KiB) {
  MappingOptions options = To("http://h/");
  const auto map = [&options](std::size_t bytes) {
    return Map(options, fmt::format(R"({{"id":"{}"}})", std::string(bytes, 'x'))).status();
  };
  options.headers = {{"X-A", "${id}"}, {"Content-Type", "a/b"}};
  EXPECT_TRUE(map(80 * 1024 - 19).ok());
  EXPECT_THAT(std::string(Message(map(80 * 1024 - 18))),
              HasSubstr("81920 bytes; they must have fewer than 81920"));
  options.headers = {{"X-A", std::string(80 * 1024 - 3, 'x')}};
  EXPECT_FALSE(TaskTemplate::Make(options).ok());
}

TEST(TaskTemplate, MethodsWithoutABodySendNone) {
  MappingOptions options = To("http://h/");
  options.method = "GET";
  EXPECT_EQ(Map(options)->http_request().body(), "");
}

TEST(TaskTemplate, ARawFieldIsTheBody) {
  MappingOptions options = To("http://h/");
  options.body_format = "raw";
  options.body_field = "id";
  EXPECT_EQ(Map(options)->http_request().body(), "o 1");
}

TEST(TaskTemplate, TokensAreCarried) {
  MappingOptions options = To("http://h/");
  options.oidc_email = "a@b";
  options.oidc_audience = "aud";
  EXPECT_EQ(Map(options)->http_request().oidc_token().service_account_email(), "a@b");
  EXPECT_EQ(Map(options)->http_request().oidc_token().audience(), "aud");
}

TEST(TaskTemplate, ARelativeUriIsEmptyOrBeginsWithASlash) {
  MappingOptions options = To("${at|raw}");
  options.is_app_engine = true;
  EXPECT_EQ(Map(options, R"({"at":""})")->app_engine_http_request().relative_uri(), "");
  EXPECT_EQ(Map(options, R"({"at":"/a?b"})")->app_engine_http_request().relative_uri(), "/a?b");
  for (const auto* bad : {R"({"at":"tasks/1"})", R"({"at":"//h/1"})", R"({"at":"/a b"})"}) {
    EXPECT_FALSE(Map(options, bad).ok()) << bad;
  }
  options.url = "tasks/1";
  EXPECT_THAT(std::string(Message(TaskTemplate::Make(options).status())),
              HasSubstr("app-engine.relative-uri: the relative URI \"tasks/1\""));
}

TEST(TaskTemplate, LiteralTextThatFailsEveryRecordIsAnErrorOfTheOptions) {
  for (const char* url : {"shop.example/${id}", "http:///${id}", "http://h/a b/${id}", "${to}/ "}) {
    EXPECT_FALSE(TaskTemplate::Make(To(url)).ok()) << url;
  }
  for (const char* url : {"${to}", "http${s}://h/", "https://${host}:${port}/%${code}"}) {
    EXPECT_EQ(TaskTemplate::Make(To(url)).status(), Status()) << url;
  }
  MappingOptions relative = To("run/${id}");
  relative.is_app_engine = true;
  EXPECT_FALSE(TaskTemplate::Make(relative).ok());
  MappingOptions header = To("http://h/");
  header.headers = {{"X-Id", "${id}"}, {"X-Token", "secret\n"}};
  EXPECT_THAT(std::string(Message(TaskTemplate::Make(header).status())), HasSubstr("X-Token"));
  MappingOptions time = To("http://h/");
  time.schedule_time = "tomorrow";
  EXPECT_THAT(std::string(Message(TaskTemplate::Make(time).status())), HasSubstr("schedule-time"));
}

TEST(TaskTemplate, AppEngineTargetsHaveRoutingOnlyWhenNamed) {
  MappingOptions options = To("/run/${id}");
  options.is_app_engine = true;
  EXPECT_FALSE(Map(options)->app_engine_http_request().has_app_engine_routing());
  options.service = "s";
  const auto task = Map(options);
  EXPECT_EQ(task->app_engine_http_request().relative_uri(), "/run/o%201");
  EXPECT_EQ(task->app_engine_http_request().app_engine_routing().service(), "s");
  options.headers = {{"X-Google-Foo", "1"}};
  EXPECT_FALSE(Map(options).ok());
}

TEST(TaskTemplate, AHeaderWithALineBreakIsAFailureOfTheRecord) {
  MappingOptions options = To("http://h/");
  options.headers = {{"X-Id", "${id}"}};
  EXPECT_FALSE(Map(options, R"({"id":"a\r\nX-Evil: 1"})").ok());
}

TEST(TaskTemplate, AnEmptyKeyIsRefused) {
  MappingOptions options = To("http://h/");
  options.task_id = "${id}";
  const auto mapper = TaskTemplate::Make(options);
  EXPECT_THAT(std::string(Message(mapper->ToKey(Parsed(R"({"id":""})")).status())),
              HasSubstr("empty key"));
}

TEST(ParseRecord, OnlyOneJsonObjectIsARecord) {
  ParsedRecord parsed;
  for (const bool wants_fields : {true, false}) {
    for (const char* text : {"nope", "[1]", "7", "{\"a\":1} x", "{", ""}) {
      EXPECT_FALSE(ParseRecord({.text = text, .place = ""}, wants_fields, &parsed).ok()) << text;
      EXPECT_EQ(parsed.record.text, text) << "a dead letter needs it";
    }
    EXPECT_TRUE(ParseRecord({.text = " {}", .place = ""}, wants_fields, &parsed).ok());
    EXPECT_FALSE(
        ParseRecord({.text = "{}", .place = "", .is_too_long = true}, wants_fields, &parsed).ok());
  }
}

TEST(TaskTemplate, ParsesFieldsOnlyForTemplatesThatUseThem) {
  MappingOptions options = To("http://h/");
  EXPECT_FALSE(TaskTemplate::Make(options)->wants_fields());
  options.headers = {{"X-Id", "id=${id}"}};
  EXPECT_TRUE(TaskTemplate::Make(options)->wants_fields());
  options.headers.clear();
  options.task_id = "${id}";
  EXPECT_TRUE(TaskTemplate::Make(options)->wants_fields());
  options.task_id.clear();
  options.body_format = "raw";
  options.body_field = "id";
  EXPECT_TRUE(TaskTemplate::Make(options)->wants_fields());
  EXPECT_TRUE(TaskTemplate::Make(To("http://h/${id}"))->wants_fields());
}

TEST(TaskTemplate, TemplatesCanUseTheFieldsOfAMessage) {
  MappingOptions options = To("http://h/${@message.attributes.ce.type}/${@message.id}");
  options.headers = {{"X-Key", "${@message.ordering_key}"}, {"X-At", "${@message.publish_time}"}};
  const auto mapper = TaskTemplate::Make(options);
  ASSERT_TRUE(mapper.ok()) << mapper.status();
  Record record{.text = R"({"id":"o1"})", .place = "s message 7"};
  record.message =
      std::make_shared<MessageMetadata>(MessageMetadata{.id = "7",
                                                        .publish_time = "2030-01-31T10:00:00+00:00",
                                                        .ordering_key = "k",
                                                        .attributes = {{"ce.type", "order/new"}}});
  ParsedRecord parsed;
  ASSERT_TRUE(ParseRecord(record, true, &parsed).ok());
  const auto task = mapper->ToTask(parsed);
  ASSERT_TRUE(task.ok()) << task.status();
  EXPECT_EQ(task->http_request().url(), "http://h/order%2Fnew/7");
  EXPECT_EQ(task->http_request().headers().at("X-Key"), "k");
  EXPECT_EQ(task->http_request().headers().at("X-At"), "2030-01-31T10:00:00+00:00");
  EXPECT_EQ(task->http_request().body(), R"({"id":"o1"})");
}

TEST(FormBody, TheWorkedExamplesOfTheSpecification) {
  EXPECT_EQ(
      *FormBody(
          R"({"order_id":"42","note":"東京 + pickup","tags":["urgent","gift"],"categories":"books,sale"})"),
      "order_id=42&note=%E6%9D%B1%E4%BA%AC+%2B+pickup&tags=urgent&tags=gift&categories=books%"
      "2Csale");
  EXPECT_EQ(*FormBody(R"({"order_id":"43","note":"","tags":null,"categories":null})"),
            "order_id=43&note=");
  EXPECT_EQ(*FormBody(R"({"items[]":["book","pen"],"customer.name":"Alice"})"),
            "items%5B%5D=book&items%5B%5D=pen&customer.name=Alice");
  EXPECT_THAT(std::string(Message(FormBody(R"({"t":["a",null]})").status())),
              HasSubstr("element 1"));
  for (const char* record : {R"({"n":{}})", R"({"n":[["a"]]})"}) {
    EXPECT_THAT(std::string(Message(FormBody(record).status())), HasSubstr("\"n\""));
  }
}

TEST(FormBody, NumbersAndBooleansKeepTheirSpelling) {
  EXPECT_EQ(*FormBody(R"({"n":-7,"price":10.10,"big":1e+30,"paid":true,"ids":[1,false,"x"]})"),
            "n=-7&price=10.10&big=1e%2B30&paid=true&ids=1&ids=false&ids=x");
}

TEST(FormBody, AFieldGivenTwiceHasItsLastValueWhereItWasFirst) {
  EXPECT_EQ(*FormBody(R"({"a":7,"b":{"a":1},"c":"3","b":"2","a":["1","x"]})"), "a=1&a=x&b=2&c=3");
}

// An algorithm with quadratic time would exceed the timeout of the test.
TEST(FormBody, ARecordMayHaveVeryManyFields) {
  std::string record = "{";
  for (int i = 0; i < 100'000; ++i) record += fmt::format("\"{}\":\"\",", i);
  record.back() = '}';
  EXPECT_EQ(std::ranges::count(*FormBody(record), '='), 100'000);
}

TEST(FormBody, ItsContentTypeIsAddedAndNoOtherIsTaken) {
  MappingOptions options = To("http://h/");
  options.body_format = "form-urlencoded";
  const std::string record = R"({"a":"b"})";
  EXPECT_EQ(Map(options, record)->http_request().headers().at("Content-Type"), kFormContentType);
  options.headers = {{"content-type", " Application/X-WWW-form-urlencoded"}};
  EXPECT_EQ(Map(options, record)->http_request().headers().at("content-type"), kFormContentType);
  options.headers = {{"Content-Type", "text/plain"}};
  EXPECT_FALSE(Map(options, record).ok());
}

}  // namespace
}  // namespace sluice::sink_runner
