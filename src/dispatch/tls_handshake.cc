// SPDX-License-Identifier: Apache-2.0
#include "dispatch/tls_handshake.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace sluice::dispatch {
namespace {

constexpr auto kVerificationLifetime = std::chrono::hours(1);

/// The OpenSSL context owns this state, because libcurl may read a session ticket while it shuts
/// down a connection that the pool has already dropped.
struct Handshake {
  std::shared_ptr<Verification> verification;
  std::shared_ptr<SavedSession> saved;
};

int HandshakeIndex() {
  static const int kIndex =
      CRYPTO_get_ex_new_index(CRYPTO_EX_INDEX_SSL_CTX, 0, nullptr, nullptr, nullptr,
                              [](void*, void* handshake, CRYPTO_EX_DATA*, int, long, void*) {
                                delete static_cast<Handshake*>(handshake);
                              });
  return kIndex;
}

Handshake& HandshakeOf(const SSL* ssl) {
  return *static_cast<Handshake*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), HandshakeIndex()));
}

std::chrono::seconds TimeUntilExpiry(const X509* certificate) {
  int days = 0;
  int seconds = 0;
  ASN1_TIME_diff(&days, &seconds, nullptr, X509_get0_notAfter(certificate));
  return std::chrono::days(days) + std::chrono::seconds(seconds - 1);  // OpenSSL has rounded up
}

/// OpenSSL calls this in every full handshake, and never when a session is resumed.
int VerifyChain(X509_STORE_CTX* check, void* state) {
  Verification& verification = *static_cast<Verification*>(state);
  std::chrono::seconds lifetime = kVerificationLifetime;
  if (verification.trust != nullptr) {
    if (X509_verify_cert(check) != 1) return 0;
    const auto* const chain = reinterpret_cast<OPENSSL_STACK*>(X509_STORE_CTX_get0_chain(check));
    for (int i = 0; i < OPENSSL_sk_num(chain); ++i) {
      lifetime =
          std::min(lifetime, TimeUntilExpiry(static_cast<X509*>(OPENSSL_sk_value(chain, i))));
    }
  }
  verification.expiry = std::chrono::steady_clock::now() + lifetime;
  return 1;
}

/// libcurl has no hook between SSL_new and the ClientHello, so this runs as OpenSSL's info
/// callback.
void OfferSession(const SSL* ssl, int event, int /*value*/) {
  if (event != SSL_CB_HANDSHAKE_START || SSL_get_session(ssl) != nullptr) return;
  const Handshake& handshake = HandshakeOf(ssl);
  const SavedSession& saved = *handshake.saved;
  if (saved.session == nullptr || !saved.verification.IsValid(std::chrono::steady_clock::now())) {
    return;
  }
  SSL_SESSION* const copy = SSL_SESSION_dup(saved.session.get());
  SSL_set_session(const_cast<SSL*>(ssl), copy);
  SSL_SESSION_free(copy);
  handshake.verification->expiry = saved.verification.expiry;
}

/// Sessions are copied in both directions, because OpenSSL marks the session of a connection as
/// unusable when it has been resumed once, or when the connection is not shut down cleanly.
int SaveSession(SSL* ssl, SSL_SESSION* session) {
  const Handshake& handshake = HandshakeOf(ssl);
  handshake.saved->session.reset(SSL_SESSION_dup(session));
  handshake.saved->verification = *handshake.verification;
  return 0;  // OpenSSL keeps the ownership of `session`
}

}  // namespace

StatusOr<std::shared_ptr<const Verification>> PrepareHandshake(
    SSL_CTX* context, const CurlTrust* trust, std::shared_ptr<SavedSession> saved) {
  auto verification = std::make_shared<Verification>();
  if (trust != nullptr) {
    SLUICE_ASSIGN_OR_RETURN(verification->trust_generation,
                            trust->RequireVerification(context, std::chrono::steady_clock::now()));
    verification->trust = trust->store();
  }
  // Newer versions of libcurl would keep 80 KiB of buffers for each idle connection.
  SSL_CTX_set_default_read_buffer_len(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_cert_verify_callback(context, &VerifyChain, verification.get());
  if (saved != nullptr) {
    SSL_CTX_clear_options(context, SSL_OP_NO_TICKET);  // many TLS 1.2 servers resume only by ticket
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
    SSL_CTX_set_info_callback(context, &OfferSession);
    SSL_CTX_sess_set_new_cb(context, &SaveSession);
  }
  auto* const handshake = new Handshake{verification, std::move(saved)};
  SLUICE_CHECK(SSL_CTX_set_ex_data(context, HandshakeIndex(), handshake) == 1, "out of memory");
  return std::shared_ptr<const Verification>(std::move(verification));
}

}  // namespace sluice::dispatch
