// SPDX-License-Identifier: Apache-2.0
#include "aws_signature.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "sluice/status.h"

namespace sluice::gcp {
namespace {

constexpr std::size_t kSha256Bytes = 32;
constexpr std::string_view kRequestType = "aws4_request";
constexpr const char* kAlgorithm = "AWS4-HMAC-SHA256";

const unsigned char* Bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string HashBytes(const std::array<unsigned char, kSha256Bytes>& hash) {
  return {hash.begin(), hash.end()};
}

std::string Sha256Hex(std::string_view text) {
  std::array<unsigned char, kSha256Bytes> hash{};
  SLUICE_CHECK(
      EVP_Digest(text.data(), text.size(), hash.data(), nullptr, EVP_sha256(), nullptr) == 1,
      "OpenSSL has SHA-256");
  return absl::BytesToHexString(HashBytes(hash));
}

std::string Hmac(std::string_view key, std::string_view text) {
  std::array<unsigned char, kSha256Bytes> hash{};
  SLUICE_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), Bytes(text),
                    text.size(), hash.data(), nullptr) != nullptr,
               "OpenSSL has HMAC with SHA-256");
  return HashBytes(hash);
}

std::string Encoded(std::string_view text) {
  std::string out;
  AppendPercentEncoded(DecodePercent(text).value_or(std::string(text)), kUnreservedMarks, &out);
  return out;
}

/// Parameters in their order, each encoded in the one form that both sides compute.
std::string CanonicalQuery(const std::string& query) {
  std::vector<std::string> parameters = absl::StrSplit(query, '&', absl::SkipEmpty());
  for (std::string& parameter : parameters) {
    const std::size_t name_end = std::min(parameter.find('='), parameter.size());
    const std::size_t value_begin = std::min(name_end + 1, parameter.size());
    parameter =
        Encoded(parameter.substr(0, name_end)) + "=" + Encoded(parameter.substr(value_begin));
  }
  std::sort(parameters.begin(), parameters.end());
  return absl::StrJoin(parameters, "&");
}

}  // namespace

std::map<std::string, std::string> SignAwsRequest(const AwsRequest& request,
                                                  const std::string& region,
                                                  const std::string& service, const AwsKeys& keys,
                                                  Time now) {
  const std::string time = absl::FormatTime("%Y%m%dT%H%M%SZ", now, absl::UTCTimeZone());
  const std::string day = time.substr(0, time.find('T'));
  std::map<std::string, std::string> headers = request.headers;
  headers["host"] = request.url.HostHeader();
  headers["x-amz-date"] = time;
  if (!keys.session_token.empty()) headers["x-amz-security-token"] = keys.session_token;

  std::vector<std::string> names;
  std::string lines;
  for (const auto& [name, value] : headers) {
    names.push_back(name);
    lines += name + ":" + std::string(absl::StripAsciiWhitespace(value)) + "\n";
  }
  const std::string signed_names = absl::StrJoin(names, ";");
  const std::string& target = request.url.target;
  const std::size_t path_end = std::min(target.find('?'), target.size());
  const std::string query = target.substr(std::min(path_end + 1, target.size()));
  const std::string canonical =
      absl::StrJoin({request.method, target.substr(0, path_end), CanonicalQuery(query), lines,
                     signed_names, Sha256Hex("")},
                    "\n");

  const std::string scope = fmt::format("{}/{}/{}/{}", day, region, service, kRequestType);
  const std::string to_sign =
      absl::StrJoin({std::string(kAlgorithm), time, scope, Sha256Hex(canonical)}, "\n");
  std::string key = "AWS4" + keys.secret;
  for (const std::string_view part :
       {std::string_view(day), std::string_view(region), std::string_view(service), kRequestType}) {
    key = Hmac(key, part);
  }
  headers["Authorization"] =
      fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}", kAlgorithm, keys.id, scope,
                  signed_names, absl::BytesToHexString(Hmac(key, to_sign)));
  return headers;
}

}  // namespace sluice::gcp
