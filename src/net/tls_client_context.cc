// SPDX-License-Identifier: Apache-2.0
#include "net/tls_client_context.h"

#include <absl/strings/ascii.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <chrono>
#include <utility>

#include "env/posix/ca_bundle.h"
#include "net/tls_error.h"
#include "net/tls_stream.h"

namespace sluice::net {
namespace {

bool IsReadable(const char* path) { return ::access(path, R_OK) == 0; }

StatusOr<TrustSources> FindTrustSources(const std::string& root_file) {
  if (!root_file.empty()) return TrustSources{.file = root_file};
  const env::CaLocation location = env::FindCaCertificates();
  if (location.is_from_environment || IsReadable(X509_get_default_cert_file()) ||
      IsReadable(X509_get_default_cert_dir())) {
    return TrustSources{
        .file = location.is_file_from_environment ? location.file : X509_get_default_cert_file(),
        .directories =
            location.directory != nullptr ? location.directory : X509_get_default_cert_dir(),
        .are_defaults = true};
  }
  if (location.file != nullptr) return TrustSources{.file = location.file};
  return NotFound("the system has no trusted certificates; name a file with SSL_CERT_FILE");
}

Status UseClientCertificate(const ClientCertificate& own, SSL_CTX* context) {
  for (const std::string& path : {own.certificate_file, own.key_file}) {
    if (!IsReadable(path.c_str()))
      return NotFound("the client's certificate needs {:?}, which cannot be read", path);
  }
  if (SSL_CTX_use_certificate_chain_file(context, own.certificate_file.c_str()) == 1 &&
      SSL_CTX_use_PrivateKey_file(context, own.key_file.c_str(), SSL_FILETYPE_PEM) == 1) {
    return absl::OkStatus();
  }
  return InvalidArgument("{} and {} are not a certificate and its key: {}", own.certificate_file,
                         own.key_file, TakeTlsError());
}

}  // namespace

Status SetExpectedHost(const std::string& host, SSL* ssl) {
  X509_VERIFY_PARAM* const expected = SSL_get0_param(ssl);
  if (X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str()) == 1) return {};
  std::string name = absl::AsciiStrToLower(host);  // some servers match the name byte by byte
  if (name.ends_with('.')) name.pop_back();        // of an absolute name; certificates have none
  X509_VERIFY_PARAM_set_hostflags(expected, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  // OpenSSL would accept any certificate for an empty name, and any subdomain after a leading dot.
  if (name.empty() || name.starts_with('.') || name.contains('\0') ||
      X509_VERIFY_PARAM_set1_host(expected, name.data(), name.size()) != 1 ||
      SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data()) != 1) {
    return InvalidArgument("TLS: {:?} is not a valid host name for a certificate", host);
  }
  return {};
}

StatusOr<std::shared_ptr<const TlsClientContext>> TlsClientContext::Make(
    const std::string& root_file, const ClientCertificate& own) {
  SslContextPtr context = MakeTlsContext(TLS_client_method());
  ERR_clear_error();
  SLUICE_ASSIGN_OR_RETURN(const TrustSources sources, FindTrustSources(root_file));
  std::shared_ptr<TrustStore> trust = TrustStore::Shared(sources);
  SLUICE_RETURN_IF_ERROR(trust->Current(std::chrono::steady_clock::now()).status);
  std::unique_ptr<CertificateFiles> files;
  if (!own.certificate_file.empty() || !own.key_file.empty()) {
    files = std::make_unique<CertificateFiles>(own.certificate_file, own.key_file);
    Status status = files->Current().status;
    if (!status.ok() && files->has_pipe()) return status;
    // OpenSSL's own loader accepts more, since it asks on the terminal for a key's passphrase.
    if (!status.ok()) SLUICE_RETURN_IF_ERROR(UseClientCertificate(own, context.get()));
  }
  return std::shared_ptr<const TlsClientContext>(
      new TlsClientContext(std::move(context), std::move(trust), std::move(files)));
}

StatusOr<std::unique_ptr<ByteStream>> TlsClientContext::Connect(UniqueFd socket,
                                                                const std::string& host,
                                                                std::string_view protocol) const {
  const auto pair = own_ == nullptr ? nullptr : own_->Current().pair;
  SslPtr ssl = MakeSsl(pair == nullptr ? context_.get() : pair->client_context.get());
  SSL_set_connect_state(ssl.get());
  SSL_set_verify(ssl.get(), SSL_VERIFY_PEER, nullptr);
  // OpenSSL also completes the chain of a client certificate from the trusted certificates.
  const TrustStore::Snapshot trusted = trust_->Current(std::chrono::steady_clock::now());
  for (const int purpose : {SSL_CTRL_SET_VERIFY_CERT_STORE, SSL_CTRL_SET_CHAIN_CERT_STORE}) {
    SSL_ctrl(ssl.get(), purpose, /*larg=*/1, trusted.certificates.get());  // takes a reference
  }
  ERR_clear_error();
  SLUICE_RETURN_IF_ERROR(SetExpectedHost(host, ssl.get()));
  std::string offer(1, static_cast<char>(protocol.size()));
  offer += protocol;
  // Unlike all others, this function returns 0 for success.
  SLUICE_CHECK(SSL_set_alpn_protos(ssl.get(), reinterpret_cast<const unsigned char*>(offer.data()),
                                   static_cast<unsigned>(offer.size())) == 0,
               "out of memory");
  return std::make_unique<TlsStream>(std::move(socket), std::move(ssl), protocol == "h2");
}

MakeSecureStream TlsClientContext::ConnectWith(std::shared_ptr<const TlsClientContext> context,
                                               std::string_view protocol) {
  return [context = std::move(context), protocol](UniqueFd socket, const std::string& host) {
    return context->Connect(std::move(socket), host, protocol);
  };
}

}  // namespace sluice::net
