// SPDX-License-Identifier: Apache-2.0
#include "config/header_options.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/sluice_headers.h"
#include "base/value_text.h"
#include "config/config.h"
#include "config/testing/applied_file.h"
#include "core/tasks/commands/sign_header.h"
#include "core/tasks/flows/queue_options.h"

namespace sluice::config::header_options_test {
namespace {

using fixture::ChangesOf;
using fixture::RefusalsOf;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using Overrides = std::vector<core::Header>;

constexpr std::string_view kHooks = "projects/p/locations/l/queues/hooks";

const HeaderOption* Row(std::string_view key) {
  return &*std::ranges::find(HeaderOptions(), key, &HeaderOption::key);
}

std::vector<std::string> Lines(const Overrides& overrides) {
  std::vector<std::string> lines;
  for (const core::Header& header : overrides) lines.push_back(header.name + ": " + header.value);
  return lines;
}

std::vector<std::string> With(Overrides overrides, std::string_view key, std::string value) {
  return Lines(WithHeaderOptions(std::move(overrides), {{Row(key), std::move(value)}}));
}

StatusOr<Config> Entry(std::string_view keys) {
  return ParseConfig(fmt::format("queues:\n- name: {}\n{}\n", kHooks, keys), "f.yaml");
}

std::string ErrorOf(std::string_view keys) { return std::string(Message(Entry(keys).status())); }

TEST(HeaderOptions, EachWordThatTheServerAcceptsHasASetting) {
  for (const std::string_view header : {kFlowControlHeader, kQueueOptionsHeader}) {
    const auto with = [header](const std::string& word) {
      return Overrides{{std::string(header), word}};
    };
    std::vector<std::string> words;
    for (const HeaderOption& option : HeaderOptions()) {
      if (option.header != header) continue;
      if (option.kind == HeaderOption::Kind::kMode) {
        words.insert(words.end(), {"on", "off"});
      } else {
        words.emplace_back(option.word);
      }
    }
    const std::string refusal(Message(core::ParseQueueOptions(with("no-such-setting")).status()));
    const std::vector<std::string> parts = absl::StrSplit(refusal, "the settings are ");
    const std::vector<std::string> accepted = absl::StrSplit(parts.back(), ", ");
    EXPECT_THAT(words, ::testing::UnorderedElementsAreArray(accepted));
  }
}

TEST(HeaderOptions, TheConsoleOffersEachOption) {
  std::ostringstream console;
  console << std::ifstream(SLUICE_SOURCE_DIR "/src/console/web/queue_options.js").rdbuf();
  for (const HeaderOption& option : HeaderOptions()) {
    const std::string setting =
        option.word.empty()
            ? fmt::format("'{}'", option.header)
            : fmt::format("...{}({}, '{}'",
                          option.kind == HeaderOption::Kind::kSwitch ? "switched" : "valued",
                          option.header == kFlowControlHeader ? "FLOW_CONTROL" : "QUEUE",
                          option.word);
    EXPECT_NE(console.view().find(setting), std::string_view::npos) << setting;
  }
}

TEST(HeaderOptions, OneOptionChangesAndAllOtherWordsAndHeadersStay) {
  const Overrides stored = {{"sluice-queue", "later=1  deadline=20s\thistory=full"}, {"X-A", "b"}};
  EXPECT_THAT(With(stored, "dispatch_deadline", "30s"),
              ElementsAre("sluice-queue: later=1 deadline=30s history=full", "X-A: b"));
  EXPECT_THAT(With(stored, "history", ""),
              ElementsAre("sluice-queue: later=1 deadline=20s", "X-A: b"));
  EXPECT_EQ(With(stored, "history", "full"), Lines(stored));
  EXPECT_EQ(With(stored, "flow_control.rate", ""), Lines(stored));
}

TEST(HeaderOptions, AHeaderIsRemovedWithItsLastWordAndNoEarlierOneTakesItsPlace) {
  const Overrides stored = {{"Sluice-Queue", "deadline=20s"}, {"Sluice-Queue", "history=full"}};
  EXPECT_THAT(With(stored, "history", ""), IsEmpty());
  EXPECT_THAT(With(stored, "history", "basic"),
              ElementsAre("Sluice-Queue: deadline=20s", "Sluice-Queue: history=basic"));
}

TEST(HeaderOptions, EveryKindIsReadAsItWasWritten) {
  const HeaderOptionValues values = {{Row("flow_control.mode"), "on"},
                                     {Row("flow_control.ordered"), "true"},
                                     {Row("no_retry"), "410,422"},
                                     {Row("user_agent"), "a=b"},
                                     {Row("sign"), "new/a old/a"}};
  const Overrides stored = WithHeaderOptions({}, values);
  EXPECT_THAT(Lines(stored), ElementsAre("Sluice-Flow-Control: on ordered",
                                         "Sluice-Queue: no-retry=410,422 user-agent=a=b",
                                         "Sluice-Sign: new/a old/a"));
  EXPECT_EQ(ReadHeaderOptions(stored), values);
}

TEST(HeaderOptions, DefaultClearsAnOptionUnlessItCanNameASecret) {
  for (const HeaderOption& option : HeaderOptions()) {
    EXPECT_EQ(ParseHeaderOption(option, "default").value(), option.key == "sign" ? "default" : "");
    EXPECT_EQ(ParseHeaderOption(option, "").value(), "");
  }
  EXPECT_EQ(ParseHeaderOption(*Row("flow_control.ordered"), "False").value(), "");
}

TEST(HeaderOptions, OnlyWordsWithoutANewValueCountAsRemoved) {
  const auto removed = [](std::string_view name, const char* before, const char* after) {
    return RemovedWords(name, {{std::string(name), before}}, {{std::string(name), after}});
  };
  EXPECT_THAT(removed(kQueueOptionsHeader, "deadline=20s history=full later", "deadline=30s"),
              ElementsAre("history=full", "later"));
  EXPECT_THAT(removed(kFlowControlHeader, "on rate=1/s", "ordered"), ElementsAre("rate=1/s"));
  EXPECT_THAT(removed(kFlowControlHeader, "off", ""), ElementsAre("off"));
}

TEST(HeaderOptions, AnUnknownHeaderOfSluiceGetsASuggestion) {
  for (const std::string_view name : kSluiceHeaders) EXPECT_EQ(UnknownHeaderWarning(name), "");
  for (const char* name : {"", "Sluice", "sluice-key", "X-Sluice-Signature"}) {
    EXPECT_EQ(UnknownHeaderWarning(name), "") << name;
  }
  EXPECT_THAT(UnknownHeaderWarning("Sluice-Signature"), EndsWith("did you mean Sluice-Sign?"));
  EXPECT_THAT(UnknownHeaderWarning("sluice-key-limit"), EndsWith("mean Sluice-Key-Limits?"));
  EXPECT_THAT(UnknownHeaderWarning("Sluice-Customer"), HasSubstr("Sluice's headers are Sluice-"));
}

TEST(HeaderOptions, AnInvalidValueInTheFileIsRefusedWithItsKeyAndPosition) {
  EXPECT_THAT(ErrorOf("  history: all"),
              AllOf(HasSubstr("f.yaml:3:12: queues[0].history: "), HasSubstr("basic or full")));
  EXPECT_THAT(ErrorOf("  user_agent: a history=full"), HasSubstr("must not contain spaces"));
  EXPECT_THAT(ErrorOf("  no_retry: [410, [422]]"), HasSubstr("no_retry: is a list or a map"));
  EXPECT_THAT(ErrorOf("  flow_control: {mode: ordered}"), HasSubstr("is not one of on|off"));
  EXPECT_THAT(ErrorOf("  flow_control: {mode: off, rate: 1/s}"),
              AllOf(HasSubstr("flow_control.rate: "), HasSubstr("off cannot be combined")));
  EXPECT_THAT(ErrorOf("  concurrency: 2"), HasSubstr("did you mean flow_control.concurrency?"));
  EXPECT_THAT(ErrorOf("  sign: whsec_c2VjcmV0"),
              AllOf(HasSubstr("queues[0].sign: "), Not(HasSubstr("c2VjcmV0"))));
  EXPECT_THAT(ErrorOf("  history: basic\n  http_target:\n"
                      "    header_overrides: [{header: {key: Sluice-Queue, value: history=full}}]"),
              HasSubstr("history: is already set by Sluice-Queue at f.yaml:5:5"));
}

TEST(HeaderOptions, AnUnknownHeaderOfAQueueOrJobInTheFileIsNoted) {
  const StatusOr<Config> config = Entry(
      "  http_target: {header_overrides: [{header: {key: Sluice-Queues, value: a}}]}\n"
      "jobs:\n- name: report\n  schedule: 0 6 * * *\n"
      "  http_target: {uri: 'https://shop.example/', headers: {Sluice-Signature: hooks}}");
  ASSERT_TRUE(config.ok()) << config.status();
  std::vector<std::string> texts;
  for (const Note& note : config->notes) texts.push_back(note.text);
  EXPECT_THAT(texts, ElementsAre(HasSubstr("f.yaml:3:16: Sluice-Queues is not"),
                                 HasSubstr("f.yaml:5:3: Sluice-Signature is not")));
}

std::vector<std::string> StoredLines(fixture::AppliedFile& file) {
  return Lines(file.Stored(QueueName::Parse(kHooks).value()).config.targets.http().headers);
}

void SetHeadersByHand(fixture::AppliedFile& file, std::vector<core::Header> headers) {
  core::TargetPatch targets;
  targets.headers = std::move(headers);
  const core::QueuePatch patch{.targets = std::make_shared<const core::TargetPatch>(targets)};
  ASSERT_EQ(file.Send(engine::UpdateQueue{QueueName::Parse(kHooks).value(), patch}).status(),
            Status());
}

TEST(HeaderOptions, EachOptionAndEachHeaderIsASettingOfItsOwn) {
  fixture::AppliedFile file;
  const std::string first =
      "  history: full\n  flowControl: {rate: 5/s}\n"
      "  http_target: {header_overrides: [{header: {key: X-A, value: b}}]}";
  file.Apply(Entry(first).value());
  EXPECT_THAT(StoredLines(file),
              ElementsAre("X-A: b", "Sluice-Flow-Control: rate=5/s", "Sluice-Queue: history=full"));
  EXPECT_THAT(ChangesOf(file.Apply(Entry(first).value())), IsEmpty());

  SetHeadersByHand(file, {{"X-A", "b"},
                          {"X-B", "c"},
                          {"Sluice-Flow-Control", "rate=5/s"},
                          {"Sluice-Queue", "history=full jitter"}});
  const std::string second = "  dispatch_deadline: 30s\n  flow_control: {rate: default}";
  EXPECT_THAT(ChangesOf(file.Apply(Entry(second).value())),
              ElementsAre("dispatch_deadline unset -> 30s", "flow_control.rate 5/s -> unset",
                          "history full -> unset", "http_target.headers.x-a (hidden) -> unset"));
  EXPECT_THAT(StoredLines(file), ElementsAre("X-B: c", "Sluice-Queue: jitter deadline=30s"));
  EXPECT_THAT(ChangesOf(file.Apply(Entry(second).value())), IsEmpty());
}

TEST(HeaderOptions, AnEntryWithATargetKeepsTheSettingsThatItDoesNotName) {
  const struct : core::SecretDirectory {
    bool Has(std::string_view name, std::string_view) const override { return name == "hooks"; }
  } secrets{};
  fixture::AppliedFile file({.signing_secrets = &secrets});
  const auto apply = [&file](const std::string& keys) {
    EXPECT_THAT(RefusalsOf(file.Apply(Entry(keys).value())), IsEmpty());
    EXPECT_THAT(ChangesOf(file.Apply(Entry(keys).value())), IsEmpty());
    return StoredLines(file);
  };
  apply("");
  SetHeadersByHand(file, {{"Sluice-Flow-Control", "ordered"}, {"Sluice-Sign", "hooks"}});
  EXPECT_THAT(apply("  http_target: {uri_override: {host: shop.example}}"),
              ElementsAre("Sluice-Flow-Control: ordered", "Sluice-Sign: hooks"));
  EXPECT_THAT(
      apply("  sign: ''\n"
            "  http_target: {header_overrides: [{header: {key: sluice-queue, value: jitter}}]}"),
      ElementsAre("Sluice-Flow-Control: ordered", "Sluice-Queue: jitter"));
}

TEST(HeaderOptions, OnlyAConcurrencyFromAPresetGivesWayToOrder) {
  for (const std::string target : {"", "\n  http_target: {uri_override: {host: shop.example}}"}) {
    SCOPED_TRACE(target);
    fixture::AppliedFile file;
    const auto apply = [&](const std::string& keys) {
      return RefusalsOf(file.Apply(Entry(keys + target).value()));
    };
    EXPECT_THAT(apply("  flow_control: {rate: 5/s, concurrency: 4}"), IsEmpty());
    EXPECT_THAT(apply("  flow_control: {ordered: true}"), IsEmpty());
    EXPECT_EQ(StoredLines(file).at(0), "Sluice-Flow-Control: ordered");
    EXPECT_THAT(apply(""), IsEmpty());
    SetHeadersByHand(file, {{"Sluice-Flow-Control", "ordered"}});
    EXPECT_THAT(apply("  preset: webhooks"), IsEmpty());
    EXPECT_EQ(StoredLines(file).at(0), "Sluice-Flow-Control: ordered");

    // Only an entry that says so turns the order off.
    EXPECT_THAT(apply("  flowControl: {concurrency: 4}"),
                ElementsAre(HasSubstr("ordered cannot be combined")));
    EXPECT_THAT(apply("  flow_control: {concurrency: 4, ordered: false}"), IsEmpty());
    EXPECT_EQ(StoredLines(file).at(0), "Sluice-Flow-Control: concurrency=4");
  }
}

TEST(HeaderOptions, AnInvalidHeaderIsAMistakeInTheFile) {
  const Config config =
      Entry("  http_target: {header_overrides: [{header: {key: Sluice-Key, value: a}}]}").value();
  EXPECT_THAT(std::string(Message(CheckQueues(config, {}))),
              AllOf(HasSubstr("f.yaml:2:3: "), HasSubstr("are headers of a task")));
  EXPECT_EQ(CheckQueues(config, {}, /*is_strict=*/true), Status());
}

/// Applies an entry to an empty engine, and returns the retry settings and headers of its queue.
std::vector<std::string> SettingsOfNewQueue(const std::string& keys) {
  fixture::AppliedFile file;
  EXPECT_THAT(RefusalsOf(file.Apply(Entry(keys).value())), IsEmpty());
  EXPECT_THAT(ChangesOf(file.Apply(Entry(keys).value())), IsEmpty());
  const core::QueueConfig config = file.Stored(QueueName::Parse(kHooks).value()).config;
  std::vector<std::string> lines = Lines(config.targets.http().headers);
  lines.push_back(fmt::format("{} attempts, {} to {}", config.retry.max_attempts,
                              DurationText(config.retry.min_backoff),
                              DurationText(config.retry.max_backoff)));
  return lines;
}

TEST(QueuePreset, TheFileAcceptsIt) {
  EXPECT_THAT(
      SettingsOfNewQueue("  preset: webhooks"),
      ElementsAre("Sluice-Flow-Control: concurrency=10",
                  "Sluice-Queue: deadline=30s history=full jitter", "19 attempts, 5s to 4h"));
  EXPECT_THAT(
      ErrorOf("  preset: webhook"),
      EndsWith("f.yaml:3:11: queues[0].preset: there is no preset \"webhook\"; choose webhooks"));
}

TEST(QueuePreset, OtherKeysTakePrecedenceWhereverTheyAre) {
  const std::pair<std::string, std::vector<std::string>> cases[] = {
      {"  jitter: false\n  history: default\n  flow_control: {ordered: true}\n"
       "  retry_config: {max_attempts: 3, max_backoff: 2s}\n",
       {"Sluice-Flow-Control: ordered", "Sluice-Queue: deadline=30s", "3 attempts, 2s to 2s"}},
      {"  flow_control: {mode: 'off'}\n  retry_parameters: {min_backoff_seconds: 18000}\n",
       {"Sluice-Flow-Control: off", "Sluice-Queue: deadline=30s history=full jitter",
        "19 attempts, 5h to 5h"}},
      {"  http_target: {header_overrides: [{header: {key: Sluice-Queue, value: deadline=1m}}]}\n",
       {"Sluice-Queue: deadline=1m history=full jitter", "Sluice-Flow-Control: concurrency=10",
        "19 attempts, 5s to 4h"}}};
  for (const auto& [keys, expected] : cases) {
    EXPECT_EQ(SettingsOfNewQueue("  preset: webhooks\n" + keys), expected);
    EXPECT_EQ(SettingsOfNewQueue(keys + "  preset: webhooks"), expected);
  }
}

}  // namespace
}  // namespace sluice::config::header_options_test
