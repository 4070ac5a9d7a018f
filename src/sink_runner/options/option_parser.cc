// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/options/option_parser.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/nesting.h"
#include "base/server_address.h"
#include "base/text_encoding.h"
#include "sink_runner/options/option_rules.h"
#include "sink_runner/options/option_table.h"
#include "yaml/document.h"

namespace sluice::sink_runner {
namespace {

// Limits of an options file, far above the needs of a real one.
constexpr int kDepthMax = 32;
constexpr std::int64_t kValuesMax = 100'000;

/// The same text for the spellings `max-tasks`, `max_tasks` and `maxTasks`.
std::string Folded(std::string_view key) {
  std::string folded;
  for (const char c : key) {
    if (c != '-' && c != '_') folded += absl::ascii_tolower(static_cast<unsigned char>(c));
  }
  return folded;
}

/// The key of the table for a key of a file in any of these spellings; unknown keys are unchanged.
std::string KnownKey(const std::string& key) {
  // After the second dot comes the name of a header, which has its own spelling.
  const std::size_t name = key.find('.', key.find('.') + 1) + 1;
  for (const std::string_view headers : {kHttpHeaders, kAppEngineHeaders}) {
    if (name > 1 && Folded(std::string_view(key).substr(0, name)) == Folded(headers)) {
      return std::string(headers) + key.substr(name);
    }
  }
  const std::string folded = Folded(key);
  for (const Option& option : Options()) {
    if (Folded(option.key) == folded) return std::string(option.key);
  }
  return key;
}

/// Whether the sink writes to the directory or file that the key names.
bool IsWrittenTo(const std::string& key) {
  const std::string known = KnownKey(key);
  return known == "checkpoint-dir" || known == "dead-letter-file";
}

/// Whether a further value of this option replaces the earlier one.
bool TakesOneValue(std::string_view key) {
  return FindRow(Options(), key) != nullptr && key != "from" && !key.ends_with(".headers");
}

std::string AtLine(const YAML::Mark& mark, std::string_view text) {
  return fmt::format("line {}: {}", mark.line + 1, text);
}

/// Turns the tree of a file into keys and values.
class OptionFlattener {
 public:
  explicit OptionFlattener(const WarnOfFile* warn) : warn_(*warn) {}

  StatusOr<GivenOptions> Flatten(const YAML::Node& root) && {
    SLUICE_RETURN_IF_ERROR(Add(root, "", {}, 0));
    return std::move(given_);
  }

 private:
  /// One occurrence of a key in the file. The entries of a list share it.
  struct Occurrence {
    std::int64_t id = 0;
    YAML::Mark mark;
  };

  Status Add(const YAML::Node& node, const std::string& key, const Occurrence& at, int depth) {
    // An alias may be inside the node that it refers to.
    if (depth == kDepthMax || ++values_ > kValuesMax) {
      return InvalidArgument("the file is nested too deeply or has too many values");
    }
    if (node.IsMap()) {
      for (const auto& entry : node) {
        const auto name = entry.first.as<std::string>();
        const std::string inner = key.empty() ? name : fmt::format("{}.{}", key, name);
        const Occurrence inner_at = {values_, entry.first.Mark()};
        SLUICE_RETURN_IF_ERROR(CheckMeantAsText(entry.second, inner, inner_at.mark));
        SLUICE_RETURN_IF_ERROR(Add(entry.second, inner, inner_at, depth + 1));
      }
      return {};
    }
    if (!node.IsSequence()) return AddValue(KnownKey(key), node.Scalar(), at);
    for (const auto& entry : node) SLUICE_RETURN_IF_ERROR(Add(entry, key, at, depth + 1));
    return {};
  }

  /// YAML reads `X-Id: {id}` as the empty header `X-Id.id`, and `task-id: {}` as no option at all.
  /// An empty map or list gets only a warning, because it may be meant as "none".
  Status CheckMeantAsText(const YAML::Node& node, const std::string& written_key,
                          const YAML::Mark& mark) {
    if (!node.IsMap() && !node.IsSequence()) return {};
    const std::string key = KnownKey(written_key);
    const bool is_header = key.starts_with(kHttpHeaders) || key.starts_with(kAppEngineHeaders);
    const bool is_lost = node.size() == 0
                             ? is_header || TakesOneValue(key)
                             : is_header && node.IsMap() && !node.begin()->second.IsMap();
    if (!is_lost) return {};
    const std::string text = AtLine(
        mark, fmt::format("{}: is not set, because its value is a map or a list; put text that "
                          "begins with {{ or [ in quotes, and write a field as ${{field}}",
                          key));
    if (node.size() > 0) return InvalidArgument("{}", text);
    warn_(text);
    return {};
  }

