// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the CA certificates that the system trusts. OpenSSL, libcurl and librdkafka know only the
// path of the system that built them, and packages carry these libraries to other distributions.
//
// Threading: any thread.

namespace sluice::env {

struct CaLocation {
  const char* file = nullptr;        // PEM bundle; null: none
  const char* directory = nullptr;   // in OpenSSL's hashed layout; null: the library's default
  bool is_from_environment = false;  // either of the two
  bool is_file_from_environment = false;
};

/// SSL_CERT_FILE and SSL_CERT_DIR where they are set. Without the former, `file` is the system's
/// bundle, if there is one that this process may read.
[[nodiscard]] CaLocation FindCaCertificates();

}  // namespace sluice::env
