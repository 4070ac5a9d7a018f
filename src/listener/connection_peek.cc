// SPDX-License-Identifier: Apache-2.0
#include "listener/connection_peek.h"

#include <algorithm>

namespace sluice::listener {
namespace {

constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
static_assert(kHttp2Preface.size() == kPeekBytesMax);

// The first bytes of a TLS record with a handshake: its type and the major version (RFC 8446).
constexpr std::string_view kTlsHandshake = "\x16\x03";

PeekResult ClassifyPlainText(std::string_view bytes) {
  // "PRI" is reserved for the preface, so nothing else may follow it.
  const std::string_view head = bytes.substr(0, kHttp2Preface.size());
  if (kHttp2Preface.starts_with(head)) {
    return head.size() == kHttp2Preface.size() ? PeekResult::kHttp2 : PeekResult::kNeedMore;
  }
  if (bytes.starts_with("PRI ")) return PeekResult::kRefuse;

  const std::string_view method = bytes.substr(0, kMethodBytesMax + 1);
  const auto end = std::find_if(method.begin(), method.end(),
                                [](char c) { return (c < 'A' || c > 'Z') && c != '-'; });
  if (end == method.end()) {
    return method.size() > kMethodBytesMax ? PeekResult::kRefuse : PeekResult::kNeedMore;
  }
  const bool has_name = end != method.begin() && method.front() != '-';
  return has_name && *end == ' ' ? PeekResult::kHttp1 : PeekResult::kRefuse;
}

}  // namespace

PeekResult ClassifyConnection(std::string_view bytes) {
  if (bytes.starts_with(kTlsHandshake)) return PeekResult::kTls;
  if (kTlsHandshake.starts_with(bytes)) return PeekResult::kNeedMore;  // also without any byte
  return ClassifyPlainText(bytes);
}

}  // namespace sluice::listener
