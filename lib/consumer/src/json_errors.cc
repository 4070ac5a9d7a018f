// SPDX-License-Identifier: Apache-2.0
//
// Finds what is wrong with a value that a type's from_json rejects or truncates.

#include <cmath>
#include <cstdint>
#include <optional>

#include "base/json_codec.h"
#include "sluice/consumer/json.h"

namespace sluice::consumer::internal {
namespace {

using Json = nlohmann::json;
using Pointer = Json::json_pointer;

// The search converts the value many times.
constexpr std::size_t kSearchBytesMax = 16 << 10;
constexpr int kSearchTriesMax = 300;

/// The library's exceptions do not say which field has the wrong type. So the search removes all
/// fields, and restores them one by one as the conversion asks for them, until it fails in another
/// way.
class FieldSearch {
 public:
  FieldSearch(const Json& whole, const Conversion& convert) : whole_(whole), convert_(convert) {}

  /// JSON Pointer; empty if the value as a whole is wrong, or the search takes too long.
  std::string Find() {
    Pointer at;
    while (const std::optional<Pointer> deeper = Step(at)) at = *deeper;
    return at.to_string();
  }

 private:
  struct Attempt {
    bool is_ok = false;
    std::string missing_key = {};  // that the conversion asked for
    [[nodiscard]] bool has_wrong_value() const { return !is_ok && missing_key.empty(); }
  };

  /// Converts the value with `part` at the position `at`.
  Attempt Try(const Pointer& at, const Json& part) {
    if (++tries_ > kSearchTriesMax) return {.is_ok = true};
    Json changed = whole_;
    changed[at] = part;
    try {
      convert_(changed);
      return {.is_ok = true};
    } catch (const Json::out_of_range& exception) {
      constexpr int kKeyNotFound = 403;
      const std::string_view what = exception.what();  // "... key 'NAME' not found"
      const std::size_t begin = what.find('\'');
      const std::size_t end = what.rfind('\'');
      if (exception.id != kKeyNotFound || begin >= end) return {};
      return {.missing_key = std::string(what.substr(begin + 1, end - begin - 1))};
    } catch (...) {
      return {};
    }
  }

  std::optional<Pointer> Step(const Pointer& at) {
    const Json& full = whole_.at(at);
    if (full.is_object()) return InObject(at, full);
    if (full.is_array()) return InArray(at, full);
    return std::nullopt;
  }

  std::optional<Pointer> InObject(const Pointer& at, const Json& full) {
    Json part = Json::object();
    std::string last;
    for (;;) {
      const Attempt attempt = Try(at, part);
      if (attempt.has_wrong_value()) {
        return last.empty() ? std::nullopt : std::optional(at / last);
      }
      const auto wanted = full.find(attempt.missing_key);
      if (attempt.is_ok || wanted == full.end() || part.contains(attempt.missing_key)) break;
      last = attempt.missing_key;
      part[last] = *wanted;
    }
    for (const auto& [key, value] : full.items()) {  // optional fields
      if (part.contains(key)) continue;
      Json more = part;
      more[key] = value;
      if (Try(at, more).has_wrong_value()) return at / key;
    }
    return std::nullopt;
  }

  std::optional<Pointer> InArray(const Pointer& at, const Json& full) {
    if (!Try(at, Json::array()).is_ok) return std::nullopt;
    for (std::size_t i = 0; i < full.size(); ++i) {
      if (!Try(at, Json::array({full[i]})).is_ok) return at / i;
    }
    return std::nullopt;
  }

  const Json& whole_;
  const Conversion& convert_;
  int tries_ = 0;
};

/// Whether `small` is what remains of `number` in an integer type of fewer bits.
bool IsTruncated(std::uint64_t number, std::uint64_t small) {
  for (const int bits : {8, 16, 32}) {
    const std::uint64_t low = number & ((std::uint64_t{1} << bits) - 1);
    const std::uint64_t sign = std::uint64_t{1} << (bits - 1);
    if (small == low || small == (low ^ sign) - sign) return true;
  }
  return false;
}

bool IsNegative(const Json& integer) {
  return !integer.is_number_unsigned() && integer.get<std::int64_t>() < 0;
}

bool IsSameNumber(const Json& json, const Json& converted) {
  if (json.is_number_float()) {
    const auto number = json.get<double>();
    if (converted.is_number_float()) return std::isfinite(converted.get<double>());
    // Conversion to an integer drops the fraction.
    return std::abs(std::trunc(number) - converted.get<double>()) <= std::abs(number) * 1e-15;
  }
  if (converted.is_number_float()) return true;
  const auto number = json.get<std::uint64_t>();
  const auto small = converted.get<std::uint64_t>();
  return number == small ? IsNegative(json) == IsNegative(converted) : !IsTruncated(number, small);
}

Status CheckNumbersAt(const Json& json, const Json& converted, const Pointer& at) {
  if (json.is_number() && converted.is_number()) {
    if (IsSameNumber(json, converted)) return absl::OkStatus();
    return InvalidArgument("{}: {} does not fit the type of the field", at.to_string(),
                           SerializeJson(json));
  }
  if (json.is_array() && converted.is_array() && json.size() == converted.size()) {
    for (std::size_t i = 0; i < json.size(); ++i) {
      if (json[i].is_primitive() && !json[i].is_number()) continue;
      SLUICE_RETURN_IF_ERROR(CheckNumbersAt(json[i], converted[i], at / i));
    }
  }
  if (json.is_object() && converted.is_object()) {
    for (const auto& [key, value] : converted.items()) {
      if (value.is_primitive() && !value.is_number()) continue;
      const auto original = json.find(key);
      if (original == json.end()) continue;
      SLUICE_RETURN_IF_ERROR(CheckNumbersAt(*original, value, at / key));
    }
  }
  return absl::OkStatus();
}

}  // namespace

Status ConversionError(const Json& json, std::string_view what, const Conversion& convert) {
  std::string field;
  if (SerializeJsonLossy(json).size() <= kSearchBytesMax) {
    field = FieldSearch(json, convert).Find();
  }
  // "type must be number, ..." of "[json.exception.type_error.302] type must be number, ..."
  if (what.starts_with("[json.exception.")) what.remove_prefix(what.find(' ') + 1);
  if (field.empty()) return InvalidArgument("the data does not fit its type: {}", what);
  return InvalidArgument("the data does not fit its type at {}: {}", field, what);
}

Status CheckNumbers(const Json& json, const Json& converted) {
  return CheckNumbersAt(json, converted, Pointer());
}

}  // namespace sluice::consumer::internal
