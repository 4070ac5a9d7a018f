// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server's certificate, and TLS for the connections that it accepts. ALPN chooses "h2" when the
// client offers it, otherwise HTTP/1; a client that offers neither is refused with the alert
// no_application_protocol, and one that does not use ALPN gets HTTP/1.1.
//
// With client CAs, a client may present a certificate (ByteStream::peer_name). One from another CA
// fails the handshake. Session resumption is then disabled, since a resumed session could keep an
// expired certificate.
//
// A context is immutable. To rotate the certificate, create a new context for new connections.
//
// Threading: any thread.
// Ownership: streams may outlive the context.

#include <memory>
#include <string>

#include "net/byte_stream.h"
#include "net/certificate_expiry.h"
#include "net/tls_context.h"
#include "net/unique_fd.h"
#include "sluice/status.h"

namespace sluice::net {

class TlsServerContext {
 public:
  /// The certificate of the server comes first, then those of its issuers.
  /// `client_authorities_pem`: the issuers of client certificates; empty: clients are not asked for
  /// one. Errors: INVALID_ARGUMENT when there is no certificate or no key, when one is damaged or
  /// too weak, and when the key does not belong to the certificate.
  static StatusOr<std::shared_ptr<const TlsServerContext>> Make(
      const std::string& certificate_chain_pem, const std::string& private_key_pem,
      const std::string& client_authorities_pem = {});

  /// `socket` is non-blocking.
  [[nodiscard]] std::unique_ptr<ByteStream> Accept(UniqueFd socket) const;

  /// When the first certificate of the chain expires.
  [[nodiscard]] std::optional<absl::Time> expiry() const { return expiry_; }

 private:
  TlsServerContext(SslContextPtr context, std::string_view chain_pem)
      : context_(std::move(context)), expiry_(CertificateExpiry(chain_pem)) {}

  const SslContextPtr context_;
  const std::optional<absl::Time> expiry_;
};

}  // namespace sluice::net
