// SPDX-License-Identifier: Apache-2.0
#pragma once

// Text with placeholders for fields of a record, such as `http://shop/orders/${order.id}`.
//   ${a}       the field a; ${a.b} the field b of the object a; ${a.0} an array element
//              if there is none, a field whose name has these dots, such as a column of CSV
//   ${a|url}   percent-encoded; ${a|json} as JSON with quotes; ${a|raw} unchanged
//              inside a string of a JSON body, ${a|json} is escaped and has no quotes
//              in a form or XML, it is then encoded like any other text (body_syntax.h)
//   ${a|json-or-null}  like ${a|json}, but may be null; only as a value in a JSON body
//   $$         a dollar sign
// If the records are messages, `${@message.id}`, `${@message.publish_time}`,
// `${@message.ordering_key}` and `${@message.attributes.NAME}` are their other fields; NAME may
// contain dots. Records from Kafka have `${@message.key}`, `${@message.headers.NAME}` and more.
// Strings are inserted as text, other values as JSON. A missing field is an error, since an
// incomplete address would be worse. So is a null field, unless its placeholder allows null.
//
// Threading: immutable after Parse; any thread.

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sink_runner/mapping/body_syntax.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// A parsed template.
class TemplateText {
 public:
  enum class Encoding : unsigned char {
    kRaw,
    kUrl,  // all except unreserved characters are percent-encoded
    kJson,
  };

  /// Whether `name` may follow the bar of a placeholder.
  [[nodiscard]] static bool IsEncoding(std::string_view name);

  /// `encoding` is the default for placeholders without one. A placeholder at the beginning of a
  /// URL is not encoded, since it contains the scheme and the host. Errors: INVALID_ARGUMENT with
  /// the column.
  static StatusOr<TemplateText> Parse(std::string_view text, Encoding encoding);

  /// Finds the place of each placeholder in a body of this syntax. Fill then encodes or checks the
  /// fields for their places, except those with `|raw`. Errors: INVALID_ARGUMENT for a field of a
  /// form that is neither in a name nor in a value.
  Status TreatAs(BodySyntax syntax);

  /// Where Fill has put the value of a field.
  struct Insertion {
    std::string_view field;
    Encoding encoding = Encoding::kRaw;
    std::size_t offset = 0;
    bool is_empty = false;
  };

  /// Inserts the fields of `record`, and lists them in `insertions` unless that is null. Errors:
  /// INVALID_ARGUMENT with the name of a field that is missing or does not fit its place.
  [[nodiscard]] StatusOr<std::string> Fill(const nlohmann::json& record,
                                           std::vector<Insertion>* insertions = nullptr) const;

  /// The text with `stand_in` for each placeholder, to check the parts that all records share.
  [[nodiscard]] std::string Sample(std::string_view stand_in) const;
  /// The text before the first placeholder.
  [[nodiscard]] std::string_view prefix() const;

  /// The names in the placeholders.
  [[nodiscard]] std::vector<std::string_view> fields() const;
  /// Whether each placeholder becomes a whole JSON value.
  [[nodiscard]] bool has_only_json_fields() const;
  /// The encoding of the placeholder, if the template consists of one and nothing else.
  [[nodiscard]] std::optional<Encoding> sole_encoding() const;
  /// Whether the template has placeholders, and all their fields are null in `record`.
  [[nodiscard]] bool AreAllNull(const nlohmann::json& record) const;

  /// A field with `|json-or-null` that TreatAs has not found to be a value in an object or
  /// array. Anywhere else, null would be taken for text or for the absence of data.
  [[nodiscard]] std::optional<std::string_view> misplaced_null_field() const;

  /// Whether the template has no placeholders.
  [[nodiscard]] bool is_fixed() const;

 private:
  struct Part {
    std::string text;  // before the placeholder
    std::string name;  // empty: only text
    std::vector<std::string> path;
    Encoding encoding = Encoding::kRaw;
    FieldPlace place = FieldPlace::kText;
    bool names_encoding = false;
    bool allows_null = false;
    bool is_json_member = false;  // a whole value inside an object or array

    /// Null if the field is missing.
    [[nodiscard]] const nlohmann::json* ValueIn(const nlohmann::json& record) const;
    /// Like ValueIn, but a missing field is an error, and so is null unless it is allowed.
    [[nodiscard]] StatusOr<const nlohmann::json*> RequireValueIn(
        const nlohmann::json& record) const;
  };
  std::vector<Part> parts_;
  BodySyntax syntax_ = BodySyntax::kText;
};

}  // namespace sluice::sink_runner
