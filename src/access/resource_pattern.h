// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which resources a role is bound to: `projects/shop` with all that lies below it,
// `projects/*/topics/orders-*`, or `*` for everything, the server itself included.
//
// Threading: immutable. The names that are compared are untrusted.

#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::access {

class ResourcePattern {
 public:
  /// Errors: INVALID_ARGUMENT for a text that is neither `*` nor begins with `projects/`, and for
  /// an empty part of it.
  static StatusOr<ResourcePattern> Parse(std::string_view text);
  /// Exactly this resource and all below it.
  static ResourcePattern Of(std::string resource) {
    return ResourcePattern(std::move(resource), /*has_wildcard=*/false);
  }

  /// `resource`: a name, or empty for the server itself.
  [[nodiscard]] bool Covers(std::string_view resource) const;
  /// Whether some resource is covered by both patterns.
  [[nodiscard]] bool Overlaps(const ResourcePattern& other) const;
  [[nodiscard]] const std::string& text() const { return text_; }
  friend bool operator==(const ResourcePattern&, const ResourcePattern&) = default;

 private:
  ResourcePattern(std::string text, bool has_wildcard)
      : text_(std::move(text)), has_wildcard_(has_wildcard) {}

  std::string text_;
  bool has_wildcard_;
};

/// Removes the first segment from `name` and returns it.
std::string_view TakeSegment(std::string_view* name);

/// Whether `text` fits `pattern`, in which each `*` stands for any number of characters.
[[nodiscard]] bool FitsWildcards(std::string_view text, std::string_view pattern);

}  // namespace sluice::access
