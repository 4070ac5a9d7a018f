// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sluice's own options of a queue as ordinary settings. They are stored in header overrides, most
// as one word of several. One table gives their keys in the configuration file, their flags and
// what `sluice queues show` prints. The core decides which values are valid.
//
// Pure functions; any thread. Failure: INVALID_ARGUMENT, which the caller prefixes with the key or
// flag.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/tasks/target.h"
#include "sluice/status.h"

namespace sluice::config {

struct HeaderOption {
  /// How the header stores the option.
  enum class Kind : std::uint8_t {
    kValue,   // `word=VALUE`
    kList,    // `word=A,B`; the file may have a list
    kSwitch,  // `word`, if it is true
    kMode,    // `on` or `off`
    kWhole,   // as its whole value
  };

  std::string_view key;   // in an entry of `queues`
  std::string_view flag;  // without dashes
  std::string_view header;
  std::string_view word;
  Kind kind;
  std::string_view form;
  std::string_view help;
};

[[nodiscard]] std::span<const HeaderOption> HeaderOptions();

/// Values for rows of the table, so in its order. An empty value clears the option.
using HeaderOptionValues = std::map<const HeaderOption*, std::string>;

/// The value for what a user wrote. `default` gives an empty one, except for kWhole: a secret may
/// have that name.
[[nodiscard]] StatusOr<std::string> ParseHeaderOption(const HeaderOption& option,
                                                      std::string_view text);

/// The options that `overrides` set, whether or not their values are valid.
[[nodiscard]] HeaderOptionValues ReadHeaderOptions(const std::vector<core::Header>& overrides);

/// Keeps all other headers and words, including unknown ones, and their order. Removes a header
/// with its last word.
[[nodiscard]] std::vector<core::Header> WithHeaderOptions(std::vector<core::Header> overrides,
                                                          const HeaderOptionValues& values);

/// The words of the header `name` for which `after` has no value at all, including unknown ones.
[[nodiscard]] std::vector<std::string> RemovedWords(std::string_view name,
                                                    const std::vector<core::Header>& before,
                                                    const std::vector<core::Header>& after);

/// A warning if `name` begins with `Sluice-` but is none of Sluice's headers; otherwise empty.
[[nodiscard]] std::string UnknownHeaderWarning(std::string_view name);

}  // namespace sluice::config
