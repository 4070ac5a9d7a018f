// SPDX-License-Identifier: Apache-2.0
#pragma once

// The certificate chain and the private key of the server, and the authorities of client
// certificates, as PEM.

#include <string>

#include "sluice/status.h"

namespace sluice::listener {

struct TlsMaterial {
  std::string certificate_chain_pem;
  std::string private_key_pem;
  std::string client_authorities_pem;  // empty: none

  /// `client_authorities_file` may be empty.
  /// Errors: INVALID_ARGUMENT naming the file that cannot be read or has no such PEM block.
  static StatusOr<TlsMaterial> Load(const std::string& certificate_file,
                                    const std::string& key_file,
                                    const std::string& client_authorities_file);
};

}  // namespace sluice::listener
