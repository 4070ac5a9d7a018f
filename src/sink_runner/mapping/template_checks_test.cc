// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/template_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>

#include "sink_runner/options/option_parser.h"

namespace sluice::sink_runner::template_checks_test {
namespace {

using testing::HasSubstr;

constexpr const char* kTable = "postgres:outbox";
constexpr const char* kSubscription = "pubsub:projects/p/subscriptions/orders";

/// The error after "refused: ", or else the warnings.
std::string Check(const std::string& source, GivenOptions given) {
  if (std::ranges::count(given, "http.url", &GivenOptions::value_type::first) == 0) {
    given.emplace_back("http.url", "http://h/");
  }
  given.insert(given.end(), {{"from", source}, {"queue", "projects/p/locations/l/queues/q"}});
  std::vector<TableColumn> columns;
  if (source == kTable) {
    given.insert(given.end(),
                 {{"postgres.url", "postgres://u@h/d"}, {"postgres.delete-rows", "true"}});
    columns = {{.name = "id", .is_serial = true}, {.name = "customer"}, {.name = "payload"}};
  }
  if (source.starts_with("kafka:")) {
    given.insert(given.end(), {{"kafka.brokers", "h:1"}, {"checkpoint-dir", "d"}});
  }
  const StatusOr<RunnerOptions> options = ParseOptions(given);
  if (!options.ok()) return options.status().ToString();
  const auto warnings = CheckTemplates(*options, columns);
  if (!warnings.ok()) return fmt::format("refused: {}", Message(warnings.status()));
  std::string text;
  for (const std::string& warning : *warnings) text += warning + "\n";
  return text;
}

/// One letter each for a table and a subscription: R for refused, W for a warning, - for neither.
/// Also checks that files and Kafka topics get the same verdict as a subscription.
std::string Verdicts(const GivenOptions& given) {
  const auto verdict = [&given](const std::string& source) {
    const std::string text = Check(source, given);
    if (text.starts_with("refused: ")) return 'R';
    EXPECT_TRUE(text.empty() || text.starts_with("warning: ")) << text;
    return text.empty() ? '-' : 'W';
  };
  const char of_subscription = verdict(kSubscription);
  for (const char* source : {"orders.ndjson", "-", "kafka:orders"}) {
    EXPECT_EQ(verdict(source), of_subscription) << source;
  }
  return {verdict(kTable), of_subscription};
}

GivenOptions Body(const std::string& text, GivenOptions more = {}) {
  more.insert(more.end(), {{"body.format", "template"}, {"body.template", text}});
  return more;
}

GivenOptions::value_type Type(const std::string& type) {
  return {"http.headers.Content-Type", type};
}

const GivenOptions::value_type kFieldInUrl = {"http.url", "http://h/${customer}"};

TEST(TemplateChecks, CorrectTemplatesCauseNoWarning) {
  EXPECT_EQ(Verdicts({}), "--");
  EXPECT_EQ(Verdicts({{"body.format", "form-urlencoded"}}), "--");
  EXPECT_EQ(Verdicts({{"body.format", "raw"}, {"body.field", "payload"}}), "--");
  EXPECT_EQ(Verdicts({kFieldInUrl, {"http.method", "GET"}}), "--");
  EXPECT_EQ(Verdicts({{"http.headers.X-Id", "${id}"}, {"http.method", "DELETE"}}), "--");
  for (const char* body : {"${payload|json}", R"({"data":{"id":${id}}})", "{${id}}",
                           R"({"id":${id},"text":"Hello {{customer}}, $${customer}"})"}) {
    EXPECT_EQ(Verdicts(Body(body)), "--") << body;
  }
}

TEST(TemplateChecks, AFieldInAJsonStringCausesNoWarning) {
  for (const char* body : {R"(["${id}"])", R"(["${id|json}"])", R"(["${id|raw}"])",
                           R"(["/${id|url}"])", R"(["\\",${id},"\""])", R"(<a id="${id}"/>)"}) {
    EXPECT_EQ(Verdicts(Body(body)), "--") << body;
  }
  EXPECT_EQ(Verdicts(Body(R"("${id}")", {Type("text/csv")})), "--");
  EXPECT_EQ(Verdicts({{"http.headers.X-A", R"(["${id}"])"}, {"task-id", R"(["${id}"])"}}), "--");
}

TEST(TemplateChecks, ABodyWhoseOnlyFieldsLackTheirDollarSignIsRefused) {
  for (const char* body :
       {"{payload}", "{Paylod}", R"({"data":{Payload}})", "{payload|json}", "$${payload|json}",
        "{payload.order}", R"({"data":{payload}})", R"({"data":"{payload}"})", "id={id}&a=1",
        "<id>{id}</id>", "Sent {@message.id}", R"({"query":{"term":{"id":"{id}"}}})",
        R"({"query":"mutation($$id:ID!){ship(id:$$id){id}}","variables":{"id":"{id}"}})"}) {
    EXPECT_EQ(Verdicts(Body(body)), "RR") << body;
    EXPECT_EQ(Verdicts(Body(body, {kFieldInUrl})), "RR") << body;
  }
  EXPECT_THAT(Check(kTable, Body("{payload|json}")), HasSubstr("; write ${payload|json}"));
}

TEST(TemplateChecks, BracesInProseAreRefusedOnlyWithMoreEvidence) {
  EXPECT_EQ(Verdicts(Body(R"({"text":"Hello {customer}"})")), "RR");
  EXPECT_EQ(Verdicts(Body(R"({"text":"Hello {customer}"})", {kFieldInUrl})), "RW");
  EXPECT_EQ(Verdicts(Body(R"({"text":"Hello {no_column}"})", {kFieldInUrl})), "WW");
  EXPECT_EQ(Verdicts(Body(R"({"text":"Hello \u007bcustomer}"})", {kFieldInUrl})), "--");
  EXPECT_EQ(Verdicts(Body(R"({"id":${id},"text":"Hello {customer}"})")), "WW");
  EXPECT_EQ(Verdicts(Body(R"({"id":${id},"data":{payload|json}})")), "RR");
  EXPECT_EQ(Verdicts(Body(R"({"id":${id},"data":{payload|json-or-null}})")), "RR");
  EXPECT_EQ(Verdicts(Body(R"({"text":"Hello {{customer}}"})")), "WW");
}

