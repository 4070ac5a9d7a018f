// SPDX-License-Identifier: Apache-2.0
#pragma once

// Selects the credentials of a channel: application default credentials (the variable
// GOOGLE_APPLICATION_CREDENTIALS, gcloud's file, the metadata server), the key of a service
// account, or the metadata server. Messages have neither the path nor the content of a key file.
// (docs/adr/0010-credentials-are-our-own.md)
//
// Threading: any thread; channels may share the result.
// Failure: every failure to load a key file has the same message, whatever the cause.

#include <memory>
#include <string>

#include "sluice/status.h"

namespace grpc {
class ChannelCredentials;
}  // namespace grpc

namespace sluice::gcp {

/// A client's identity for a Sluice server with access control. Used over TLS. The library's own
/// gRPC channels also send the token in plaintext, but only to a loopback address.
struct ClientIdentity {
  std::string token_file = {};        // a bearer token; changes take effect within a minute
  std::string certificate_file = {};  // PEM, with its chain; read once
  std::string certificate_key_file = {};

  /// SLUICE_TOKEN_FILE, SLUICE_CLIENT_CERTIFICATE and SLUICE_CLIENT_KEY.
  /// Requires: no thread changes the variables of the process.
  [[nodiscard]] static ClientIdentity FromEnvironment();
  friend bool operator==(const ClientIdentity&, const ClientIdentity&) = default;
};

/// The token in a file of ClientIdentity. Errors: UNAVAILABLE with the path and the cause.
StatusOr<std::string> ReadTokenFile(const std::string& path);

/// Selects the transport security and the identity of a channel.
struct Credentials {
  enum class Kind : unsigned char {
    kPlaintext,           // no TLS; no identity, except for a token on loopback
    kTls,                 // TLS; a Sluice server with a certificate, called as `identity`
    kApplicationDefault,  // TLS; application default credentials, as in Google's clients
    kServiceAccountKey,   // TLS; signs with the key in `key_file`
    kMetadataServer,      // TLS; tokens of the machine's service account
  };
  Kind kind = Kind::kPlaintext;
  std::string key_file;       // kServiceAccountKey
  std::string tls_root_file;  // trusted certificates, PEM; empty: the system's
  /// If not empty: ID tokens for this audience in place of access tokens, as services on Cloud Run
  /// ask for. Not for channels of gRPC C++.
  std::string id_token_audience = {};
  ClientIdentity identity = {};  // kTls and kPlaintext
};

/// The message of every failure to load a key file.
inline constexpr const char* kKeyFileMessage =
    "the service account key file could not be loaded; it must be a readable JSON key of a service "
    "account";

/// The same for channels of gRPC C++, which has credentials of its own. Reads a key file once;
/// later changes of the file have no effect. Errors: INVALID_ARGUMENT with kKeyFileMessage;
/// FAILED_PRECONDITION when there are no application default credentials; NOT_FOUND for
/// `tls_root_file`.
StatusOr<std::shared_ptr<grpc::ChannelCredentials>> MakeChannelCredentials(
    const Credentials& credentials);

}  // namespace sluice::gcp
