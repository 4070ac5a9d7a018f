// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the YAML of a configuration file and collects all errors in it, each with its position.
// What the keys mean is up to the caller.
//
// Threading: one thread. Failure: INVALID_ARGUMENT. Exceptions of libraries end here.

#include <yaml-cpp/yaml.h>

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/file_position.h"
#include "sluice/status.h"
#include "yaml/document.h"

namespace google::protobuf {
class Descriptor;
}  // namespace google::protobuf

namespace sluice::config {

class YamlReader {
 public:
  using OnRoot = std::function<void(const YAML::Node& root)>;
  /// Gets the path of a key from the root, such as `limits.queues_max`, and the key's position.
  using OnKey =
      std::function<void(const std::string& path, const YAML::Node&, const FilePosition&)>;
  /// Takes the text of a scalar. Its error is added at the scalar's position.
  using OnText = std::function<Status(const std::string&)>;

  explicit YamlReader(std::string_view file_name) : file_name_(file_name) {}

  /// Parses the text of a file, which must be one document, and calls `on_root`. Returns an error
  /// if that is not possible; otherwise all that were added with AddError, in the order of the
  /// file.
  Status Read(const std::string& yaml, const yaml::IsStorageKey& is_storage_key,
              const OnRoot& on_root);

  /// For a mistake that leaves the file usable.
  void AddWarning(const FilePosition& position, const std::string& text);
  /// Each begins with its position.
  [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }

  void AddError(const FilePosition& position, const std::string& text);
  /// Suggests the nearest of `known`.
  void AddUnknownKey(const FilePosition& position, std::string_view key,
                     const std::vector<std::string_view>& known);
  [[nodiscard]] std::size_t error_count() const { return error_count_; }

  [[nodiscard]] FilePosition PositionOf(const YAML::Mark& mark) const {
    return {file_name_, mark.line + 1, mark.column + 1};
  }

  /// Calls `on_key` for each key of a map; `prefix` is the path of the map, empty for the root.
  void ReadMap(const YAML::Node& node, const std::string& prefix, const OnKey& on_key);
  /// The text of a scalar. Adds an error for anything else; `form` is what to write instead.
  std::optional<std::string> ReadScalar(const YAML::Node& node, const std::string& path,
                                        std::string_view form);
  void ReadOne(const YAML::Node& node, const std::string& path, std::string_view form,
               const OnText& on_text);
  /// ReadOne for a scalar, or for each item of a list.
  void ReadEach(const YAML::Node& node, const std::string& path, std::string_view form,
                const OnText& on_text);
  /// A resource of the API as the JSON that front::ParseJson reads; nothing after an error.
  std::optional<std::string> ReadResource(const YAML::Node& node,
                                          const google::protobuf::Descriptor& type,
                                          const std::string& path);

 private:
  [[nodiscard]] Status Errors() const;

  const std::string file_name_;
  std::string_view yaml_;                   // during Read
  std::multimap<int, std::string> errors_;  // the first ones, by line
  std::size_t error_count_ = 0;
  std::vector<std::string> warnings_;
};

}  // namespace sluice::config
