// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the fields of a credentials file. The first error is kept, so that a whole object can be
// read before it is checked.
//
// Threading: one thread.
// Ownership: refers to the object.
// Failure: INVALID_ARGUMENT with the name of the field, never its value.

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "sluice/status.h"

namespace sluice::gcp {

class JsonFields {
 public:
  explicit JsonFields(const nlohmann::json& object) : object_(object) {}

  /// A string that is required and not empty.
  std::string Text(const char* name);
  /// Empty if the field is missing or null.
  std::string OptionalText(const char* name);
  /// A URL to which secrets are sent: it must begin with https, except on this machine.
  std::string SecretUrl(const char* name);
  std::vector<std::string> OptionalTexts(const char* name);
  std::int64_t OptionalNumber(const char* name, std::int64_t otherwise, std::int64_t min,
                              std::int64_t max);
  /// True or false, required.
  bool Flag(const char* name);
  /// An object; empty if the field is missing.
  nlohmann::json OptionalObject(const char* name);

  /// The first error.
  [[nodiscard]] const Status& status() const { return status_; }

 private:
  /// Null if the field is missing or null.
  const nlohmann::json* Find(const char* name) const;
  void Fail(Status error);

  const nlohmann::json& object_;
  Status status_;
};

}  // namespace sluice::gcp
