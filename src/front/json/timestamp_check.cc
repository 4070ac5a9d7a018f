// SPDX-License-Identifier: Apache-2.0
#include "front/json/timestamp_check.h"

#include <simdjson.h>

#include <cmath>
#include <string>

#include "absl/strings/numbers.h"
#include "front/json/json_reader.h"
#include "front/json/json_times.h"

namespace sluice::front {
namespace {

bool OverflowsSeconds(std::string_view duration) {
  constexpr double kSecondsEnd = 0x1p63;
  double seconds = 0;
  return absl::SimpleAtod(std::string(duration.substr(0, duration.find_first_of(".s"))),
                          &seconds) &&
         std::abs(seconds) >= kSecondsEnd;
}

Status CheckTimestampsIn(std::string_view name, const simdjson::dom::element& json,
                         const JsonType& type) {
  if (simdjson::dom::array array; json.get(array) == simdjson::SUCCESS) {
    for (const simdjson::dom::element each : array) {
      SLUICE_RETURN_IF_ERROR(CheckTimestampsIn(name, each, type));
    }
  } else if (simdjson::dom::object object; json.get(object) == simdjson::SUCCESS) {
    for (const auto& [key, value] : object) {
      const JsonField* const field = type.Find(key);
      if (field == nullptr || field->type == nullptr || field->is_map) continue;
      SLUICE_RETURN_IF_ERROR(CheckTimestampsIn(key, value, *field->type));
    }
  } else if (std::string_view text; json.get(text) == simdjson::SUCCESS) {
    if (type.form == JsonType::Form::kTimestamp && !ParseJsonTimestamp(text))
      return InvalidArgument("{}: {:?} is not a valid date and time", name, text);
    if (type.form == JsonType::Form::kDuration && OverflowsSeconds(text))
      return InvalidArgument("{}: {}", name, kDurationOverflows);
  }
  return {};
}

}  // namespace

Status CheckJsonTimestamps(std::string_view json, const JsonType& type) {
  simdjson::dom::parser parser;
  simdjson::dom::element root;
  if (json.size() > kJsonReaderBytesMax ||
      parser.parse(json.data(), json.size()).get(root) != simdjson::SUCCESS) {
    return {};
  }
  return CheckTimestampsIn("the JSON body", root, type);
}

}  // namespace sluice::front