  Status AddValue(const std::string& key, const std::string& value, const Occurrence& at) {
    if (TakesOneValue(key)) {
      if (const auto found = earlier_.find(key); found != earlier_.end()) {
        const Earlier& earlier = found->second;
        std::string& earlier_value = given_[earlier.index].second;
        if (earlier.at.id == at.id) {
          if (key != "kafka.brokers") {
            return InvalidArgument(
                "line {}: option {} takes one value, but has a list of several; write one value, "
                "and put it in quotes if it begins with [",
                at.mark.line + 1, key);
          }
          earlier_value += "," + value;
          return {};
        }
        if (earlier_value != value) {
          warn_(AtLine(at.mark, fmt::format("{}: replaces the value in line {}; remove one of them",
                                            key, earlier.at.mark.line + 1)));
        }
      }
      earlier_[key] = {given_.size(), at};
    }
    given_.emplace_back(key, value);
    return {};
  }

  /// The latest value of an option that takes one.
  struct Earlier {
    std::size_t index = 0;  // in `given_`
    Occurrence at;
  };

  const WarnOfFile& warn_;
  GivenOptions given_;
  std::map<std::string, Earlier> earlier_;
  std::int64_t values_ = 0;
};

}  // namespace

StatusOr<GivenOptions> ReadOptionsFile(const std::string& text, const WarnOfFile& warn) {
  if (const std::optional<std::size_t> line = FirstInvalidUtf8Line(text)) {
    return InvalidArgument("line {}: not UTF-8", *line);
  }
  SLUICE_RETURN_IF_ERROR(CheckYamlNesting("the file", text));
  const yaml::Document document = yaml::LoadDocument(text, &IsWrittenTo);
  if (document.error.has_value()) {
    return InvalidArgument("{}", AtLine(document.error->mark, document.error->text));
  }
  for (const yaml::Mistake& warning : document.warnings) warn(AtLine(warning.mark, warning.text));
  if (const auto& second = document.second_document; second.has_value()) {
    return InvalidArgument("{}", AtLine(second->mark, second->text));
  }
  if (!document.root.IsMap()) return InvalidArgument("the file is not a map of options");
  try {
    return OptionFlattener(&warn).Flatten(document.root);
  } catch (const YAML::Exception& error) {  // a key is a list or a map
    return InvalidArgument("{}", AtLine(error.mark, error.msg));
  }
}

StatusOr<RunnerOptions> ParseOptions(const GivenOptions& given) {
  RunnerOptions options;
  for (const auto& [key, value] : given) {
    const Status status = SetOption(key, value, &options);
    if (!status.ok()) return InvalidArgument("option {}: {}", key, Message(status));
  }
  for (sink::ServiceLocation* const service : {&options.tasks_at, &options.messages_at}) {
    if (SchemeOf(service->endpoint) == UrlScheme::kHttps) service->is_tls = true;
  }
  if (options.stops_when_empty && !options.kafka.topic.empty()) options.kafka.stops_at_end = true;
  SLUICE_RETURN_IF_ERROR(CheckRules(given, options));
  const auto is_of_csv = [](const auto& option) { return option.first.starts_with("csv."); };
  if (std::ranges::any_of(given, is_of_csv)) options.input.format = InputFormat::kCsv;
  const auto is_body_format = [](const auto& option) { return option.first == "body.format"; };
  options.mapping.is_body_format_given = std::ranges::any_of(given, is_body_format);
  options.input.skips_failures = options.failure_policy != "fail";
  options.input.is_resumable = !options.checkpoint_dir.empty();
  const auto is_retry_limit = [](const auto& option) {
    return option.first == sink::KeyOf(&sink::WriterOptions::Builder::set_recovery_max_attempts);
  };
  options.is_retry_limit_given = std::ranges::any_of(given, is_retry_limit);
  options.waits_for_service =
      !options.postgres.table.empty() && !options.stops_when_empty && !options.is_retry_limit_given;
  // Without an endpoint of its own, Pub/Sub is at the address of the queue.
  if (!HasPubsubEndpoint(given)) options.messages_at = options.tasks_at;
  return options;
}

}  // namespace sluice::sink_runner
