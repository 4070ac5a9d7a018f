// SPDX-License-Identifier: Apache-2.0
#include "listener/tls.h"

#include <cerrno>
#include <fstream>
#include <sstream>
#include <string_view>
#include <system_error>

namespace sluice::listener {
namespace {

StatusOr<std::string> ReadPem(const std::string& path, std::string_view what,
                              std::string_view marker) {
  std::ifstream file(path, std::ios::binary);
  if (!file) {
    const std::string reason = std::generic_category().message(errno);
    return InvalidArgument("TLS {} file {} cannot be read: {}", what, path, reason);
  }
  std::ostringstream text;
  text << file.rdbuf();
  if (text.str().find(marker) == std::string::npos) {
    return InvalidArgument("TLS {} file {} holds no PEM block of that kind", what, path);
  }
  return text.str();
}

}  // namespace

StatusOr<TlsMaterial> TlsMaterial::Load(const std::string& certificate_file,
                                        const std::string& key_file,
                                        const std::string& client_authorities_file) {
  TlsMaterial material;
  SLUICE_ASSIGN_OR_RETURN(material.certificate_chain_pem,
                          ReadPem(certificate_file, "certificate", "-----BEGIN CERTIFICATE-----"));
  SLUICE_ASSIGN_OR_RETURN(material.private_key_pem, ReadPem(key_file, "key", "PRIVATE KEY-----"));
  if (!client_authorities_file.empty()) {
    SLUICE_ASSIGN_OR_RETURN(
        material.client_authorities_pem,
        ReadPem(client_authorities_file, "client authority", "-----BEGIN CERTIFICATE-----"));
  }
  return material;
}

}  // namespace sluice::listener
