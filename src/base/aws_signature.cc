// SPDX-License-Identifier: Apache-2.0
#include "base/aws_signature.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/hmac.h"
#include "base/sha256.h"
#include "base/text.h"
#include "sluice/status.h"

namespace sluice {
namespace {

constexpr std::string_view kRequestType = "aws4_request";
constexpr const char* kAlgorithm = "AWS4-HMAC-SHA256";

std::string Encoded(std::string_view text) {
  std::string out;
  AppendPercentEncoded(DecodePercent(text).value_or(std::string(text)), kUnreservedMarks, &out);
  return out;
}

/// The parameters, each encoded in the one form that both sides compute, and sorted by name and
/// then by value. Sorting whole `name=value` strings would put `a-b` before `a`.
std::string CanonicalQuery(const std::string& query) {
  std::vector<std::pair<std::string, std::string>> parameters;
  for (const absl::string_view each : absl::StrSplit(query, '&', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(each, absl::MaxSplits('=', 1));
    parameters.emplace_back(Encoded(parts.first), Encoded(parts.second));
  }
  std::sort(parameters.begin(), parameters.end());
  return absl::StrJoin(parameters, "&", absl::PairFormatter("="));
}

/// The value without surrounding spaces, and with one space in place of several.
std::string CanonicalValue(const std::string& value) {
  return absl::StrJoin(absl::StrSplit(value, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty()), " ");
}

}  // namespace

std::map<std::string, std::string> SignAwsRequest(const AwsRequest& request,
                                                  const std::string& region,
                                                  const std::string& service, const AwsKeys& keys,
                                                  Time now) {
  const std::string time = absl::FormatTime("%Y%m%dT%H%M%SZ", now, absl::UTCTimeZone());
  const std::string day = time.substr(0, time.find('T'));
  std::map<std::string, std::string> headers = request.headers;
  headers["host"] = request.host;
  headers["x-amz-date"] = time;
  if (!keys.session_token.empty()) headers["x-amz-security-token"] = keys.session_token;

  std::map<std::string, std::string> in_lower_case;
  for (const auto& [name, value] : headers) in_lower_case[absl::AsciiStrToLower(name)] = value;
  std::vector<std::string> names;
  std::string lines;
  for (const auto& [name, value] : in_lower_case) {
    names.push_back(name);
    lines += name + ":" + CanonicalValue(value) + "\n";
  }
  const std::string signed_names = absl::StrJoin(names, ";");
  const std::string& target = request.target;
  const std::size_t path_end = std::min(target.find('?'), target.size());
  const std::string query = target.substr(std::min(path_end + 1, target.size()));
  const std::string canonical =
      absl::StrJoin({request.method, target.substr(0, path_end), CanonicalQuery(query), lines,
                     signed_names, request.body_sha256},
                    "\n");

  const std::string scope = fmt::format("{}/{}/{}/{}", day, region, service, kRequestType);
  const std::string to_sign =
      absl::StrJoin({std::string(kAlgorithm), time, scope, Sha256Hex(canonical)}, "\n");
  Hmac hmac;
  std::string key = "AWS4" + keys.secret;
  for (const std::string_view part :
       {std::string_view(day), std::string_view(region), std::string_view(service), kRequestType}) {
    key = hmac.Of(key, {part});
  }
  headers["Authorization"] =
      fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}", kAlgorithm, keys.id, scope,
                  signed_names, absl::BytesToHexString(hmac.Of(key, {to_sign})));
  return headers;
}

}  // namespace sluice
