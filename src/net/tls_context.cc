// SPDX-License-Identifier: Apache-2.0
#include "net/tls_context.h"

#include "sluice/status.h"

namespace sluice::net {

SslContextPtr MakeTlsContext(const SSL_METHOD* method) {
  SslContextPtr context(SSL_CTX_new(method));
  SLUICE_CHECK(context != nullptr, "out of memory");
  SLUICE_CHECK(SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION) == 1 &&
                   SSL_CTX_set_cipher_list(context.get(), "ECDHE+AESGCM:ECDHE+CHACHA20") == 1,
               "OpenSSL has these versions and ciphers");
  // Treats an EOF without close_notify as an EOF; TlsStream reports the difference.
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  // Idle connections keep no buffers. A write may be retried from another address, since small
  // pieces are gathered again.
  SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                                      SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  // One system call for a record, not one for its header and one for the rest.
  SSL_CTX_set_read_ahead(context.get(), 1);
  // Sessions are resumed by tickets, which the client keeps.
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  return context;
}

SslPtr MakeSsl(SSL_CTX* context) {
  SslPtr ssl(SSL_new(context));
  SLUICE_CHECK(ssl != nullptr, "out of memory");
  return ssl;
}

}  // namespace sluice::net
