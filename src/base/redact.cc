// SPDX-License-Identifier: Apache-2.0
#include "base/redact.h"

#include <algorithm>
#include <array>
#include <vector>

#include "absl/strings/ascii.h"

namespace sluice {
namespace {

constexpr std::size_t kRedactedBytesMin = 8;
/// No longer than what it replaces, so that bounded text stays within its bound.
constexpr std::string_view kRedacted = "[hidden]";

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
    result += is_secret ? kRedacted : rest.substr(0, 1);
    rest.remove_prefix(is_secret ? matched : 1);
  }
  *text = std::move(result);
}

}  // namespace sluice
