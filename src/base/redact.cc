// SPDX-License-Identifier: Apache-2.0
#include "base/redact.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/http_headers.h"
#include "base/url.h"

namespace sluice {
namespace {

constexpr std::size_t kRedactedBytesMin = 8;
static_assert(kHidden.size() <= kRedactedBytesMin, "bounded text must stay within its bound");

// src/console/web/secrets.js has the same words and rules.
constexpr std::array<std::string_view, 7> kCredentialWords{
    "cookie", "secret", "passw", "credential", "apikey", "jwt", "session"};
/// A key or a token after one of these words only names something.
constexpr std::array<std::string_view, 24> kHarmlessKinds{
    "idempotency", "idempotent", "dedup",    "dedupe",  "deduplication", "partition",
    "routing",     "shard",      "sharding", "order",   "ordering",      "sort",
    "group",       "cache",      "event",    "message", "correlation",   "trace",
    "object",      "record",     "entity",   "public",  "page",          "continuation"};

bool IsCredentialWord(std::string_view word, std::string_view previous) {
  if (std::ranges::any_of(kCredentialWords,
                          [word](std::string_view each) { return word.contains(each); }))
    return true;
  if (word.contains("auth")) return word != "author" && word != "authors" && word != "authority";
  const std::size_t at = std::min(word.find("token"), word.find("key"));
  if (at == std::string_view::npos || word.starts_with("keyword")) return false;
  return !std::ranges::contains(kHarmlessKinds, at == 0 ? previous : word.substr(0, at));
}

bool IsCredentialParameter(std::string_view name) {
  return IsCredentialHeader(name) || IsSameHeader(name, "sig") || IsSameHeader(name, "code");
}

bool LooksRandom(const std::string& text) {
  const auto has = [&text](bool (*kind)(unsigned char)) { return std::ranges::any_of(text, kind); };
  return text.size() >= 20 &&
         (has(absl::ascii_isdigit) || (has(absl::ascii_isupper) && has(absl::ascii_islower)));
}

/// The longest beginning of one of the sorted `secrets` with which `text` begins. A receiver may
/// quote only a part.
std::size_t LongestMatch(const std::vector<std::string_view>& secrets, std::string_view text) {
  const auto common = [text](std::string_view secret) {
    return static_cast<std::size_t>(std::ranges::mismatch(secret, text).in1 - secret.begin());
  };
  const auto next = std::ranges::lower_bound(secrets, text);
  return std::max(next == secrets.end() ? 0 : common(*next),
                  next == secrets.begin() ? 0 : common(*std::prev(next)));
}

}  // namespace

bool IsCredentialHeader(std::string_view name) {
  const std::string lower = absl::AsciiStrToLower(std::string(name));
  if (lower.starts_with("sluice-")) return false;
  std::string_view previous;
  for (const absl::string_view each : absl::StrSplit(lower, absl::ByAnyChar("-_"))) {
    const std::string_view word(each.data(), each.size());
    if (IsCredentialWord(word, std::exchange(previous, word))) return true;
  }
  return lower == "signature";
}

bool StaysAtOrigin(std::string_view header_name, bool is_strict) {
  return is_strict
             ? IsSameHeader(header_name, "Authorization") || IsSameHeader(header_name, "Cookie")
             : IsCredentialHeader(header_name);
}

std::string HideCredentialsInUrl(std::string_view url, std::string* hidden) {
  const auto hide = [hidden](std::string_view value) {
    if (hidden != nullptr) hidden->append(value).append(" ");
    return std::string(kHidden);
  };
  std::string shown;
  if (SchemeOf(url) != UrlScheme::kNone) {
    const UrlParts parts = SplitUrl(url);
    shown = parts.prefix;
    // The user is hidden with the password, because it is often a token.
    if (const std::size_t at = parts.authority.rfind('@'); at != std::string_view::npos) {
      const std::string_view user = parts.authority.substr(0, at);
      shown += hide(user.substr(user.find(':') + 1)) + "@";  // npos + 1 is 0
    }
    shown += parts.HostAndPort();
    url = parts.rest;
  }
  const std::size_t mark = url.find('?');
  std::vector<std::string> segments = absl::StrSplit(std::string(url.substr(0, mark)), '/');
  std::ranges::replace_if(segments, LooksRandom, kHidden);
  shown += absl::StrJoin(segments, "/");
  if (mark == std::string_view::npos) return shown;
  std::vector<std::string> parameters = absl::StrSplit(std::string(url.substr(mark + 1)), '&');
  for (std::string& each : parameters) {
    const std::size_t equals = each.find('=');
    if (equals == std::string::npos || !IsCredentialParameter(each.substr(0, equals))) continue;
    each = each.substr(0, equals + 1) + hide(each.substr(equals + 1));
  }
  return shown + "?" + absl::StrJoin(parameters, "&");
}

Status CheckNotHidden(std::string_view value, std::string_view field) {
  if (!value.contains(kHidden)) return {};
  return InvalidArgument(
      "{} has {} in place of a credential, because it was read without the permission to update "
      "its "
      "resource; read it again with that permission, or fill in the real value",
      field, kHidden);
}

bool HasVariableReference(std::string_view value) {
  const std::size_t begin = value.find("${");
  return begin != std::string_view::npos && value.find('}', begin) != std::string_view::npos;
}

void RedactCredential(std::string_view value, std::string* text) {
  constexpr std::string_view kSeparators = " ;,=\"";
  std::vector<std::string_view> parts;
  for (std::size_t begin = 0; begin < value.size();) {
    const std::size_t end = std::min(value.find_first_of(kSeparators, begin), value.size());
    if (end - begin >= kRedactedBytesMin) parts.push_back(value.substr(begin, end - begin));
    begin = end + 1;
  }
  std::ranges::sort(parts);
  std::string result;
  for (std::string_view rest = *text; !rest.empty();) {
    const std::size_t matched = LongestMatch(parts, rest);
    const bool is_secret = matched >= kRedactedBytesMin;
    result += is_secret ? kHidden : rest.substr(0, 1);
    rest.remove_prefix(is_secret ? matched : 1);
  }
  *text = std::move(result);
}

}  // namespace sluice