TEST(TemplateChecks, TheEscapeForABraceIsSuggestedOnlyInAJsonString) {
  const auto suggests_escape = HasSubstr(R"(write \u007bname})");
  EXPECT_THAT(Check(kTable, Body(R"({"text":"Hello {name}"})")), suggests_escape);
  EXPECT_THAT(Check(kTable, Body(R"({"id":${id},"text":"Hello {name}"})")), suggests_escape);
  EXPECT_THAT(Check(kTable, Body(R"({"data":{name}})")), testing::Not(suggests_escape));
}

TEST(TemplateChecks, OneFieldOfSeveralIsRefusedIfItsMissingDollarSignBreaksTheJson) {
  EXPECT_EQ(Verdicts(Body(R"({"id": ${id}, "data": {payload}})")), "RR");
  EXPECT_EQ(Verdicts(Body(R"({"id": ${id}, "data": })")), "WW");
  EXPECT_EQ(Verdicts(Body(R"({"text": "Hello {name}", ${payload|raw}})")), "WW");
  EXPECT_EQ(Verdicts(Body("{{ payload }}", {kFieldInUrl})), "WW");
}

TEST(TemplateChecks, TheKeyDoesNotCarryTheRecordToTheReceiver) {
  const GivenOptions::value_type key = {"http.headers.Sluice-Key", "${customer}"};
  EXPECT_EQ(Verdicts({key}), "--");
  EXPECT_EQ(Verdicts({key, {"http.url", "http://h/{id}"}, {"http.method", "GET"}}), "RR");
  EXPECT_EQ(Verdicts(Body("${payload|json}", {key, {"http.method", "DELETE"}})), "RR");
}

TEST(TemplateChecks, GraphQlIsNeverRefused) {
  for (const char* body :
       {R"({"query":"{id}"})", R"({"query": "{orders{id}}"})", R"({"q":"{orders {id} }"})",
        R"({"query":"mutation {\n  sync(all: \"yes\") {id}\n  ping\n}"})", "query {id}",
        R"([{"query":"query Q{a{id} b{customer}}"}])", "query={id}", "{orders{id}}"}) {
    EXPECT_EQ(Verdicts(Body(body)), "WW") << body;
  }
  EXPECT_EQ(Verdicts(Body("{id}", {Type("application/graphql")})), "WW");
  EXPECT_EQ(Verdicts(Body("{a{id} b}", {{"http.url", "http://h/GraphQL"}})), "WW");
  EXPECT_EQ(Verdicts({{"http.url", "http://h/?query={orders{id}}"}, {"http.method", "GET"}}), "WW");
  EXPECT_EQ(Verdicts(Body(R"({"query":"mutation{ship(id:${id|json}){id}}"})")), "--");
  EXPECT_EQ(Verdicts(Body(R"({"query":"{ orders { id } }"})", {kFieldInUrl})), "--");
}

TEST(TemplateChecks, AConstantBodyKeepsWorking) {
  for (const char* body :
       {"{}", "[]", R"({"refresh":true})", "ping", "[INFO] ready", "a=1&b=2", "<ping/>",
        "{\"index\":{}}\n{\"a\":1}\n", R"({"pattern":"a{3}","format":"{0}"})",
        R"({"guid":"{AF2504E0-4F89-11D3-9A0C-0305E82C3301}"})", "a { color: red }"}) {
    EXPECT_EQ(Verdicts(Body(body, {kFieldInUrl})), "--") << body;
    EXPECT_EQ(Verdicts(Body(body)), "WW") << body;
  }
  EXPECT_EQ(Verdicts(Body(" ", {kFieldInUrl, Type("application/json")})), "--");
  EXPECT_THAT(Check(kTable, Body("{}")), HasSubstr("all tasks will send the same request"));
}

