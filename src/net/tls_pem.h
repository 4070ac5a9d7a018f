// SPDX-License-Identifier: Apache-2.0
#pragma once

// Loads certificates and keys in PEM format into a TLS context.
//
// Threading: any thread, as long as no other uses the context.
// Failure: INVALID_ARGUMENT, with a message that says what is missing, damaged or too weak.

#include <openssl/ssl.h>

#include <string>

#include "sluice/status.h"

namespace sluice::net {

/// Sets what the context presents to its peers. `chain_pem` has the own certificate first, and then
/// those of its issuers. It is an error if the key does not belong to the first certificate.
Status UseCertificateAndKey(const std::string& chain_pem, const std::string& key_pem,
                            SSL_CTX* context);

/// Makes a server ask its clients for a certificate from one of these authorities.
Status UseClientAuthorities(const std::string& pem, SSL_CTX* context);

}  // namespace sluice::net
