// SPDX-License-Identifier: Apache-2.0
#include "base/name_pattern.h"

#include <absl/strings/ascii.h>

#include <string>

#include "base/counted.h"

namespace sluice {
namespace {

// Longer inputs are cut in messages, so that an error never repeats a megabyte.
constexpr std::size_t kShownLengthMax = 200;

std::string Shown(std::string_view text) {
  if (text.size() <= kShownLengthMax) return std::string(text);
  return fmt::format("{}... ({} bytes)", text.substr(0, kShownLengthMax), text.size());
}

// False if the name does not consist of the collections of `rules`, each with an id.
bool SplitIds(std::string_view name, std::span<const IdRule> rules,
              std::span<std::string_view> ids) {
  for (std::size_t i = 0; i < rules.size(); ++i) {
    const std::string_view collection = rules[i].collection;
    if (!name.starts_with(collection)) return false;
    name.remove_prefix(collection.size());
    if (!name.starts_with('/')) return false;
    name.remove_prefix(1);
    const std::size_t slash = name.find('/');
    const bool is_last = slash == std::string_view::npos;
    if (is_last != (i + 1 == rules.size())) return false;
    ids[i] = name.substr(0, slash);
    if (!is_last) name.remove_prefix(slash + 1);
  }
  return true;
}

Status CheckId(std::string_view id, const IdRule& rule, std::string_view whole) {
  if (id.size() < rule.length_min || id.size() > rule.length_max) {
    return InvalidArgument("resource name \"{}\": the {} has {}, but must have {} to {}",
                           Shown(whole), rule.noun, Counted(id.size(), "character"),
                           rule.length_min, rule.length_max);
  }
  for (const char c : id) {
    if (!absl::ascii_isalnum(static_cast<unsigned char>(c)) &&
        rule.extra.find(c) == std::string_view::npos) {
      return InvalidArgument(
          "resource name \"{}\": the {} may hold letters, digits and \"{}\" only", Shown(whole),
          rule.noun, rule.extra);
    }
  }
  if (rule.is_letter_first && !absl::ascii_isalpha(static_cast<unsigned char>(id.front()))) {
    return InvalidArgument("resource name \"{}\": the {} must begin with a letter", Shown(whole),
                           rule.noun);
  }
  if (!rule.reserved_prefix.empty() && id.starts_with(rule.reserved_prefix)) {
    return InvalidArgument("resource name \"{}\": the {} must not begin with \"{}\"", Shown(whole),
                           rule.noun, rule.reserved_prefix);
  }
  return absl::OkStatus();
}

std::string Pattern(std::span<const IdRule> rules) {
  std::string out;
  for (const IdRule& rule : rules) {
    out += fmt::format("{}{}/*", out.empty() ? "" : "/", rule.collection);
  }
  return out;
}

}  // namespace

Status MatchName(std::string_view name, std::span<const IdRule> rules,
                 std::span<std::string_view> ids) {
  if (!SplitIds(name, rules, ids)) {
    return InvalidArgument("resource name \"{}\" does not have the form \"{}\"", Shown(name),
                           Pattern(rules));
  }
  for (std::size_t i = 0; i < rules.size(); ++i) {
    SLUICE_RETURN_IF_ERROR(CheckId(ids[i], rules[i], name));
  }
  return absl::OkStatus();
}

}  // namespace sluice