TEST(TemplateChecks, AConstantBodyThatIsMeantAsJsonMustBeValid) {
  for (const char* body : {R"({"data": })", R"( [ {"a":,"b":1}])", R"({"data": $${payload}})"}) {
    EXPECT_EQ(Verdicts(Body(body)), "RR") << body;
    EXPECT_EQ(Verdicts(Body(body, {kFieldInUrl, Type("Application/JSON; charset=utf-8")})), "RR");
    EXPECT_EQ(Verdicts(Body(body, {kFieldInUrl, Type("application/json5")})), "WW") << body;
  }
  EXPECT_EQ(Verdicts(Body("[,]", {kFieldInUrl, Type("application/ld+json")})), "RR");
  EXPECT_EQ(Verdicts(Body("ping", {Type("application/json")})), "RR");
  EXPECT_EQ(Verdicts(Body("ping", {kFieldInUrl, Type("application/json")})), "WW");
}

TEST(TemplateChecks, ABodyThatIsNotSentIsRefusedUnlessAnotherTemplateHasAField) {
  for (const char* method : {"GET", "HEAD", "DELETE", "OPTIONS"}) {
    for (GivenOptions given : {Body("${payload|json}"), GivenOptions{{"body.format", "record"}},
                               GivenOptions{{"body.format", "form-urlencoded"}},
                               GivenOptions{{"body.format", "raw"}, {"body.field", "payload"}}}) {
      given.emplace_back("http.method", method);
      EXPECT_EQ(Verdicts(given), "RR") << method;
      given.push_back(kFieldInUrl);
      EXPECT_EQ(Verdicts(given), "WW") << method;
    }
    EXPECT_EQ(Verdicts({{"http.method", method}}), "WW") << "a record may be only a trigger";
  }
}

TEST(TemplateChecks, AppEngineSendsNoBodyWithPatch) {
  EXPECT_EQ(Verdicts(Body("${id}", {{"http.method", "PATCH"}})), "--");
  RunnerOptions options;
  options.subscription = "s";
  options.mapping.is_app_engine = true;
  options.mapping.url = "/";
  options.mapping.method = "PATCH";
  options.mapping.is_body_format_given = true;
  EXPECT_THAT(CheckTemplates(options).status().ToString(), HasSubstr("app-engine.method PATCH"));
}

TEST(TemplateChecks, AUrlOrHeaderIsRefusedOnlyIfNothingElseCarriesTheRecord) {
  for (const GivenOptions::value_type& option :
       GivenOptions{{"http.url", "http://h/{id}"}, {"http.headers.X-Id", "{id}"}}) {
    EXPECT_EQ(Verdicts({option}), "WW");
    EXPECT_EQ(Verdicts({option, {"http.method", "GET"}}), "RR");
    EXPECT_THAT(Check(kTable, Body("{}", {option})), HasSubstr("refused: " + option.first));
  }
}

TEST(TemplateChecks, ATaskIdMustNotMergeRecordsByMistake) {
  EXPECT_EQ(Verdicts({{"task-id", "order-${id}"}}), "--");
  EXPECT_EQ(Verdicts({{"task-id", "order-"}}), "RR");
  EXPECT_EQ(Verdicts(Body("{}", {{"task-id", "refresh"}})), "RW");
  EXPECT_EQ(Verdicts({{"task-id", "order-{id}"}}), "RR");
  EXPECT_EQ(Verdicts({{"task-id", "${customer}-{id}"}}), "RW");
  EXPECT_EQ(Verdicts({{"task-id", "${customer}-{id|raw}"}}), "RR");
  EXPECT_EQ(Verdicts({{"task-id", "${customer}-{ID}"}}), "WW");
  EXPECT_EQ(Verdicts({{"task-id", "${customer}-{{ id }}"}}), "RW");
}

TEST(TemplateChecks, RandomJsonTemplatesAreRefusedExactlyIfTheyLoseTheirDollarSigns) {
  constexpr std::array kFields = {"${id}", "${payload|json}", "\"${customer|json}\"",
                                  "[${payload.a}]"};
  constexpr std::array kConstants = {"1", "{}", "\"text\"", R"({"a":[null]})"};
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    std::string body = kFields.at(random() % kFields.size());
    for (auto depth = random() % 4; depth > 0; --depth) {
      const char* const other = (random() % 2 == 0 ? kFields : kConstants).at(random() % 4);
      body =
          fmt::format(R"({{"a":{1}{0},{1}"b":{2}}})", body, random() % 2 == 0 ? "" : "\n ", other);
    }
    EXPECT_EQ(Verdicts(Body(body)), "--") << "seed " << seed << ": " << body;
    std::erase(body, '$');
    EXPECT_EQ(Verdicts(Body(body)), "RR") << "seed " << seed << ": " << body;
  }
}

}  // namespace
}  // namespace sluice::sink_runner::template_checks_test
