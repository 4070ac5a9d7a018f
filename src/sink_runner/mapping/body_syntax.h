// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the fields of a body template from becoming syntax. The media type chooses the syntax, the
// template's own text shows the place of each field in it, and the place decides how the field is
// encoded. A character is escaped only if its receiver could otherwise misread it.
//
// Threading: pure functions.
// Failure: INVALID_ARGUMENT with the name of the field, never with its content.

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"

namespace sluice::sink_runner {

enum class BodySyntax : unsigned char {
  kText,
  kJsonOrText,  // valid JSON that may as well be meant as text, such as `[${level}]` without a type
  kJson,
  kJsonLines,
  kForm,
  kXml,
  kXmlInAscii,  // its receiver does not expect UTF-8
};

/// `content_type` is in lower case, or empty. `sample` is the template with `1` for each field.
[[nodiscard]] BodySyntax SyntaxOf(std::string_view content_type, const std::string& sample);

enum class FieldPlace : unsigned char {
  kText,  // also a field that is a whole form or XML document
  kJsonString,
  kJsonValue,
  kJsonValueInLine,
  kJsonLines,  // the whole body
  kFormName,
  kFormValue,
  kFormPairs,  // between two `&`, without a `=`
  kXmlText,
  kXmlInDoubleQuotes,
  kXmlInSingleQuotes,
  kXmlCdata,
  kXmlComment,
  kXmlName,  // in a tag, outside quotes
};

/// Returns the place between each two of `literals`, the texts before, between and after the
/// fields.
[[nodiscard]] std::vector<FieldPlace> FindPlaces(BodySyntax syntax,
                                                 std::span<const std::string_view> literals);

/// Appends `text`, the value of `field`, to the part of the body that precedes it. Fails if the
/// place has no way to express that text.
Status AppendField(BodySyntax syntax, FieldPlace place, std::string_view field,
                   std::string_view text, std::string* body);

[[nodiscard]] inline bool IsJsonValue(FieldPlace place) {
  return place == FieldPlace::kJsonValue || place == FieldPlace::kJsonValueInLine ||
         place == FieldPlace::kJsonLines;
}

/// A field of a finished body whose place is a JSON value.
struct InsertedValue {
  std::string_view field;
  FieldPlace place = FieldPlace::kJsonValue;
  std::size_t begin = 0;
  std::size_t end = 0;
  bool is_serialized = false;  // the text is known to be one value on one line
};

/// Checks that the field is exactly one value. If it touches other characters of a number, as in
/// `${euros}.${cents}`, they must be one value together.
Status CheckJsonValue(std::string_view body, const InsertedValue& value);

}  // namespace sluice::sink_runner
