// SPDX-License-Identifier: Apache-2.0
#include "net/grpc_wire.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/escaping.h"
#include "base/text.h"

namespace sluice::net {

std::string EncodeGrpcMessage(std::string_view text) {
  constexpr std::string_view kMarksExceptPercent = R"( !"#$&'()*+,-./:;<=>?@[\]^_`{|}~)";
  std::string out;
  AppendPercentEncoded(text, kMarksExceptPercent, &out);
  return out;
}

std::string EncodeBinaryField(std::string_view bytes) {
  std::string out = absl::Base64Escape(absl::string_view(bytes.data(), bytes.size()));
  out.erase(out.find_last_not_of('=') + 1);
  return out;
}

std::optional<Duration> ParseGrpcTimeout(std::string_view text) {
  constexpr std::size_t kDigitsMax = 8;
  if (text.size() < 2 || text.size() > kDigitsMax + 1) return std::nullopt;
  std::int64_t number = 0;
  for (const char c : text.substr(0, text.size() - 1)) {
    if (c < '0' || c > '9') return std::nullopt;
    number = number * 10 + (c - '0');
  }
  switch (text.back()) {
    case 'H':
      return absl::Hours(number);
    case 'M':
      return absl::Minutes(number);
    case 'S':
      return absl::Seconds(number);
    case 'm':
      return absl::Milliseconds(number);
    case 'u':
      return absl::Microseconds(number);
    case 'n':
      return absl::Nanoseconds(number);
    default:
      return std::nullopt;
  }
}

}  // namespace sluice::net
