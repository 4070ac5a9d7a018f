// SPDX-License-Identifier: Apache-2.0
#include "base/redact.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/http_headers.h"
#include "base/server_address.h"
#include "base/url.h"

namespace sluice {
namespace {

constexpr std::size_t kRedactedBytesMin = 8;
static_assert(kHidden.size() <= kRedactedBytesMin, "bounded text must stay within its bound");

/// A key after one of these words only names something.
constexpr std::string_view kKindsOfPlainKeys[] = {
    "partition", "routing", "shard",   "sharding", "order",       "ordering",  "sort",   "group",
    "cache",     "event",   "message", "trace",    "correlation", "object",    "record", "entity",
    "public",    "request", "unique",  "job",      "task",        "tenant",    "issue",  "s3",
    "kafka",     "file",    "lock",    "row",      "foreign",     "surrogate", "page"};
constexpr std::string_view kKindsOfPlainTokens[] = {"page", "continuation", "next"};

/// Returns whether `word` of a header's name, between its two neighbours, may name a secret.
bool MayNameSecret(std::string_view previous, std::string_view word, std::string_view next) {
  if (word.starts_with("author"))
    return word.starts_with("authoriz") || word.starts_with("authoris");
  if (word == "tokens") return false;  // a number, as in X-Max-Tokens
  for (const std::string_view noun : {"key", "token"}) {
    if (!word.ends_with(noun) || word == "apikey") continue;
    const std::string_view kind =
        word == noun ? previous : word.substr(0, word.size() - noun.size());
    const auto plain_kinds =
        noun == "key" ? std::span<const std::string_view>(kKindsOfPlainKeys) : kKindsOfPlainTokens;
    return !kind.starts_with("idempoten") && !kind.starts_with("dedup") && next != "id" &&
           next != "count" && !std::ranges::contains(plain_kinds, kind);
  }
  if (word.starts_with("key"))  // as in X-Keys or X-Key2, but not in X-Keyboard
    return word == "keys" || absl::ascii_isdigit(word.back());
  return IsCredentialHeader(word);
}

/// A short value under a name that may well be harmless, as in `code=DE`, is not a secret.
bool IsCredentialParameter(std::string_view name, std::string_view value) {
  constexpr std::array kNames{"sig", "pass", "pwd"};
  return StaysAtOrigin(name, /*is_strict=*/false) ||
         absl::EndsWithIgnoreCase({name.data(), name.size()}, "signature") ||
         std::ranges::any_of(kNames,
                             [name](const char* each) { return IsSameHeader(name, each); }) ||
         (value.size() >= kRedactedBytesMin &&
          (IsCredentialHeader(name) || IsSameHeader(name, "code")));
}

/// Names such as sendOrderConfirmationEmail or sync-s3-bucket-to-archive have mostly small letters,
/// few capitals, and few places where letters and digits meet.
bool LooksRandom(std::string_view text) {
  if (text.size() < 20) return false;
  std::size_t small = 0;
  int capitals = 0;
  int digit_edges = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char before = i == 0 ? '-' : text[i - 1];
    small += absl::ascii_islower(text[i]) ? 1 : 0;
    capitals += absl::ascii_isupper(text[i]) ? 1 : 0;
    const bool is_edge = absl::ascii_isalnum(before) && absl::ascii_isalnum(text[i]) &&
                         absl::ascii_isdigit(before) != absl::ascii_isdigit(text[i]);
    digit_edges += is_edge ? 1 : 0;
  }
  if (std::ranges::none_of(text, absl::ascii_isdigit)) {
    if (capitals == 0 || small == 0) return false;
  } else if (std::ranges::all_of(text, absl::ascii_isalnum)) {
    return true;
  }
  return 2 * small < text.size() || 4 * capitals > std::ssize(text) || digit_edges > 2;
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
  // src/console/web/secrets.js has the same words.
  constexpr std::array kWords{"auth",   "cookie", "token",   "secret", "passw", "credential",
                              "apikey", "jwt",    "session", "-key",   "_key"};
  const std::string lower = absl::AsciiStrToLower(std::string(name));
  if (lower.starts_with("sluice-") || lower.ends_with("idempotency-key")) return false;
  if (lower.ends_with("key") || lower == "signature") return true;
  return std::ranges::any_of(
      kWords, [&](const char* word) { return lower.find(word) != std::string::npos; });
}

bool StaysAtOrigin(std::string_view header_name, bool is_strict) {
  if (is_strict)
    return IsSameHeader(header_name, "Authorization") || IsSameHeader(header_name, "Cookie");
  if (!IsCredentialHeader(header_name)) return false;
  const std::vector<std::string> words = absl::StrSplit(
      "-" + absl::AsciiStrToLower(std::string(header_name)) + "-", absl::ByAnyChar("-_"));
  for (std::size_t i = 1; i + 1 < words.size(); ++i) {
    if (MayNameSecret(words[i - 1], words[i], words[i + 1])) return true;
  }
  return false;
}

std::string HideCredentialsInUrl(std::string_view url, std::string* hidden,
                                 std::string* hidden_segments) {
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
  for (std::string& each : segments) {
    if (!LooksRandom(each)) continue;
    if (hidden_segments != nullptr) hidden_segments->append(each).append(" ");
    each = kHidden;
  }
  shown += absl::StrJoin(segments, "/");
  if (mark == std::string_view::npos) return shown;
  std::vector<std::string> parameters = absl::StrSplit(std::string(url.substr(mark + 1)), '&');
  for (std::string& each : parameters) {
    const std::size_t equals = each.find('=');
    if (equals == std::string::npos ||
        !IsCredentialParameter(each.substr(0, equals), each.substr(equals + 1)))
      continue;
    each = each.substr(0, equals + 1) + hide(each.substr(equals + 1));
  }
  return shown + "?" + absl::StrJoin(parameters, "&");
}

Status CheckNotHidden(std::string_view value, std::string_view field) {
  // The mask replaces a whole part, unlike in `filter[hidden]=true`. A client may have encoded it.
  const std::string text =
      "/" +
      absl::StrReplaceAll(std::string(value),
                          {{"%5B", "["}, {"%5b", "["}, {"%5D", "]"}, {"%5d", "]"}}) +
      "/";
  for (std::size_t at = text.find(kHidden); at != std::string::npos;
       at = text.find(kHidden, at + 1)) {
    if (!std::string_view("/=").contains(text[at - 1]) ||
        !std::string_view("/?&@#").contains(text[at + kHidden.size()]))
      continue;
    return InvalidArgument(
        "{} has {} in place of a credential, because it was read without the permission to update "
        "its resource; read it again with that permission, or fill in the real value",
        field, kHidden);
  }
  return {};
}

bool HasVariableReference(std::string_view value, bool is_credential) {
  const std::size_t begin = value.find("${");
  const std::size_t end = value.find('}', begin);
  if (end == std::string_view::npos) return false;
  return is_credential ||
         std::ranges::none_of(value.substr(begin, end - begin), absl::ascii_islower);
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
