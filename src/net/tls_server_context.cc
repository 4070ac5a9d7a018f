// SPDX-License-Identifier: Apache-2.0
#include "net/tls_server_context.h"

#include <array>
#include <string_view>
#include <utility>

#include "net/tls_pem.h"
#include "net/tls_stream.h"

namespace sluice::net {
namespace {

// By preference. Clients of HTTP/1.0 are served like those of HTTP/1.1.
constexpr std::array<std::string_view, 3> kProtocols{"h2", "http/1.1", "http/1.0"};

// `offered` is a list of length-prefixed names. OpenSSL has checked the lengths.
int ChooseProtocol(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* chosen_size,
                   const unsigned char* offered, unsigned offered_size, void* /*unused*/) {
  for (const std::string_view protocol : kProtocols) {
    for (unsigned i = 0; i < offered_size; i += 1U + offered[i]) {
      const std::string_view name(reinterpret_cast<const char*>(offered + i + 1), offered[i]);
      if (name != protocol) continue;
      *chosen = offered + i + 1;
      *chosen_size = offered[i];
      return SSL_TLSEXT_ERR_OK;
    }
  }
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

}  // namespace

StatusOr<std::shared_ptr<const TlsServerContext>> TlsServerContext::Make(
    const std::string& certificate_chain_pem, const std::string& private_key_pem,
    const std::string& client_authorities_pem) {
  SslContextPtr context = MakeTlsContext(TLS_server_method());
  SLUICE_RETURN_IF_ERROR(
      UseCertificateAndKey(certificate_chain_pem, private_key_pem, context.get()));
  if (!client_authorities_pem.empty()) {
    SLUICE_RETURN_IF_ERROR(UseClientAuthorities(client_authorities_pem, context.get()));
  }
  SSL_CTX_set_alpn_select_cb(context.get(), &ChooseProtocol, nullptr);
  return std::shared_ptr<const TlsServerContext>(
      new TlsServerContext(std::move(context), certificate_chain_pem));
}

std::unique_ptr<ByteStream> TlsServerContext::Accept(UniqueFd socket) const {
  SslPtr ssl = MakeSsl(context_.get());
  SSL_set_accept_state(ssl.get());
  return std::make_unique<TlsStream>(std::move(socket), std::move(ssl), false);
}

}  // namespace sluice::net
