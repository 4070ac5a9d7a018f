// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes libcurl verify servers with the certificates of a net::TrustStore.
//
// The aim is to keep libcurl from loading certificates itself. Otherwise it parses the whole CA
// bundle for each connection if there is a CA directory, and caches the bundle for a day if there
// is none. The only way to prevent the loading is to turn CURLOPT_SSL_VERIFYPEER off. This class
// does that, and turns verification on in the OpenSSL context of each connection instead. libcurl
// still checks the host name.
//
// Threading: any thread may call the methods.

#include <curl/curl.h>

#include <memory>
#include <string>

#include "net/trust_store.h"

namespace sluice::server {

/// Returns whether libcurl uses the same TLS library as this program. It does in all packages of
/// Sluice.
[[nodiscard]] bool LibcurlSharesOpenSsl();

class CurlTrust {
 public:
  /// Makes `easy` trust only the certificates in the PEM file `ca_file`. If `ca_file` is empty, the
  /// system's certificates are trusted. env/posix/ca_bundle.h locates them, with libcurl's built-in
  /// CA directory as the default. This object must outlive the transfers of `easy`.
  explicit CurlTrust(CURL* easy, const std::string& ca_file = {});
  CurlTrust(const CurlTrust&) = delete;
  CurlTrust& operator=(const CurlTrust&) = delete;

 private:
  static CURLcode OnContext(CURL* easy, void* context, void* self);

  std::shared_ptr<net::TrustStore> store_;
};

}  // namespace sluice::server
