// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes libcurl verify servers with the certificates of a net::TrustStore.
//
// libcurl parses the whole CA bundle for each connection if there is a CA directory, and otherwise
// caches it for a day. It loads nothing only if CURLOPT_SSL_VERIFYPEER is off. That option is
// therefore turned off, and verification is turned on in the OpenSSL context of each connection
// instead. libcurl still checks the host name.
//
// Threading: any thread.

#include <curl/curl.h>
#include <openssl/ssl.h>

#include <cstdint>
#include <memory>
#include <string>

#include "net/trust_store.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"

namespace sluice::dispatch {

/// Whether libcurl uses the same TLS library as this program. It does in all packages of Sluice.
[[nodiscard]] bool LibcurlSharesOpenSsl();

class CurlTrust {
 public:
  /// Trusts only the PEM file `ca_file`. If that is empty, trusts the locations of
  /// env/posix/ca_bundle.h, with libcurl's built-in CA directory as the default.
  /// This object must outlive the transfers of `easy`.
  explicit CurlTrust(CURL* easy, const std::string& ca_file = {});
  CurlTrust(const CurlTrust&) = delete;
  CurlTrust& operator=(const CurlTrust&) = delete;

  /// Turns on verification for one connection, and returns the generation of the certificates.
  /// A caller that replaces CURLOPT_SSL_CTX_FUNCTION must call this from its own function.
  /// Errors: those of net::TrustStore, if it has never loaded any certificates.
  StatusOr<std::uint64_t> RequireVerification(SSL_CTX* context, env::MonotonicTime now) const;

  /// Null if libcurl has another TLS library, and therefore loads the certificates itself.
  [[nodiscard]] const std::shared_ptr<net::TrustStore>& store() const { return store_; }

 private:
  static CURLcode OnContext(CURL* easy, void* context, void* self);

  std::shared_ptr<net::TrustStore> store_;
};

}  // namespace sluice::dispatch
