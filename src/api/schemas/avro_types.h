// SPDX-License-Identifier: Apache-2.0
#pragma once

// The types of a parsed Avro definition, which validate messages in both encodings and read those
// in binary.
//
// Threading: immutable.
// Failure: INVALID_ARGUMENT naming the path in the message and the expected value.

#include <cstddef>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sluice/status.h"

namespace sluice::api {

enum class AvroKind {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kRecord,
  kEnum,
  kFixed,
  kArray,
  kMap,
  kUnion
};

struct AvroType {
  AvroKind kind = AvroKind::kNull;
  std::string name;                // full name, which selects the branch of a union in JSON
  std::vector<std::string> words;  // names of the fields of a record, or symbols of an enum
  std::vector<std::size_t> parts;  // types of fields, branches, or the items or values
  std::size_t bytes = 0;           // size of a fixed
  /// Indexes of fields, symbols and branches by name, since a message may have a million values.
  absl::flat_hash_map<std::string, std::size_t> positions;
};

/// The first element is the type of the message. `parts` are indexes of this vector.
using AvroTypes = std::vector<AvroType>;

/// Requires: `definition` has at most kSchemaBytesMax bytes. Errors: INVALID_ARGUMENT.
StatusOr<AvroTypes> ReadAvroTypes(std::string_view definition);

/// Validates a message in Avro's binary encoding, without a header.
Status ValidateAvroBinary(const AvroTypes& types, std::string_view data);

/// Reads such a message as plain JSON: a union is its value without the name of the branch, bytes
/// are a string with a character for each, and floating-point numbers that JSON lacks are null.
StatusOr<nlohmann::json> ReadAvroBinary(const AvroTypes& types, std::string_view data);

/// Validates a message in Avro's JSON encoding. Missing and unknown fields are errors, and a value
/// of a union must name its branch. Integers may be written as 1.0, and are valid for float and
/// double.
Status ValidateAvroJson(const AvroTypes& types, std::string_view data);

/// The current position in a message, such as `.a[3].b`, for errors.
class AvroPath {
 public:
  class Scope {
   public:
    Scope(AvroPath* path, std::string_view step) : path_(*path), length_(path->text_.size()) {
      path_.text_ += step;
      ++path_.depth_;
    }
    ~Scope() {
      path_.text_.resize(length_);
      --path_.depth_;
    }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    AvroPath& path_;
    std::size_t length_;
  };

  [[nodiscard]] int depth() const { return depth_; }
  [[nodiscard]] Status Error(std::string_view what) const {
    return InvalidArgument("the message does not match its schema at {}: {}",
                           text_.empty() ? "its top" : text_, what);
  }

 private:
  std::string text_;
  int depth_ = 0;
};

}  // namespace sluice::api
