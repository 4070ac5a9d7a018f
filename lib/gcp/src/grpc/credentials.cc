// SPDX-License-Identifier: Apache-2.0
#include "sluice/gcp/credentials.h"

#include <grpcpp/security/credentials.h>

#include <nlohmann/json.hpp>
#include <optional>

#include "base/json_codec.h"
#include "credentials/json_fields.h"
#include "credentials/service_account.h"
#include "env/posix/file_system.h"
#include "env/text_file.h"
#include "sluice/env/system.h"

namespace sluice::gcp {
namespace {

using Result = StatusOr<std::shared_ptr<grpc::ChannelCredentials>>;
constexpr std::size_t kFileBytesMax = 1 << 20;

/// Returns nothing on any error, since the message of the caller does not depend on the cause.
std::optional<std::string> ContentOf(const std::string& path) {
  env::PosixFileSystem files;
  StatusOr<std::string> content = env::ReadTextFile(files, path, kFileBytesMax);
  if (!content.ok() || content->empty()) return std::nullopt;
  return *std::move(content);
}

// Checks the key before gRPC, which would log content that it cannot parse, accept an invalid
// private key until the first call, and needs `client_id`, which our own tokens do not.
bool IsServiceAccountKey(const std::string& content) {
  const nlohmann::json key = ParseBoundedJson<nlohmann::json>(content);
  if (!key.is_object()) return false;
  JsonFields fields(key);
  const bool is_key = fields.Text("type") == "service_account" && !fields.Text("client_id").empty();
  const env::SystemClock clock;
  return is_key && ServiceAccountTokens::Make(key, &clock, nullptr).ok();
}

Result FromKeyFile(const std::string& path) {
  const std::optional<std::string> content = ContentOf(path);
  if (!content || !IsServiceAccountKey(*content)) return InvalidArgument("{}", kKeyFileMessage);
  const auto caller =
      grpc::ServiceAccountJWTAccessCredentials(*content, grpc::kMaxAuthTokenLifetimeSecs);
  if (caller == nullptr) return InvalidArgument("{}", kKeyFileMessage);
  return grpc::CompositeChannelCredentials(grpc::SslCredentials({}), caller);
}

/// Reads the token once, unlike the channels of this library.
Result WithToken(std::shared_ptr<grpc::ChannelCredentials> tls, const std::string& token_file) {
  if (token_file.empty()) return tls;
  SLUICE_ASSIGN_OR_RETURN(const std::string token, ReadTokenFile(token_file));
  return grpc::CompositeChannelCredentials(tls, grpc::AccessTokenCredentials(token));
}

Result Tls(const std::string& root_file, const ClientIdentity& identity) {
  grpc::SslCredentialsOptions options;
  if (!root_file.empty()) {
    std::optional<std::string> roots = ContentOf(root_file);
    if (!roots) return NotFound("the file of trusted certificates {} cannot be read", root_file);
    options.pem_root_certs = *std::move(roots);
  }
  if (!identity.certificate_file.empty()) {
    std::optional<std::string> certificate = ContentOf(identity.certificate_file);
    std::optional<std::string> key = ContentOf(identity.certificate_key_file);
    if (!certificate || !key) {
      return NotFound("the client's certificate {} or its key cannot be read",
                      identity.certificate_file);
    }
    options.pem_cert_chain = *std::move(certificate);
    options.pem_private_key = *std::move(key);
  }
  return WithToken(grpc::SslCredentials(options), identity.token_file);
}

}  // namespace

Result MakeChannelCredentials(const Credentials& credentials) {
  if (!credentials.id_token_audience.empty()) {
    return InvalidArgument("ID tokens are not supported for gRPC C++ channels");
  }
  switch (credentials.kind) {
    case Credentials::Kind::kPlaintext:
      return grpc::InsecureChannelCredentials();
    case Credentials::Kind::kTls:
      return Tls(credentials.tls_root_file, credentials.identity);
    case Credentials::Kind::kServiceAccountKey:
      return FromKeyFile(credentials.key_file);
    case Credentials::Kind::kMetadataServer:
      return grpc::CompositeChannelCredentials(grpc::SslCredentials({}),
                                               grpc::GoogleComputeEngineCredentials());
    case Credentials::Kind::kApplicationDefault: {
      auto found = grpc::GoogleDefaultCredentials();
      if (found == nullptr) {
        return FailedPrecondition(
            "no application default credentials: set GOOGLE_APPLICATION_CREDENTIALS, log in with "
            "gcloud, or name a key file");
      }
      return found;
    }
  }
  return Internal("unknown kind of credentials {}", static_cast<int>(credentials.kind));
}

}  // namespace sluice::gcp
