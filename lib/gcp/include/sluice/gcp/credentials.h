// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes how a client secures its connection and proves its identity. For Google's services, you
// can use a service account key, the metadata server, or application default credentials.
// Application default credentials are looked up in the variable GOOGLE_APPLICATION_CREDENTIALS,
// then in gcloud's file, then at the metadata server. For a Sluice server, you use a token or a
// client certificate (see ClientIdentity). The design is explained in
// docs/adr/0010-credentials-are-our-own.md.
//
// Threading: any thread may call these functions, and several channels may share a result.
// Failure: every failure to load a key file has the same message, whatever the cause. Error
// messages contain neither the path nor the content of a key file.

#include <memory>
#include <string>

#include "sluice/status.h"

namespace grpc {
class ChannelCredentials;
}  // namespace grpc

namespace sluice::gcp {

/// The token or certificate with which a client identifies itself to a Sluice server that has
/// access control. Both are normally sent only over TLS. As an exception, this library's own gRPC
/// channels also send the token in plaintext, but only to a loopback address.
struct ClientIdentity {
  /// The path of a file that holds a bearer token. If the file changes, the new token takes effect
  /// within a minute. The exception is a channel of the gRPC C++ library (see
  /// MakeChannelCredentials), which reads the file only once.
  std::string token_file = {};
  /// The path of a PEM file with the client's certificate and its chain. Each new connection
  /// uses the last valid certificate and key. A channel of gRPC C++ reads them only once.
  std::string certificate_file = {};
  std::string certificate_key_file = {};

  /// Takes the three paths from the environment variables SLUICE_TOKEN_FILE,
  /// SLUICE_CLIENT_CERTIFICATE and SLUICE_CLIENT_KEY.
  /// Requires: no other thread changes the environment of the process.
  [[nodiscard]] static ClientIdentity FromEnvironment();
  friend bool operator==(const ClientIdentity&, const ClientIdentity&) = default;
};

/// Returns the token in a file such as ClientIdentity::token_file, without surrounding whitespace.
/// Errors: UNAVAILABLE, with the path and the cause in the message.
StatusOr<std::string> ReadTokenFile(const std::string& path);

/// Selects the transport security and the identity of a channel.
struct Credentials {
  enum class Kind : unsigned char {
    /// Uses no TLS and sends no identity. The exception is the token of `identity`, which is sent
    /// to loopback addresses.
    kPlaintext,
    /// Uses TLS without Google credentials, as for a Sluice server that has a certificate. The
    /// client identifies itself with `identity`.
    kTls,
    /// Uses TLS and application default credentials, as Google's client libraries do.
    kApplicationDefault,
    /// Uses TLS and tokens that are signed with the key in `key_file`.
    kServiceAccountKey,
    /// Uses TLS and the tokens of the machine's service account, from the metadata server.
    kMetadataServer,
  };
  Kind kind = Kind::kPlaintext;
  /// The path of a service account's JSON key. It is used only with kServiceAccountKey.
  std::string key_file;
  /// The path of a PEM file with the certificates to trust. If it is empty, the system's
  /// certificates are trusted.
  std::string tls_root_file;
  /// If this is not empty, the client sends ID tokens for this audience instead of access tokens,
  /// as services on Cloud Run require. gRPC C++ channels do not support this.
  std::string id_token_audience = {};
  /// The identity to present to a Sluice server, with kTls or kPlaintext.
  ClientIdentity identity = {};
};

/// The message of every failure to load a key file.
inline constexpr const char* kKeyFileMessage =
    "the service account key file could not be loaded; it must be a readable JSON key of a service "
    "account";

/// Converts `credentials` into the credentials type of gRPC C++, for channels that you create
/// yourself. A key file or token file is read once, so later changes to it have no effect.
/// Requires: the program links `sluice_gcp_grpc`.
/// Errors:
/// - INVALID_ARGUMENT if `id_token_audience` is set, or with kKeyFileMessage if the key file cannot
///   be loaded.
/// - FAILED_PRECONDITION if application default credentials are needed and none are found.
/// - NOT_FOUND if `tls_root_file`, or the client's certificate or its key, cannot be read.
/// - UNAVAILABLE if the token file cannot be read.
StatusOr<std::shared_ptr<grpc::ChannelCredentials>> MakeChannelCredentials(
    const Credentials& credentials);

}  // namespace sluice::gcp
