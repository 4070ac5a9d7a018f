// SPDX-License-Identifier: Apache-2.0
#include "env/posix/ca_bundle.h"

#include <unistd.h>

#include <array>

namespace sluice::env {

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

}  // namespace sluice::env
