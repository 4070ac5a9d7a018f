// SPDX-License-Identifier: Apache-2.0
#pragma once

// Readable messages for OpenSSL's errors. OpenSSL keeps them in a per-thread queue, which must be
// empty before any call whose result is checked.

#include <openssl/ssl.h>

#include <string>

#include "sluice/status.h"

namespace sluice::net {

/// OpenSSL's description of the last error. Clears the queue.
[[nodiscard]] std::string TakeTlsError();

/// UNAVAILABLE with the cause of a failed handshake, such as an expired certificate. Clears the
/// queue.
[[nodiscard]] Status TakeHandshakeError(const SSL* ssl);

/// UNAVAILABLE if the last error is a server's refusal of the certificate of `ssl`, a client. It
/// then clears the queue. Otherwise OK.
[[nodiscard]] Status TakeCertificateRefusal(const SSL* ssl);

}  // namespace sluice::net
