// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/body_syntax.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>

#include <algorithm>
#include <cstdint>

#include "base/text.h"
#include "base/text_encoding.h"
#include "sink_runner/mapping/form_body.h"
#include "sink_runner/mapping/json_text.h"
#include "sink_runner/options/blank.h"

namespace sluice::sink_runner {
namespace {

using Literals = std::span<const std::string_view>;

/// The characters that end a number, `true` or `false`. The last separates the texts of RFC 7464.
constexpr std::string_view kJsonDelimiters = ",:[]{}\" \t\r\n\x1e";
/// The characters of a URL's query that mean nothing in a form. Some parsers split at `;`.
constexpr std::string_view kFormNameMarks = "-_.~!$'()*,/:?@";
constexpr std::string_view kFormValueMarks = "-_.~!$'()*,/:?@=";

bool HasText(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

bool IsOnlyAField(Literals literals) {
  return literals.size() == 2 && IsBlank(literals[0]) && IsBlank(literals[1]);
}

std::vector<FieldPlace> FindJsonPlaces(Literals literals, FieldPlace outside_strings) {
  std::vector<FieldPlace> places;
  bool is_in_string = false;
  for (const std::string_view text : literals.first(literals.size() - 1)) {
    for (std::size_t i = 0; i < text.size(); ++i) {
      if (text[i] == '"') is_in_string = !is_in_string;
      if (text[i] == '\\') ++i;  // skips the escaped character
    }
    places.push_back(is_in_string ? FieldPlace::kJsonString : outside_strings);
  }
  return places;
}

std::vector<FieldPlace> FindFormPlaces(Literals literals) {
  if (IsOnlyAField(literals)) return {FieldPlace::kText};
  std::vector<FieldPlace> places;
  bool is_in_value = false;
  for (const std::string_view text : literals) {
    for (const char c : text) {
      // The fields since the last `&` or `=` turn out to be in a name.
      if (c == '=') std::ranges::replace(places, FieldPlace::kText, FieldPlace::kFormName);
      if (c == '&') std::ranges::replace(places, FieldPlace::kText, FieldPlace::kFormPairs);
      is_in_value = c == '=' || (is_in_value && c != '&');
    }
    places.push_back(is_in_value ? FieldPlace::kFormValue : FieldPlace::kText);
  }
  places.pop_back();  // no field follows the last text
  std::ranges::replace(places, FieldPlace::kText, FieldPlace::kFormPairs);
  return places;
}

/// Returns the place after the first character of `rest`.
FieldPlace NextXmlPlace(FieldPlace place, std::string_view rest) {
  using enum FieldPlace;
  switch (place) {
    case kXmlText:
      if (rest.starts_with("<![CDATA[")) return kXmlCdata;
      if (rest.starts_with("<!--")) return kXmlComment;
      return rest.starts_with('<') ? kXmlName : place;
    case kXmlName:
      if (rest.starts_with('"')) return kXmlInDoubleQuotes;
      if (rest.starts_with('\'')) return kXmlInSingleQuotes;
      return rest.starts_with('>') ? kXmlText : place;
    case kXmlInDoubleQuotes:
      return rest.starts_with('"') ? kXmlName : place;
    case kXmlInSingleQuotes:
      return rest.starts_with('\'') ? kXmlName : place;
    case kXmlCdata:
      return rest.starts_with("]]>") ? kXmlText : place;
    default:
      return rest.starts_with("-->") ? kXmlText : place;
  }
}

std::vector<FieldPlace> FindXmlPlaces(Literals literals) {
  std::vector<FieldPlace> places;
  FieldPlace place = FieldPlace::kXmlText;
  bool has_element = false;
  for (std::string_view rest : literals) {
    for (; !rest.empty(); rest.remove_prefix(1)) {
      has_element |= place == FieldPlace::kXmlText && rest.starts_with('<') &&
                     !rest.starts_with("<?") && !rest.starts_with("<!");
      place = NextXmlPlace(place, rest);
    }
    places.push_back(place);
  }
  places.pop_back();  // no field follows the last text
  if (places.size() == 1 && !has_element) return {FieldPlace::kText};
  return places;
}

/// XML has no way to write most control characters, not even as references.
bool HasOnlyXmlCharacters(std::string_view text) {
  const auto is_control = [](char c) {
    return static_cast<unsigned char>(c) < ' ' && c != '\t' && c != '\n' && c != '\r';
  };
  return std::ranges::none_of(text, is_control) && IsUtf8(text) && !HasText(text, "\xEF\xBF\xBE") &&
         !HasText(text, "\xEF\xBF\xBF");
}

/// Returns what to write for `c` after `body`, or nothing if it can stand for itself. A parser
/// turns CR into LF and, in an attribute, both of these and tabs into spaces.
std::string_view XmlEscape(FieldPlace place, char c, std::string_view body) {
  const bool ends_cdata = c == '>' && body.ends_with("]]");
  if (place == FieldPlace::kXmlCdata) {
    if (ends_cdata) return "]]><![CDATA[>";
    return c == '\r' ? "]]>&#13;<![CDATA[" : "";
  }
  if (c == '&') return "&amp;";
  if (c == '<') return "&lt;";
  if (c == '\r') return "&#13;";
  if (place == FieldPlace::kXmlText) return ends_cdata ? "&gt;" : "";
  if (c == '\t') return "&#9;";
  if (c == '\n') return "&#10;";
  if (place == FieldPlace::kXmlInDoubleQuotes) return c == '"' ? "&quot;" : "";
  return c == '\'' ? "&apos;" : "";
}

/// Whether `text` can begin or continue the name of an element or attribute after `body`.
bool FitsXmlName(std::string_view text, std::string_view body) {
  const auto may_begin = [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return absl::ascii_isalpha(byte) || c == '_' || byte >= 0x80;
  };
  const auto may_continue = [&may_begin](char c) {
    return may_begin(c) || absl::ascii_isdigit(static_cast<unsigned char>(c)) || c == '-' ||
           c == '.' || c == ':';
  };
  const bool continues = !body.empty() && may_continue(body.back());
  return (continues || (!text.empty() && may_begin(text.front()))) &&
         std::ranges::all_of(text, may_continue);
}

/// Two hyphens in a row are allowed only at the ends of a comment.
bool FitsXmlComment(std::string_view text, std::string_view body) {
  const bool follows_hyphen = body.ends_with('-') && !body.ends_with("<!--");
  return !HasText(text, "--") && !text.ends_with('-') && !(follows_hyphen && text.starts_with('-'));
}

/// Whether `text` has the parameter `name`, and with another value than UTF-8.
bool NamesOtherEncoding(std::string_view text, std::string_view name) {
  return HasText(text, name) && !HasText(text, "utf-8") && !HasText(text, "utf8");
}

BodySyntax XmlSyntaxOf(std::string_view content_type, const std::string& sample) {
  const std::string declaration = absl::AsciiStrToLower(sample.substr(0, sample.find('>')));
  const bool is_declared =
      HasText(declaration, "<?xml ") && NamesOtherEncoding(declaration, "encoding");
  return is_declared || NamesOtherEncoding(content_type, "charset") ? BodySyntax::kXmlInAscii
                                                                    : BodySyntax::kXml;
}

Status AppendXmlField(bool is_ascii, FieldPlace place, std::string_view field,
                      std::string_view text, std::string* body) {
  if (!HasOnlyXmlCharacters(text)) {
    return InvalidArgument("the record's field \"{}\" has a character that XML does not allow",
                           field);
  }
  if (place == FieldPlace::kXmlName && !FitsXmlName(text, *body)) {
    return InvalidArgument(
        "the record's field \"{0}\" is inside a tag, but is not an XML name; put quotes around the "
        "value of an attribute, or write ${{{0}|raw}} to insert markup",
        field);
  }
  if (place == FieldPlace::kXmlComment && !FitsXmlComment(text, *body)) {
    return InvalidArgument(
        "the record's field \"{0}\" has hyphens that could end its XML comment; move the field out "
        "of the comment, or write ${{{0}|raw}}",
        field);
  }
  const bool has_escapes = place != FieldPlace::kXmlName && place != FieldPlace::kXmlComment;
  for (std::size_t length = 0; !text.empty(); text.remove_prefix(length)) {
    length = is_ascii ? Utf8Length(text) : 1;
    const std::string_view escape = has_escapes ? XmlEscape(place, text.front(), *body) : "";
    if (!escape.empty()) {
      body->append(escape);
    } else if (length == 1) {
      body->push_back(text.front());
    } else if (has_escapes) {
      const std::string reference = fmt::format("&#{};", std::uint32_t{CodePoint(text)});
      body->append(place == FieldPlace::kXmlCdata ? "]]>" + reference + "<![CDATA[" : reference);
    } else {
      return InvalidArgument(
          "the record's field \"{}\" is not ASCII, which an XML name or comment must be unless the "
          "body's encoding is UTF-8",
          field);
    }
  }
  return {};
}

bool IsJsonDelimiter(char c) {
  // Most characters are digits.
  return !absl::ascii_isdigit(static_cast<unsigned char>(c)) &&
         kJsonDelimiters.find(c) != std::string_view::npos;
}

/// Recognizes the usual numbers, such as `-12.50`, faster than a parser can start.
bool IsPlainJsonNumber(std::string_view text) {
  constexpr std::size_t kLengthMax = 32;  // far below what overflows a double
  const auto is_digits = [](std::string_view part) {
    return !part.empty() && std::ranges::all_of(part, [](char c) { return c >= '0' && c <= '9'; });
  };
  if (text.starts_with('-')) text.remove_prefix(1);
  const std::string_view whole = text.substr(0, text.find('.'));
  return text.size() <= kLengthMax && is_digits(whole) && (whole.size() == 1 || whole[0] != '0') &&
         (whole.size() == text.size() || is_digits(text.substr(whole.size() + 1)));
}

void AppendInJsonString(std::string_view text, std::string* body) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  if (std::ranges::all_of(text, is_plain)) {
    body->append(text);
    return;
  }
  const std::string quoted = DumpJson(std::string(text));
  body->append(quoted, 1, quoted.size() - 2);
}

}  // namespace

BodySyntax SyntaxOf(std::string_view content_type, const std::string& sample) {
  const std::string_view media_type = Trimmed(content_type.substr(0, content_type.find(';')));
  if (media_type == kFormContentType) return BodySyntax::kForm;
  if (media_type.ends_with("/xml") || media_type.ends_with("+xml"))
    return XmlSyntaxOf(content_type, sample);
  if (!media_type.empty() && !HasText(media_type, "json")) return BodySyntax::kText;
  if (media_type.empty()) {
    if (!IsJsonOrJsonLines(sample)) return BodySyntax::kText;
    const bool has_bracket = sample.find_first_of("{[") != std::string::npos;
    if (!has_bracket || !HasText(sample, "\"")) return BodySyntax::kJsonOrText;
  }
  // Lines of JSON have no registered media type, so these are the names that are in use.
  const bool has_lines = HasText(media_type, "ndjson") || HasText(media_type, "jsonl") ||
                         (!IsJson(sample) && IsJsonOrJsonLines(sample));
  return has_lines ? BodySyntax::kJsonLines : BodySyntax::kJson;
}

std::vector<FieldPlace> FindPlaces(BodySyntax syntax, Literals literals) {
  switch (syntax) {
    case BodySyntax::kText:
      break;
    case BodySyntax::kJsonOrText:
      return FindJsonPlaces(literals, FieldPlace::kText);
    case BodySyntax::kJson:
      return FindJsonPlaces(literals, FieldPlace::kJsonValue);
    case BodySyntax::kJsonLines:
      if (IsOnlyAField(literals)) return {FieldPlace::kJsonLines};
      return FindJsonPlaces(literals, FieldPlace::kJsonValueInLine);
    case BodySyntax::kForm:
      return FindFormPlaces(literals);
    case BodySyntax::kXml:
    case BodySyntax::kXmlInAscii:
      return FindXmlPlaces(literals);
  }
  return std::vector(literals.size() - 1, FieldPlace::kText);
}

Status AppendField(BodySyntax syntax, FieldPlace place, std::string_view field,
                   std::string_view text, std::string* body) {
  using enum FieldPlace;
  switch (place) {
    case kText:
      body->append(text);
      return {};
    case kJsonValue:
    case kJsonValueInLine:
    case kJsonLines:
      // Spreadsheets write TRUE, and Python writes True.
      for (const char* const boolean : {"true", "false"}) {
        if (absl::EqualsIgnoreCase({text.data(), text.size()}, boolean)) text = boolean;
      }
      body->append(text);
      return {};
    case kJsonString:
      AppendInJsonString(text, body);
      return {};
    case kFormName:
    case kFormValue:
    case kFormPairs:
      AppendPercentEncoded(text, place == kFormValue ? kFormValueMarks : kFormNameMarks, body);
      return {};
    default:
      return AppendXmlField(syntax == BodySyntax::kXmlInAscii, place, field, text, body);
  }
}

Status CheckJsonValue(std::string_view body, const InsertedValue& value) {
  std::size_t begin = value.begin;
  std::size_t end = value.end;
  while (begin > 0 && !IsJsonDelimiter(body[begin - 1])) --begin;
  while (end < body.size() && !IsJsonDelimiter(body[end])) ++end;
  const bool is_whole = begin == value.begin && end == value.end;
  const std::string_view token = body.substr(begin, end - begin);
  if ((is_whole && value.is_serialized) || IsPlainJsonNumber(token)) return {};
  const std::string text(token);
  // Our parsers would skip a byte order mark.
  const bool is_valid = !text.starts_with(kUtf8ByteOrderMark) &&
                        (value.place == FieldPlace::kJsonLines ? IsJsonOrJsonLines : IsJson)(text);
  if (!is_valid && !is_whole) {
    return InvalidArgument(
        "the record's field \"{0}\" and the characters beside it are not one JSON value; to insert "
        "a part of a JSON text, write ${{{0}|raw}}",
        value.field);
  }
  if (!is_valid) {
    return InvalidArgument(
        "the record's field \"{0}\" is {1}; correct the record, or write ${{{0}|json}} for a "
        "string or ${{{0}|raw}} for any part of a JSON text",
        value.field, text.empty() ? "empty, which is not a JSON value" : "not one JSON value");
  }
  const bool ends_line = end == body.size() || body[end] == '\n';
  const std::size_t checked = ends_line ? text.find_last_not_of(kBlank) : text.size();
  if (value.place == FieldPlace::kJsonValueInLine && text.find('\n') < checked) {
    return InvalidArgument(
        "the record's field \"{0}\" has a line break, which would split its line; to insert "
        "several lines, write ${{{0}|raw}}",
        value.field);
  }
  return {};
}

}  // namespace sluice::sink_runner
