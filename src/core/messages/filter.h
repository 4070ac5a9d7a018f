// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses and evaluates the filter of a subscription, which selects messages by their attributes.
//
//   attributes:lang AND -(attributes.name = "com" OR hasPrefix(attributes.name, "co"))
//
// Syntax:
//   attributes:K                  the message has the attribute K, even if its value is empty
//   attributes.K = "V"            the message has K, and its value is V
//   attributes.K != "V"           the opposite of `=`, so it is also true if K is missing
//   hasPrefix(attributes.K, "V")  the message has K, and its value begins with V
//   NOT x, -x                     negation, which binds tightest and may be repeated
//   AND, OR                       must be in capitals; mixing the two requires parentheses
// A key must be written as a string if it contains anything but ASCII letters, digits, `_` and `-`.
// Strings are in double quotes, and may contain the escapes \\ \" \n \t \r \xHH \OOO \uHHHH
// \UHHHHHHHH. The numbers in these escapes are Unicode code points.
//
// Threading: a filter is immutable after Parse.
// Failure: Parse returns an error. Matches cannot fail.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sluice/status.h"

namespace sluice::core {

inline constexpr std::size_t kFilterBytesMax = 256;

class MessageFilter {
 public:
  /// Returns the value of an attribute by its key, or nothing.
  using Attributes = absl::FunctionRef<std::optional<std::string_view>(std::string_view key)>;

  /// Creates a filter that matches everything, as an empty filter text does.
  MessageFilter() = default;

  /// Errors: INVALID_ARGUMENT if the text is longer than kFilterBytesMax or is not a valid filter.
  /// For a syntax error, the message gives the position of the first byte that is not valid.
  static StatusOr<MessageFilter> Parse(std::string_view text);

  [[nodiscard]] bool matches_everything() const { return steps_.empty(); }
  [[nodiscard]] bool Matches(Attributes attributes) const;

 private:
  friend class FilterParser;  // in filter.cc

  // The filter is stored in postfix order and evaluated on a stack. A condition pushes a boolean,
  // and an operator replaces its operands with the result.
  enum class Operation : std::uint8_t { kHas, kEquals, kHasPrefix, kNot, kAnd, kOr };
  struct Step {
    Operation operation;
    std::string key;    // the attribute that a condition tests
    std::string value;  // the string that kEquals and kHasPrefix compare with
  };
  static bool Holds(const Step& condition, Attributes attributes);

  std::vector<Step> steps_;
};

}  // namespace sluice::core
