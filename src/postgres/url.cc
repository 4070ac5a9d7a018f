// SPDX-License-Identifier: Apache-2.0
#include "postgres/url.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "base/printable.h"
#include "base/text.h"
#include "base/url.h"

namespace sluice::postgres {
namespace {

constexpr std::string_view kTableParameter = "table=";
constexpr std::string_view kDefaultTable = "sluice_journal";

Status CheckTableName(std::string_view name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
  };
  if (!name.empty() && name.size() <= kTableBytesMax && std::ranges::all_of(name, is_allowed)) {
    return {};
  }
  return InvalidArgument(
      "table={}: the name must have 1 to {} lower-case letters, digits and underscores",
      Printable(name), kTableBytesMax);
}

}  // namespace

// Does not rely on the structure of the URL, which a password with `/` or `?` breaks.
Status CheckNoPassword(std::string_view url, std::string_view file_key) {
  url.remove_prefix(SplitUrl(url).prefix.size());
  const std::size_t at = url.rfind('@');
  const bool is_in_authority = at != std::string_view::npos && url.find(':') < at;
  const std::string decoded = absl::AsciiStrToLower(DecodePercent(url).value_or(std::string(url)));
  if (!is_in_authority && decoded.find("password=") == std::string::npos) return {};
  return InvalidArgument(
      "the URL contains a password, which other users and the log would see; put it into a file "
      "and set {}. In a parameter, write @ as %40",
      file_key);
}

bool IsUrl(std::string_view text) {
  return text.starts_with("postgres://") || text.starts_with("postgresql://");
}

StatusOr<TableAddress> ParseUrl(std::string_view url) {
  SLUICE_RETURN_IF_ERROR(CheckNoPassword(url, "journal_password_file"));
  const std::size_t question_mark = url.find('?');
  TableAddress address{std::string(url.substr(0, question_mark)), std::string(kDefaultTable)};
  if (question_mark == std::string_view::npos) return address;
  const std::string query(url.substr(question_mark + 1));
  char separator = '?';
  for (const auto& piece : absl::StrSplit(query, '&', absl::SkipEmpty())) {
    const std::string_view parameter(piece.data(), piece.size());
    if (parameter.starts_with(kTableParameter)) {
      address.table = parameter.substr(kTableParameter.size());
      SLUICE_RETURN_IF_ERROR(CheckTableName(address.table));
    } else {
      address.database_url.append(1, separator).append(parameter);
      separator = '&';
    }
  }
  return address;
}

}  // namespace sluice::postgres
