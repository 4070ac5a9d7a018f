// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses a YAML file, and finds the mistakes that would drop a setting without a syntax error.
// yaml-cpp accepts much that is not YAML, such as a quote that never closes, so use LoadDocument
// instead of YAML::Load. What the keys mean is up to the caller.
//
// Threading: pure functions. Failure: in Document::error; exceptions of the parser end here.

#include <yaml-cpp/yaml.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace sluice::yaml {

/// Warnings beyond this number are left out.
inline constexpr std::size_t kWarningsMax = 20;
/// The most text that aliases may repeat. Otherwise a small file could exhaust the memory.
inline constexpr std::size_t kAliasBytesMax = std::size_t{256} << 20;

struct Mistake {
  YAML::Mark mark;  // null if the parser names no position
  std::string text;
};

struct Document {
  YAML::Node root;
  /// If this is set, the file must not be used.
  std::optional<Mistake> error;
  /// Where `root` is probably not what the author meant.
  std::vector<Mistake> warnings;
  /// Set if the file goes on after `root`. The caller decides whether that is an error.
  std::optional<Mistake> second_document;
};

/// Tells whether a key, such as `backup.to`, names a place in which data is stored. Correcting such
/// a value leaves the data behind, so the messages say where to look for it.
using IsStorageKey = std::function<bool(const std::string& key)>;

/// Requires: `text` is UTF-8 and has passed CheckYamlNesting.
[[nodiscard]] Document LoadDocument(std::string_view text, const IsStorageKey& is_storage_key);

}  // namespace sluice::yaml
