// SPDX-License-Identifier: Apache-2.0
#include "net/client/grpc_client_wire.h"

#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "net/client/quote.h"

namespace sluice::net {

using absl::StatusCode;

std::string DecodeGrpcMessage(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::optional<std::string> decoded =
        text[i] == '%' ? DecodePercent(text.substr(i, 3)) : std::nullopt;
    out += decoded ? decoded->front() : text[i];
    if (decoded) i += 2;
  }
  return out;
}

std::string FormatGrpcTimeout(Duration timeout) {
  constexpr std::int64_t kMilli = 1000;
  constexpr std::int64_t kSecond = 1'000'000;
  constexpr std::int64_t kSecondsMax = 99'999'999;  // eight digits
  if (timeout > absl::Seconds(kSecondsMax)) return {};
  std::int64_t micros = std::max<std::int64_t>(1, absl::ToInt64Microseconds(timeout));
  std::int64_t step = 1;  // a power of ten, at most one percent of the timeout and one second
  while (step < kSecond && micros >= 1000 * step) step *= 10;
  micros = (micros + step - 1) / step * step;
  const auto [unit, name] = micros % kSecond == 0  ? std::pair(kSecond, 'S')
                            : micros % kMilli == 0 ? std::pair(kMilli, 'm')
                                                   : std::pair(std::int64_t{1}, 'u');
  std::string text = fmt::format_int(micros / unit).str();
  text += name;
  return text;
}

GrpcStatus StatusOfFields(const HeaderBlock& fields) {
  constexpr int kCodeMax = 16;
  const std::string_view text = fields.Find("grpc-status");
  if (text == "0") return {};
  GrpcStatus status;
  status.message = DecodeGrpcMessage(fields.Find("grpc-message"));
  const std::optional<int> code = ParseNumber<int>(text);
  if (!code || *code < 0 || *code > kCodeMax) {
    status.code = StatusCode::kUnknown;
    if (status.message.empty())
      status.message = fmt::format("invalid grpc-status: {}", Quote(text));
    return status;
  }
  status.code = static_cast<StatusCode>(*code);
  const std::string_view details = fields.Find("grpc-status-details-bin");
  if (!details.empty() &&
      !absl::Base64Unescape({details.data(), details.size()}, &status.details)) {
    status.details.clear();
  }
  return status;
}

// The table is doc/http-grpc-status-mapping.md of gRPC.
GrpcStatus StatusOfHttp(std::string_view http_status) {
  GrpcStatus status{
      StatusCode::kUnknown,
      fmt::format("the server responded with HTTP status {}, not with gRPC", http_status)};
  if (http_status == "400") status.code = StatusCode::kInternal;
  if (http_status == "401") status.code = StatusCode::kUnauthenticated;
  if (http_status == "403") status.code = StatusCode::kPermissionDenied;
  if (http_status == "404") status.code = StatusCode::kUnimplemented;
  if (http_status == "429" || http_status == "502" || http_status == "503" ||
      http_status == "504") {
    status.code = StatusCode::kUnavailable;
  }
  return status;
}

// The table is "HTTP2 Transport Mapping" of gRPC's protocol, except for CANCEL: servers send it for
// calls that they abort themselves.
GrpcStatus StatusOfReset(std::uint32_t code) {
  GrpcStatus status{StatusCode::kInternal,
                    fmt::format("the server reset the stream: {}", nghttp2_http2_strerror(code))};
  if (code == NGHTTP2_REFUSED_STREAM || code == NGHTTP2_CANCEL) {
    status.code = StatusCode::kUnavailable;
  }
  if (code == NGHTTP2_ENHANCE_YOUR_CALM) status.code = StatusCode::kResourceExhausted;
  if (code == NGHTTP2_INADEQUATE_SECURITY) status.code = StatusCode::kPermissionDenied;
  return status;
}

}  // namespace sluice::net
