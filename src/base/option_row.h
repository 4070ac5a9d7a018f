// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tables of options. A row says how an option is written, what it means and where its value is
// stored. The settings of the server, those of a declared queue and the options of `sluice sink`
// are such tables; flags, environment variables, files, --help and the reference pages follow them.
//
// How a value is written is not part of a table: the sink takes the forms of the SQL connector (`5
// min`, `64mb`), the server its own (`1h30m`), and each has its own parsers and messages.
//
// Threading: rows do not change. Failure: INVALID_ARGUMENT, which the caller prefixes with the key.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "sluice/status.h"

namespace sluice {

enum class OptionKind : std::uint8_t {
  kValue,
  kSwitch,  // as a flag it needs no value
  kList     // separated by commas; a flag may be repeated
};

/// `Target` is the struct that the options fill.
template <typename Target>
struct OptionRow {
  std::string_view key;  // as in a file: `retry_config.max_attempts`
  OptionKind kind = OptionKind::kValue;
  std::string_view value_form;  // for help: what may be written
  std::string_view help;
  /// Reads the value and stores it. On an error the target is unchanged.
  std::function<Status(Target&, std::string_view)> set;
  std::string default_value{};  // as `set` reads it; empty: none
};

/// The member that `path` leads to: `MemberOf(options, &Options::limits, &Limits::queues_max)`.
template <typename Target, typename Member, typename... Inner>
auto& MemberOf(Target& target, Member member, Inner... inner) {
  if constexpr (sizeof...(inner) == 0) {
    return target.*member;
  } else {
    return MemberOf(target.*member, inner...);
  }
}

template <typename T>
struct StoredType {
  using Type = T;
};
template <typename T>
struct StoredType<std::optional<T>> {
  using Type = T;
};

/// A row's `set`: `parse` turns the text into a StatusOr of the value, which goes to the member
/// that the pointers lead to. Numbers are converted, so `parse` must check their range.
template <typename Parse, typename Target, typename Value, typename... Inner>
std::function<Status(Target&, std::string_view)> StoreIn(Parse parse, Value Target::* member,
                                                         Inner... inner) {
  return [=](Target& target, std::string_view text) -> Status {
    auto parsed = parse(text);
    if (!parsed.ok()) return parsed.status();
    auto& field = MemberOf(target, member, inner...);
    using Type = typename StoredType<std::remove_reference_t<decltype(field)>>::Type;
    field = static_cast<Type>(*std::move(parsed));
    return {};
  };
}

/// A parser that takes any text.
inline StatusOr<std::string> AnyText(std::string_view text) { return std::string(text); }

/// Null when there is none.
template <typename Row>
[[nodiscard]] const Row* FindRow(const std::vector<Row>& table, std::string_view key) {
  const auto found = std::ranges::find_if(table, [&](const Row& row) { return row.key == key; });
  return found == table.end() ? nullptr : &*found;
}

/// Whether keys of the table lie below `group`: `retry_config` of `retry_config.max_attempts`.
template <typename Row>
[[nodiscard]] bool HasGroup(const std::vector<Row>& table, std::string_view group) {
  return std::ranges::any_of(table, [&](const Row& row) {
    return row.key.size() > group.size() && row.key.starts_with(group) &&
           row.key[group.size()] == '.';
  });
}

/// For a suggestion when a key is unknown.
template <typename Row>
[[nodiscard]] std::vector<std::string_view> KeysOf(const std::vector<Row>& table) {
  std::vector<std::string_view> keys;
  keys.reserve(table.size());
  for (const Row& row : table) keys.push_back(row.key);
  return keys;
}

}  // namespace sluice
