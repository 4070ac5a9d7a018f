// SPDX-License-Identifier: Apache-2.0
#pragma once

// The TLS configuration of a client. Verifies servers by trusted certificates and host name.
//
// Threading: any thread.
// Ownership: streams may outlive the context.

#include <memory>
#include <string>
#include <string_view>

#include "net/byte_stream.h"
#include "net/certificate_files.h"
#include "net/tls_context.h"
#include "net/trust_store.h"
#include "net/unique_fd.h"
#include "sluice/status.h"

namespace sluice::net {

/// The PEM files of a client certificate. Empty: none.
struct ClientCertificate {
  std::string certificate_file;  // including intermediate certificates
  std::string key_file;
};

/// Makes `ssl` verify the server's certificate against `host`, and name that host to the server. An
/// address is never sent as a name (RFC 6066). Errors: INVALID_ARGUMENT.
Status SetExpectedHost(const std::string& host, SSL* ssl);

class TlsClientContext {
 public:
  /// `root_file`: the trusted certificates in PEM format; empty: those of the system, which
  /// SSL_CERT_FILE and SSL_CERT_DIR replace. A change to these files, or to those of `own`,
  /// applies to new connections.
  /// Errors: NOT_FOUND if a file cannot be read; INVALID_ARGUMENT if it has no certificate, or the
  /// key of `own` does not match.
  static StatusOr<std::shared_ptr<const TlsClientContext>> Make(const std::string& root_file,
                                                                const ClientCertificate& own = {});

  /// `socket` is non-blocking and may still be connecting. `host` is the name or address, without
  /// brackets, that the certificate must match. `protocol` is "h2" or "http/1.1"; with "h2", the
  /// handshake fails unless the server supports it. Errors: INVALID_ARGUMENT for an invalid `host`.
  [[nodiscard]] StatusOr<std::unique_ptr<ByteStream>> Connect(UniqueFd socket,
                                                              const std::string& host,
                                                              std::string_view protocol) const;

  /// Binds Connect to `context` and `protocol`, which has static storage.
  static MakeSecureStream ConnectWith(std::shared_ptr<const TlsClientContext> context,
                                      std::string_view protocol);

 private:
  TlsClientContext(SslContextPtr context, std::shared_ptr<TrustStore> trust,
                   std::unique_ptr<CertificateFiles> own)
      : context_(std::move(context)), trust_(std::move(trust)), own_(std::move(own)) {}

  const SslContextPtr context_;  // for as long as `own_` has no pair
  const std::shared_ptr<TrustStore> trust_;
  const std::unique_ptr<CertificateFiles> own_;  // null without a client certificate
};

}  // namespace sluice::net
