// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the definition of a request or a response needs. README.md has the rules.

#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>

namespace sluice::responses {

/// Returns the value of an optional list, map or object, or an empty one.
template <typename T>
const T& OrEmpty(const std::optional<T>& field) {
  static const T empty{};
  return field ? *field : empty;
}

}  // namespace sluice::responses

/// Ends the definition of a request or a response, and lists its fields for json.h. A response
/// keeps the fields of a later release in `unknown_fields`, so that `--json` still prints them.
#define SLUICE_RESPONSE_FIELDS(...)                                               \
  void VisitFields(const auto& visit) { visit(#__VA_ARGS__, __VA_ARGS__); }       \
  void VisitFields(const auto& visit) const { visit(#__VA_ARGS__, __VA_ARGS__); } \
  std::shared_ptr<const nlohmann::json> unknown_fields = nullptr
