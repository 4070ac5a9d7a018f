// SPDX-License-Identifier: Apache-2.0
#include "net/tls_error.h"

#include <openssl/err.h>
#include <openssl/x509_vfy.h>

#include <memory>
#include <string_view>

#include "sluice/env/system.h"

namespace sluice::net {
namespace {

// The host name or address that the peer's certificate had to match.
std::string ExpectedPeer(const SSL* ssl) {
  // OpenSSL has no const variant.
  X509_VERIFY_PARAM* const expected = SSL_get0_param(const_cast<SSL*>(ssl));
  if (const char* const host = X509_VERIFY_PARAM_get0_host(expected, 0)) return host;
  const auto free = [](char* text) { OPENSSL_free(text); };
  const std::unique_ptr<char, decltype(free)> address(X509_VERIFY_PARAM_get1_ip_asc(expected),
                                                      free);
  return address != nullptr ? address.get() : "the peer";
}

// A wrong clock makes certificates appear expired or not yet valid.
std::string TimeOfClock() {
  return absl::FormatTime("%Y-%m-%dT%H:%MZ", env::SystemClock().Now(), absl::UTCTimeZone());
}

std::string CertificateProblem(const SSL* ssl) {
  const long result = SSL_get_verify_result(ssl);
  const std::string_view detail = X509_verify_cert_error_string(result);
  switch (result) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return fmt::format("the certificate of {} has expired; this machine's clock says {}",
                         ExpectedPeer(ssl), TimeOfClock());
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return fmt::format("the certificate of {} is not valid yet; this machine's clock says {}",
                         ExpectedPeer(ssl), TimeOfClock());
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return fmt::format("the peer's certificate is not valid for {}", ExpectedPeer(ssl));
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return fmt::format("the certificate of {} has an unknown issuer ({})", ExpectedPeer(ssl),
                         detail);
    default:
      return fmt::format("the certificate of {} cannot be verified: {}", ExpectedPeer(ssl), detail);
  }
}

int LastSslReason() {
  const unsigned long error = ERR_peek_last_error();
  return ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0;
}

}  // namespace

std::string TakeTlsError() {
  const unsigned long error = ERR_peek_last_error();
  const char* const reason = ERR_reason_error_string(error);
  std::string text = reason != nullptr ? reason : fmt::format("OpenSSL error {:#x}", error);
  ERR_clear_error();
  return text;
}

Status TakeHandshakeError(const SSL* ssl) {
  const int reason = LastSslReason();
  if (reason >= SSL_AD_REASON_OFFSET) {  // an alert from the peer
    ERR_clear_error();
    return Unavailable("the peer has refused the TLS handshake: {}",
                       SSL_alert_desc_string_long(reason - SSL_AD_REASON_OFFSET));
  }
  switch (reason) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
      ERR_clear_error();
      return Unavailable("{}", CertificateProblem(ssl));
    case SSL_R_HTTP_REQUEST:
    case SSL_R_HTTPS_PROXY_REQUEST:
    case SSL_R_WRONG_VERSION_NUMBER:  // the first record is not TLS
      ERR_clear_error();
      return Unavailable("the peer does not speak TLS on this port");
    default:
      return Unavailable("the TLS handshake has failed: {}", TakeTlsError());
  }
}

Status TakeCertificateRefusal(const SSL* ssl) {
  if (SSL_is_server(ssl) == 1 || SSL_get_certificate(ssl) == nullptr) return {};
  switch (const int alert = LastSslReason() - SSL_AD_REASON_OFFSET) {
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_CERTIFICATE_EXPIRED:
    case SSL_AD_CERTIFICATE_REVOKED:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_DECRYPT_ERROR:  // the server knows an issuer of that name, but with another key
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
      ERR_clear_error();
      return Unavailable("the server has refused the client certificate: {}",
                         SSL_alert_desc_string_long(alert));
    default:
      return {};
  }
}

}  // namespace sluice::net
