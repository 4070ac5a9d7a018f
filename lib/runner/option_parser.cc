// SPDX-License-Identifier: Apache-2.0
#include "runner/option_parser.h"

#include <absl/strings/ascii.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "base/nesting.h"
#include "base/server_address.h"
#include "base/text_encoding.h"
#include "runner/option_rules.h"
#include "runner/option_table.h"

namespace sluice::runner {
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

/// Depth and size are bounded, because an alias may be inside the node that it refers to.
/// `values_left` is negative afterwards if a bound was exceeded.
void Flatten(const YAML::Node& node, const std::string& key, int depth, std::int64_t* values_left,
             GivenOptions* out) {
  if (depth == kDepthMax) *values_left = 0;
  if (--*values_left < 0) return;
  if (node.IsMap()) {
    for (const auto& entry : node) {
      const auto name = entry.first.as<std::string>();
      Flatten(entry.second, key.empty() ? name : key + "." + name, depth + 1, values_left, out);
    }
  } else if (node.IsSequence()) {
    for (const auto& entry : node) Flatten(entry, key, depth + 1, values_left, out);
  } else {
    out->emplace_back(KnownKey(key), node.IsNull() ? "" : node.as<std::string>());
  }
}

}  // namespace

StatusOr<GivenOptions> ReadOptionsFile(const std::string& bytes) {
  SLUICE_ASSIGN_OR_RETURN(const std::string text, TextFileToUtf8(bytes));
  if (const std::optional<std::size_t> line = FirstInvalidUtf8Line(text)) {
    return InvalidArgument("line {}: not UTF-8", *line);
  }
  SLUICE_RETURN_IF_ERROR(CheckYamlNesting("the file", text));
  try {
    const YAML::Node root = YAML::Load(text);
    if (!root.IsMap()) return InvalidArgument("the file is not a map of options");
    GivenOptions given;
    std::int64_t values_left = kValuesMax;
    Flatten(root, "", 0, &values_left, &given);
    if (values_left < 0)
      return InvalidArgument("the file is nested too deeply or has too many values");
    return given;
  } catch (const YAML::Exception& error) {
    return InvalidArgument("line {}: {}", error.mark.line + 1, error.msg);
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
  const auto is_retry_limit = [](const auto& option) {
    return option.first == sink::KeyOf(&sink::WriterOptions::Builder::set_recovery_max_attempts);
  };
  options.waits_for_service = !options.postgres.table.empty() && !options.stops_when_empty &&
                              std::ranges::none_of(given, is_retry_limit);
  // Without an endpoint of its own, Pub/Sub is at the address of the queue.
  if (!HasPubsubEndpoint(given)) options.messages_at = options.tasks_at;
  return options;
}

}  // namespace sluice::runner
