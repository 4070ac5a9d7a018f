// SPDX-License-Identifier: Apache-2.0
#pragma once

// The address and TLS settings with which a Worker or a Receiver listens for calls.
//
// Threading: the options are plain values.

#include <string>

namespace sluice::workqueue {

struct ListenOptions {
  std::string address = "127.0.0.1:8080";  // with port 0, the system chooses a free port
  /// Whether to serve other machines without TLS, for example behind Cloud Run's proxy. A loopback
  /// address always accepts plaintext, even if TLS is configured.
  bool allow_plaintext_remote = false;
  /// The PEM files with the certificate and its private key. Set both to use TLS, or neither.
  /// If the files change, new connections use the last valid pair within seconds.
  std::string tls_cert;
  std::string tls_key;
};

}  // namespace sluice::workqueue
