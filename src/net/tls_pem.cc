// SPDX-License-Identifier: Apache-2.0
#include "net/tls_pem.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "net/tls_context.h"
#include "net/tls_error.h"

namespace sluice::net {
namespace {

BioPtr BioOf(const std::string& text) {
  BioPtr reader(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  SLUICE_CHECK(reader != nullptr, "out of memory");
  return reader;
}

// By default, OpenSSL would prompt on the terminal.
int NoPassphrase(char* /*buffer*/, int /*size*/, int /*is_writing*/, void* is_asked) {
  *static_cast<bool*>(is_asked) = true;
  return -1;
}

// Whether the last PEM block was not found, rather than damaged.
bool IsAtEnd() {
  const unsigned long error = ERR_peek_last_error();
  return ERR_GET_LIB(error) == ERR_LIB_PEM && ERR_GET_REASON(error) == PEM_R_NO_START_LINE;
}

Status UseCertificates(const std::string& pem, SSL_CTX* context) {
  const BioPtr reader = BioOf(pem);
  const auto next = [&reader] {
    ERR_clear_error();
    return CertificatePtr(PEM_read_bio_X509(reader.get(), nullptr, nullptr, nullptr));
  };
  CertificatePtr certificate = next();
  if (certificate == nullptr) {
    if (IsAtEnd()) return InvalidArgument("TLS certificate: there is none in PEM format");
    return InvalidArgument("TLS certificate: it is damaged ({})", TakeTlsError());
  }
  if (SSL_CTX_use_certificate(context, certificate.get()) != 1) {
    return InvalidArgument("TLS certificate: it cannot be used ({})", TakeTlsError());
  }
  while ((certificate = next()) != nullptr) {
    if (SSL_CTX_add1_chain_cert(context, certificate.get()) != 1) {
      return InvalidArgument("TLS certificate: an issuer's certificate cannot be used ({})",
                             TakeTlsError());
    }
  }
  if (!IsAtEnd()) {
    return InvalidArgument("TLS certificate: an issuer's certificate is damaged ({})",
                           TakeTlsError());
  }
  return absl::OkStatus();
}

Status UseKey(const std::string& pem, SSL_CTX* context) {
  if (pem.find("PRIVATE KEY-----") == std::string::npos) {
    return InvalidArgument("TLS private key: there is none in PEM format");
  }
  const BioPtr reader = BioOf(pem);
  bool is_passphrase_asked = false;
  ERR_clear_error();
  const KeyPtr key(
      PEM_read_bio_PrivateKey(reader.get(), nullptr, &NoPassphrase, &is_passphrase_asked));
  if (is_passphrase_asked) {
    return InvalidArgument(
        "TLS private key: it is protected by a passphrase; store it unencrypted");
  }
  if (key == nullptr) {
    return InvalidArgument("TLS private key: it is damaged ({})", TakeTlsError());
  }
  if (X509_check_private_key(SSL_CTX_get0_certificate(context), key.get()) != 1) {
    return InvalidArgument("TLS private key: it does not belong to the (first) certificate");
  }
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1) {
    return InvalidArgument("TLS private key: it cannot be used ({})", TakeTlsError());
  }
  return absl::OkStatus();
}

}  // namespace

Status UseCertificateAndKey(const std::string& chain_pem, const std::string& key_pem,
                            SSL_CTX* context) {
  SLUICE_RETURN_IF_ERROR(UseCertificates(chain_pem, context));
  return UseKey(key_pem, context);
}

Status UseClientAuthorities(const std::string& pem, SSL_CTX* context) {
  const BioPtr reader = BioOf(pem);
  int count = 0;
  for (;; ++count) {
    ERR_clear_error();
    const CertificatePtr authority(PEM_read_bio_X509(reader.get(), nullptr, nullptr, nullptr));
    if (authority == nullptr) break;
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get()) != 1 ||
        SSL_CTX_add_client_CA(context, authority.get()) != 1) {
      return InvalidArgument("TLS client authority: it cannot be used ({})", TakeTlsError());
    }
  }
  if (!IsAtEnd())
    return InvalidArgument("TLS client authority: it is damaged ({})", TakeTlsError());
  if (count == 0) return InvalidArgument("TLS client authority: there is none in PEM format");
  // An authority may be an intermediate one, whose own issuer is not given.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(context, 0);
  return absl::OkStatus();
}

}  // namespace sluice::net
