// SPDX-License-Identifier: Apache-2.0
#pragma once

// The TLS settings and OpenSSL smart pointers that clients and servers share.
//
// Versions: TLS 1.2 and 1.3. Ciphers: those of TLS 1.3, and of TLS 1.2 the ones with forward
// secrecy and authenticated encryption, since HTTP/2 forbids the others (RFC 9113, 9.2.2).
//
// Threading: a context may be used by several threads once it is configured; an SSL by one.
// Failure: ends the process when there is no memory.

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <memory>

namespace sluice::net {

template <auto function>
struct FreeWith {
  template <typename T>
  void operator()(T* object) const {
    function(object);
  }
};
using SslContextPtr = std::unique_ptr<SSL_CTX, FreeWith<SSL_CTX_free>>;
using SslPtr = std::unique_ptr<SSL, FreeWith<SSL_free>>;
using BioPtr = std::unique_ptr<BIO, FreeWith<BIO_free_all>>;
using CertificatePtr = std::unique_ptr<X509, FreeWith<X509_free>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, FreeWith<EVP_PKEY_free>>;

/// `method`: TLS_server_method() or TLS_client_method().
[[nodiscard]] SslContextPtr MakeTlsContext(const SSL_METHOD* method);
[[nodiscard]] SslPtr MakeSsl(SSL_CTX* context);

}  // namespace sluice::net
