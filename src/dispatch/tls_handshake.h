// SPDX-License-Identifier: Apache-2.0
#pragma once

// Resumes TLS sessions, and tracks how long the verification of a server remains valid.
//
// A server presents no certificate on a reused connection or in a resumed session. Connections and
// sessions therefore inherit the verification of the last full handshake, and must not be used once
// that verification has lapsed. libcurl's own session cache cannot enforce this, and holds only 8
// to 25 destinations.
//
// Threading: a verification and a saved session are used by one thread.

#include <openssl/ssl.h>

#include <cstdint>
#include <memory>

#include "dispatch/curl_trust.h"
#include "net/tls_context.h"
#include "net/trust_store.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"

namespace sluice::dispatch {

/// The record that a server's certificate has been verified. It lapses after an hour, when a
/// certificate of the chain expires, or when the trust store changes, whichever comes first.
struct Verification {
  env::MonotonicTime expiry = env::MonotonicTime::min();
  std::shared_ptr<net::TrustStore> trust;  // null if the operator has turned verification off
  std::uint64_t trust_generation = 0;

  [[nodiscard]] bool IsValid(env::MonotonicTime now) const {
    return now < expiry && (trust == nullptr || !trust->HasChangedSince(trust_generation, now));
  }
};

/// The newest session of one destination.
struct SavedSession {
  std::unique_ptr<SSL_SESSION, net::FreeWith<SSL_SESSION_free>> session;
  Verification verification;
};

/// Configures the OpenSSL context that libcurl has created for one connection. The server is
/// verified unless `trust` is null. If `saved` is not null, its session is offered to the server,
/// and each new session that the server issues is stored there.
///
/// Returns the verification of the connection, which is final when the handshake has succeeded.
/// Errors: the same as for CurlTrust::RequireVerification.
StatusOr<std::shared_ptr<const Verification>> PrepareHandshake(SSL_CTX* context,
                                                               const CurlTrust* trust,
                                                               std::shared_ptr<SavedSession> saved);

}  // namespace sluice::dispatch
