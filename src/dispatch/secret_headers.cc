// SPDX-License-Identifier: Apache-2.0
#include "dispatch/secret_headers.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/http_headers.h"
#include "base/redact.h"
#include "base/text_digest.h"
#include "base/url.h"
#include "dispatch/url.h"
#include "net/client/http_url.h"

namespace sluice::dispatch {
namespace {

constexpr std::string_view kLineSpaces = " \t\r";

std::string_view WithoutLineSpaces(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kLineSpaces), text.size()));
  return text.substr(0, text.find_last_not_of(kLineSpaces) + 1);  // npos + 1 is 0
}

/// A value may contain `#`, so a comment begins only after white space.
std::string_view WithoutLineComment(std::string_view text) {
  return text.substr(0, std::min(text.find(" #"), text.find("\t#")));
}

std::string_view TakeLineWord(std::string_view* text) {
  *text = WithoutLineSpaces(*text);
  const std::string_view word = text->substr(0, text->find_first_of(kLineSpaces));
  text->remove_prefix(word.size());
  return word;
}

StatusOr<std::string> ParseLineOrigin(std::string_view word) {
  const std::string encoded = UrlForRequest(word).value_or("");
  const UrlParts parts = SplitUrl(encoded);
  const StatusOr<net::HttpUrl> url = net::HttpUrl::Parse(encoded);
  if (!url.ok() || (!parts.rest.empty() && parts.rest != "/") ||
      word.find_first_of("*@#") != std::string_view::npos) {
    return InvalidArgument(
        "the third word must be an origin such as https://api.example.com, without a path, a user "
        "or a wildcard");
  }
  return OriginOf(url->is_tls, Destination::Of(url->host, url->port));
}

Status CheckSecretHeaderName(std::string_view name) {
  if (!IsValidHeaderName(name))
    return InvalidArgument("expected header RESOURCES ORIGIN NAME: VALUE, without quotes");
  constexpr std::array<std::string_view, 4> kPrefixes{"Sluice-", "X-Sluice-", "webhook-",
                                                      "X-CloudScheduler"};
  const auto is_prefix = [name](std::string_view each) {
    return IsSameHeader(name.substr(0, each.size()), each);
  };
  if (!IsServiceHeader(name) && std::ranges::none_of(kPrefixes, is_prefix)) return {};
  return InvalidArgument("the header has a name that only Sluice may set");
}

Status CheckSecretHeaderValue(std::string_view value) {
  // That is what a shell writes for a variable that is not set.
  if (value.empty() || value == "Bearer" || value == "Basic")
    return InvalidArgument("the header has no value");
  const std::string_view last_word = value.substr(value.rfind(' ') + 1);  // npos + 1 is 0
  const bool is_bare_variable =
      last_word.starts_with('$') && std::ranges::all_of(last_word.substr(1), [](char c) {
        return absl::ascii_isupper(c) || c == '_';
      });
  if (is_bare_variable || HasVariableReference(value, /*is_credential=*/true))
    return InvalidArgument("the value looks like ${{NAME}}, but Sluice expands no variables");
  if (value.size() > 1 && (value.front() == '"' || value.front() == '\'') &&
      value.back() == value.front())
    return InvalidArgument("write the value without quotes, which would be sent too");
  if (IsValidHeaderValue(value) && std::ranges::all_of(value, absl::ascii_isascii)) return {};
  return InvalidArgument(
      "the value has a character that is not printable ASCII, and may be invisible");
}

/// Returns whether the pattern can cover a resource that sends requests.
bool MayCoverSender(const access::ResourcePattern& pattern) {
  constexpr std::string_view kSenders[] = {"projects/*/locations/*/queues/*",
                                           "projects/*/locations/*/jobs/*",
                                           "projects/*/subscriptions/*"};
  return std::ranges::any_of(kSenders, [&pattern](std::string_view each) {
    return std::ranges::count(pattern.text(), '/') <= std::ranges::count(each, '/') &&
           pattern.Overlaps(*access::ResourcePattern::Parse(each));
  });
}

bool SetSameHeader(const SecretHeader& a, const SecretHeader& b) {
  return a.origin == b.origin && IsSameHeader(a.name, b.name);
}

std::size_t PatternLength(const SecretHeader& line) { return line.resources.text().size(); }

}  // namespace

std::string OriginOf(bool is_https, const Destination& destination) {
  return (is_https ? "https://" : "http://") + destination.ToString();
}

Status SecretHeaders::Add(std::string_view text) {
  if (lines_.size() == kSecretHeadersMax)
    return InvalidArgument("the file has more than {} header lines", kSecretHeadersMax);
  text = WithoutLineComment(text);
  StatusOr<access::ResourcePattern> resources = access::ResourcePattern::Parse(TakeLineWord(&text));
  if (!resources.ok() || !MayCoverSender(*resources)) {
    return InvalidArgument(
        "the second word must be * or a pattern such as projects/*/locations/*/queues/enrich");
  }
  SLUICE_ASSIGN_OR_RETURN(std::string origin, ParseLineOrigin(TakeLineWord(&text)));
  const std::size_t colon = text.find(':');
  const std::string_view name =
      colon == std::string_view::npos ? "" : WithoutLineSpaces(text.substr(0, colon));
  SLUICE_RETURN_IF_ERROR(CheckSecretHeaderName(name));
  const std::string_view value = WithoutLineSpaces(text.substr(colon + 1));
  SLUICE_RETURN_IF_ERROR(CheckSecretHeaderValue(value));

  SecretHeader line{*std::move(resources), std::move(origin), std::string(name),
                    std::string(value)};
  const auto rivals =
      std::ranges::equal_range(lines_, PatternLength(line), std::greater(), PatternLength);
  for (const SecretHeader& rival : rivals) {
    if (!SetSameHeader(rival, line) || !rival.resources.Overlaps(line.resources)) continue;
    return InvalidArgument(
        "an earlier line sets this header for the same origin and resources; remove that line, or "
        "make the pattern that should win longer");
  }
  lines_.insert(rivals.end(), std::move(line));
  return {};
}

std::vector<const SecretHeader*> SecretHeaders::For(std::string_view resource,
                                                    std::string_view origin) const {
  std::vector<const SecretHeader*> found;
  for (const SecretHeader& line : lines_) {
    if ((!origin.empty() && line.origin != origin) || !line.resources.Covers(resource)) continue;
    const auto wins = [&line](const SecretHeader* longer) { return SetSameHeader(*longer, line); };
    if (std::ranges::none_of(found, wins)) found.push_back(&line);
  }
  return found;
}

std::uint64_t SecretHeaders::digest() const {
  std::uint64_t sum = 0;
  for (const SecretHeader& line : lines_)
    sum += DigestOf(
        fmt::format("{} {} {}: {}", line.resources.text(), line.origin, line.name, line.value));
  return sum;
}

}  // namespace sluice::dispatch
