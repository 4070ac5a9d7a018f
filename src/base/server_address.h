// SPDX-License-Identifier: Apache-2.0
#pragma once

// The address of a server as users write it: HOST:PORT, or a URL without a path.
//
// Pure functions; any thread.

#include <cstdint>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice {

enum class UrlScheme : std::uint8_t { kNone, kHttp, kHttps };

/// The scheme that `text` begins with, in any case.
[[nodiscard]] UrlScheme SchemeOf(std::string_view text);

/// Whether `host` is `localhost` or a loopback address. IPv6 may be in brackets.
[[nodiscard]] bool IsLoopbackHost(std::string_view host);

struct ServerAddress {
  UrlScheme scheme = UrlScheme::kNone;
  std::string host;  // an IPv6 address keeps its brackets
  std::uint16_t port = 0;

  /// Accepts `HOST:PORT`, `http://HOST[:PORT]` and `https://HOST[:PORT]`, with or without a
  /// trailing slash. Nothing is trimmed. Errors: INVALID_ARGUMENT that names `setting` and the
  /// text.
  static StatusOr<ServerAddress> Parse(std::string_view setting, std::string_view text);
  /// `HOST:PORT`.
  [[nodiscard]] std::string host_port() const;
};

}  // namespace sluice
