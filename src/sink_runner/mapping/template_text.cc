// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/template_text.h"

#include <absl/container/inlined_vector.h>
#include <absl/strings/match.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>

#include "base/nearest.h"
#include "base/text.h"
#include "sink_runner/mapping/json_text.h"
#include "sink_runner/options/blank.h"

namespace sluice::sink_runner {
namespace {

using Encoding = TemplateText::Encoding;
constexpr std::string_view kJsonOrNull = "json-or-null";

std::optional<Encoding> EncodingByName(std::string_view name) {
  if (name == "raw") return Encoding::kRaw;
  if (name == "url") return Encoding::kUrl;
  if (name == "json" || name == kJsonOrNull) return Encoding::kJson;
  return std::nullopt;
}

std::vector<std::string> SplitPath(std::string_view name) {
  for (const char* const map : {"attributes", "headers"}) {
    const std::string prefix = fmt::format("@message.{}.", map);
    // The rest of the placeholder is one name.
    if (name.starts_with(prefix)) return {"@message", map, std::string(name.substr(prefix.size()))};
  }
  std::vector<std::string> path;
  for (std::size_t begin = 0;;) {
    const std::size_t dot = name.find('.', begin);
    path.emplace_back(name.substr(begin, dot == std::string_view::npos ? dot : dot - begin));
    if (dot == std::string_view::npos) return path;
    begin = dot + 1;
  }
}

const nlohmann::json* Find(const nlohmann::json& record, const std::vector<std::string>& path) {
  const nlohmann::json* at = &record;
  for (const std::string& step : path) {
    if (at->is_object()) {
      const auto found = at->find(step);
      if (found == at->end()) return nullptr;
      at = &*found;
      continue;
    }
    const auto index = ParseNumber<std::size_t>(step);
    if (!at->is_array() || !index || *index >= at->size()) return nullptr;
    at = &(*at)[*index];
  }
  return at;
}

/// Suggests only a field that is nearly `name`, so that the error reveals nothing of the record.
std::string SuggestField(const nlohmann::json& record, const std::string& name) {
  constexpr std::size_t kEditsMax = 2;
  if (!record.is_object()) return {};
  std::vector<std::string_view> similar;
  for (auto field = record.begin(); field != record.end(); ++field) {
    const std::string& key = field.key();
    if (absl::EqualsIgnoreCase(key, name)) return fmt::format("; did you mean {}?", key);
    const auto [shorter, longer] = std::minmax({key.size(), name.size()});
    if (longer > kEditsMax && longer - shorter <= kEditsMax) similar.push_back(key);
  }
  return DidYouMean(name, similar);
}

/// Whether a value between these two pieces of valid JSON is a member of an object or array.
bool EncloseMember(std::string_view before, std::string_view after) {
  const std::size_t last = before.find_last_not_of(kBlank);
  const std::size_t next = after.find_first_not_of(kBlank);
  return last != std::string_view::npos && absl::StrContains(":[,", before[last]) &&
         next != std::string_view::npos && absl::StrContains(",]}", after[next]);
}

}  // namespace

bool TemplateText::IsEncoding(std::string_view name) { return EncodingByName(name).has_value(); }

StatusOr<TemplateText> TemplateText::Parse(std::string_view text, Encoding encoding) {
  TemplateText result;
  Part part;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '$') {
      part.text.push_back(text[i]);
      continue;
    }
    const char next = i + 1 < text.size() ? text[i + 1] : '\0';
    if (next == '$') {
      part.text.push_back('$');
      ++i;
      continue;
    }
    const std::size_t end = text.find('}', i);
    if (next != '{' || end == std::string_view::npos) {
      return InvalidArgument(
          "column {}: a dollar sign begins ${{field}}; write $$ for a literal one", i + 1);
    }
    std::string_view place = text.substr(i + 2, end - i - 2);
    part.encoding = i == 0 && encoding == Encoding::kUrl ? Encoding::kRaw : encoding;
    if (const std::size_t bar = place.find('|'); bar != std::string_view::npos) {
      const std::optional<Encoding> named = EncodingByName(place.substr(bar + 1));
      if (!named) {
        return InvalidArgument("column {}: \"{}\" is not one of raw, url, json, json-or-null",
                               i + 1, place.substr(bar + 1));
      }
      part.encoding = *named;
      part.names_encoding = true;
      part.allows_null = place.substr(bar + 1) == kJsonOrNull;
      place = place.substr(0, bar);
    }
    // Names of columns may end with a dot: "Order no."
    part.path = place.size() > 1 && place.ends_with('.') ? std::vector{std::string(place)}
                                                         : SplitPath(place);
    if (std::any_of(part.path.begin(), part.path.end(),
                    [](const std::string& step) { return step.empty(); })) {
      return InvalidArgument("column {}: \"{}\" is not a valid field name", i + 1, place);
    }
    part.name = std::string(place);
    result.parts_.push_back(std::move(part));
    part = Part{};
    i = end;
  }
  if (!part.text.empty()) result.parts_.push_back(std::move(part));
  return result;
}

