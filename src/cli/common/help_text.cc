// SPDX-License-Identifier: Apache-2.0
#include "cli/common/help_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "sluice/status.h"

namespace sluice::cli {
namespace {

constexpr std::size_t kHelpColumns = 80;
constexpr std::size_t kParagraphIndent = 6;
constexpr std::size_t kCommonFlagColumns = 30;

std::vector<std::string> WordsOfHelp(std::string_view text) {
  return absl::StrSplit(std::string(text), ' ', absl::SkipEmpty());
}

std::string Synopsis(const FlagHelp& flag) {
  if (!flag.form.empty()) return fmt::format("  --{} {}", flag.name, flag.form);
  return fmt::format("  --{}{}", flag.name, flag.default_value == "true" ? "[=false]" : "");
}

bool HasNotableDefault(const FlagHelp& flag) {
  return !flag.default_value.empty() && !(flag.form.empty() && flag.default_value == "false");
}

const FlagTopic* TopicOfFlag(const FlagHelp& flag, std::span<const FlagTopic> topics) {
  const FlagTopic* best = &topics.back();
  std::size_t longest = 0;
  for (const FlagTopic& topic : topics) {
    for (const std::string& prefix : WordsOfHelp(topic.prefixes)) {
      if (!flag.name.starts_with(prefix) || prefix.size() <= longest) continue;
      best = &topic;
      longest = prefix.size();
    }
  }
  return best;
}

}  // namespace

std::string WrapText(std::string start, std::string_view text, std::size_t indent) {
  std::string lines;
  std::string line = std::move(start);
  for (const std::string& word : WordsOfHelp(text)) {
    if (line.size() > indent && line.size() + 1 + word.size() > kHelpColumns)
      lines += std::exchange(line, "") + '\n';
    line.resize(line.empty() || line.size() < indent ? indent : line.size() + 1, ' ');
    line += word;
  }
  return lines + line + '\n';
}

std::string DescribeAllFlags(std::span<const FlagHelp> flags, std::span<const FlagTopic> topics) {
  std::string help;
  for (const FlagTopic& topic : topics) {
    help += fmt::format("\n{}:\n", topic.title);
    for (const FlagHelp& flag : flags) {
      if (TopicOfFlag(flag, topics) != &topic) continue;
      std::string text = flag.text.ends_with('.') ? flag.text : flag.text + '.';
      if (HasNotableDefault(flag))
        text += " Default: " + absl::StrReplaceAll(flag.default_value, {{",", ", "}}) + '.';
      if (!flag.variable.empty()) text += fmt::format(" [{}]", flag.variable);
      help += Synopsis(flag) + '\n' + WrapText("", text, kParagraphIndent);
    }
  }
  return help;
}

std::string DescribeCommonFlags(std::span<const FlagHelp> flags,
                                std::span<const CommonFlag> common) {
  std::string help = "\nCommon flags:\n";
  for (const CommonFlag& each : common) {
    const auto flag = std::ranges::find(flags, each.name, &FlagHelp::name);
    SLUICE_CHECK(flag != flags.end(), "a common flag does not exist");
    std::string text(each.text);
    if (HasNotableDefault(*flag)) text += fmt::format(" (default: {})", flag->default_value);
    help += WrapText(Synopsis(*flag), text, kCommonFlagColumns);
  }
  return help;
}

}  // namespace sluice::cli
