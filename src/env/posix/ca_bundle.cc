// SPDX-License-Identifier: Apache-2.0
#include "env/posix/ca_bundle.h"

#include <unistd.h>

#include <array>
#include <cstdlib>

namespace sluice::env {
namespace {

const char* NonEmptyVariable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): never changed
  return value != nullptr && *value != '\0' ? value : nullptr;
}

const char* FindSystemCaBundle() {
  static constexpr std::array kPaths{
      "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch, Gentoo
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora, RHEL, Amazon Linux
      "/etc/pki/tls/certs/ca-bundle.crt",                   // the same, older
      "/etc/ssl/ca-bundle.pem",                             // openSUSE
      "/etc/ssl/cert.pem",                                  // Alpine
  };
  for (const char* const path : kPaths) {
    if (::access(path, R_OK) == 0) return path;
  }
  return nullptr;
}

}  // namespace

CaLocation FindCaCertificates() {
  const char* const file = NonEmptyVariable("SSL_CERT_FILE");
  const char* const directory = NonEmptyVariable("SSL_CERT_DIR");
  return {file != nullptr ? file : FindSystemCaBundle(), directory,
          file != nullptr || directory != nullptr, file != nullptr};
}

}  // namespace sluice::env
