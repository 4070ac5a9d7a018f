// SPDX-License-Identifier: Apache-2.0
#include "server/curl_trust.h"

#include <fmt/format.h>
#include <openssl/ssl.h>

#include <chrono>
#include <string_view>

#include "env/posix/ca_bundle.h"

namespace sluice::server {
namespace {

net::TrustSources DefaultTrustSources(CURL* easy) {
  const env::CaLocation location = env::FindCaCertificates();
  const char* directory = location.directory;
  if (directory == nullptr) curl_easy_getinfo(easy, CURLINFO_CAPATH, &directory);
  const char* file = location.file;
  if (file == nullptr && directory == nullptr) curl_easy_getinfo(easy, CURLINFO_CAINFO, &file);
  return {file != nullptr ? file : "", directory != nullptr ? directory : ""};
}

const char* NullIfEmpty(const std::string& text) { return text.empty() ? nullptr : text.c_str(); }

}  // namespace

bool LibcurlSharesOpenSsl() {
  static const bool kIsShared = [] {
    const char* const library = curl_version_info(CURLVERSION_NOW)->ssl_version;
    return library != nullptr &&
           std::string_view(library).starts_with(fmt::format("OpenSSL/{}.", OPENSSL_VERSION_MAJOR));
  }();
  return kIsShared;
}

CurlTrust::CurlTrust(CURL* easy, const std::string& ca_file) {
  const net::TrustSources sources =
      ca_file.empty() ? DefaultTrustSources(easy) : net::TrustSources{.file = ca_file};
  if (LibcurlSharesOpenSsl() &&
      curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, &OnContext) == CURLE_OK) {
    store_ = net::TrustStore::Shared(sources);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, this);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    return;
  }
  curl_easy_setopt(easy, CURLOPT_CAINFO, NullIfEmpty(sources.file));
  curl_easy_setopt(easy, CURLOPT_CAPATH, NullIfEmpty(sources.directories));
}

CURLcode CurlTrust::OnContext(CURL* /*easy*/, void* context, void* self) {
  auto* const tls = static_cast<SSL_CTX*>(context);
  // libcurl verifies an HTTPS proxy itself, and would add its certificates to the shared store.
  if (SSL_CTX_get_verify_mode(tls) != SSL_VERIFY_NONE) return CURLE_OK;
  const net::TrustStore::Snapshot trusted =
      static_cast<CurlTrust*>(self)->store_->Current(std::chrono::steady_clock::now());
  if (trusted.certificates == nullptr) return CURLE_SSL_CACERT_BADFILE;
  SSL_CTX_set1_cert_store(tls, trusted.certificates.get());
  // As in libcurl, a trusted certificate need not be a root.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(tls), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, nullptr);
  return CURLE_OK;
}

}  // namespace sluice::server
