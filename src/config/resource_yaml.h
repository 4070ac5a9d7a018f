// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts a resource from YAML to the JSON that front::ParseJson reads. The message descriptor has
// the type of each value, so that durations may have any unit and errors have a position. Keys
// without a value are unset.
//
// Threading: one thread. Failure: reports errors to a function; the result is not valid then.

#include <yaml-cpp/yaml.h>

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>

namespace google::protobuf {
class Descriptor;
class FieldDescriptor;
}  // namespace google::protobuf

namespace sluice::config {

class ResourceYaml {
 public:
  using Report = std::function<void(const YAML::Mark&, const std::string&)>;

  explicit ResourceYaml(Report report) : report_(std::move(report)) {}

  /// `path` is the name of the resource in error messages.
  nlohmann::json Read(const YAML::Node& node, const google::protobuf::Descriptor& type,
                      const std::string& path);

 private:
  using Field = google::protobuf::FieldDescriptor;

  bool CountValue(const YAML::Node& node, const std::string& path);
  nlohmann::json ReadObject(const YAML::Node& node, const google::protobuf::Descriptor& type,
                            const std::string& path);
  nlohmann::json ReadField(const YAML::Node& node, const Field& field, const std::string& path);
  nlohmann::json ReadMap(const YAML::Node& node, const Field& value, const std::string& path);
  nlohmann::json ReadOne(const YAML::Node& node, const Field& field, const std::string& path);
  nlohmann::json ReadScalar(const std::string& text, const YAML::Node& node, const Field& field,
                            const std::string& path);

  Report report_;
  std::int64_t values_ = 0;  // limited, because YAML aliases can expand to any number
};

}  // namespace sluice::config