Status TemplateText::TreatAs(BodySyntax syntax) {
  syntax_ = syntax;
  std::vector<std::string_view> literals;
  literals.reserve(parts_.size() + 1);
  for (const Part& part : parts_) literals.push_back(part.text);
  if (parts_.empty() || !parts_.back().name.empty()) literals.emplace_back();
  const std::vector<FieldPlace> places = FindPlaces(syntax, literals);
  for (std::size_t at = 0; at < places.size(); ++at) {
    Part& part = parts_[at];
    const FieldPlace place = places[at];
    const bool is_outside_strings =
        IsJsonValue(place) || (syntax == BodySyntax::kJsonOrText && place == FieldPlace::kText);
    part.is_json_member = is_outside_strings && EncloseMember(literals[at], literals[at + 1]);
    if (part.names_encoding && part.encoding == Encoding::kRaw) continue;
    if (place == FieldPlace::kFormPairs && part.encoding != Encoding::kUrl) {
      return InvalidArgument(
          "the Content-Type is that of a form, but ${{{0}}} is not part of a pair name=value; if "
          "the field is already encoded, write ${{{0}|raw}}",
          part.name);
    }
    part.place = place;
  }
  return {};
}

const nlohmann::json* TemplateText::Part::ValueIn(const nlohmann::json& record) const {
  const nlohmann::json* const nested = Find(record, path);
  return nested != nullptr ? nested : Find(record, {name});
}

StatusOr<const nlohmann::json*> TemplateText::Part::RequireValueIn(
    const nlohmann::json& record) const {
  const nlohmann::json* const value = ValueIn(record);
  if (value == nullptr) {
    const nlohmann::json* const outermost = Find(record, {path.front()});
    if (outermost != nullptr && outermost->is_null()) {
      return InvalidArgument("the record's field \"{}\" is missing, because \"{}\" is null", name,
                             path.front());
    }
    return InvalidArgument("the record's field \"{}\" is missing{}", name,
                           SuggestField(record, name));
  }
  if (!value->is_null() || allows_null) return value;
  return InvalidArgument(
      "the record's field \"{}\" is null{}", name,
      is_json_member ? fmt::format("; to send null, write ${{{}|{}}}", name, kJsonOrNull) : "");
}

StatusOr<std::string> TemplateText::Fill(const nlohmann::json& record,
                                         std::vector<Insertion>* insertions) const {
  std::string out;
  absl::InlinedVector<InsertedValue, 8> json_values;
  for (const Part& part : parts_) {
    out += part.text;
    if (part.name.empty()) continue;
    SLUICE_ASSIGN_OR_RETURN(const nlohmann::json* const value, part.RequireValueIn(record));
    const bool is_text = value->is_string() && (part.encoding != Encoding::kJson ||
                                                part.place == FieldPlace::kJsonString);
    const std::string serialized = is_text ? std::string() : DumpJson(*value);
    const std::string& text = is_text ? value->get_ref<const std::string&>() : serialized;
    // The key and headers of a record from Kafka may be any bytes.
    if (part.place != FieldPlace::kJsonString && HasHalfCharacter(text) &&
        part.path.front() != "@message") {
      return HalfCharacterIn(part.name);
    }
    const std::size_t begin = out.size();
    if (insertions != nullptr) {
      const bool is_empty = value->is_string() && value->get_ref<const std::string&>().empty();
      insertions->push_back({part.name, part.encoding, begin, is_empty});
    }
    if (part.encoding == Encoding::kUrl) {
      AppendPercentEncoded(text, kUnreservedMarks, &out);
    } else {
      SLUICE_RETURN_IF_ERROR(AppendField(syntax_, part.place, part.name, text, &out));
    }
    if (!IsJsonValue(part.place) || part.encoding == Encoding::kJson) continue;
    json_values.push_back({.field = part.name,
                           .place = part.place,
                           .begin = begin,
                           .end = out.size(),
                           .is_serialized = !is_text && part.encoding != Encoding::kUrl});
  }
  for (const InsertedValue& each : json_values) SLUICE_RETURN_IF_ERROR(CheckJsonValue(out, each));
  return out;
}

std::string TemplateText::Sample(std::string_view stand_in) const {
  std::string out;
  for (const Part& part : parts_) out.append(part.text).append(part.name.empty() ? "" : stand_in);
  return out;
}

std::string_view TemplateText::prefix() const {
  return parts_.empty() ? std::string_view() : parts_.front().text;
}

std::vector<std::string_view> TemplateText::fields() const {
  std::vector<std::string_view> names;
  for (const Part& part : parts_) {
    if (!part.name.empty()) names.push_back(part.name);
  }
  return names;
}

bool TemplateText::has_only_json_fields() const {
  return std::ranges::all_of(parts_, [](const Part& part) {
    return part.name.empty() || part.encoding == Encoding::kJson;
  });
}

std::optional<Encoding> TemplateText::sole_encoding() const {
  if (parts_.size() != 1 || !parts_.front().text.empty()) return std::nullopt;
  return parts_.front().encoding;
}

bool TemplateText::AreAllNull(const nlohmann::json& record) const {
  return !is_fixed() && std::ranges::all_of(parts_, [&](const Part& part) {
    if (part.name.empty()) return true;
    const nlohmann::json* const value = part.ValueIn(record);
    return value != nullptr && value->is_null();
  });
}

std::optional<std::string_view> TemplateText::misplaced_null_field() const {
  for (const Part& part : parts_) {
    if (part.allows_null && !part.is_json_member) return part.name;
  }
  return std::nullopt;
}

bool TemplateText::is_fixed() const {
  return std::all_of(parts_.begin(), parts_.end(), [](const Part& p) { return p.name.empty(); });
}

}  // namespace sluice::sink_runner
