// SPDX-License-Identifier: Apache-2.0
#include "server/shared_issuer.h"

#include <string_view>
#include <utility>

#include "dispatch/tokens/key_ring.h"
#include "engine/records/cluster_records.h"

namespace sluice::server {
namespace {

constexpr std::string_view kSharedIssuerName = "issuer";

}  // namespace

Status SyncSigningKeys(engine::ClusterNode& node, env::FileSystem& files, const std::string& path) {
  const StatusOr<std::string> shared = node.ReadShared(kSharedKeysName);
  const StatusOr<std::string> own = env::ReadFile(files, path, dispatch::kKeyFileBytesMax);
  if (shared.ok()) return own == shared ? Status() : env::WriteFileAtomically(files, path, *shared);
  if (!absl::IsNotFound(shared.status())) return shared.status();
  if (own.ok()) return ShareSigningKeys(node, *own);
  return absl::IsNotFound(own.status()) ? Status() : own.status();
}

Status ShareSigningKeys(engine::ClusterNode& node, std::string keys) {
  return node.WriteShared(kSharedKeysName, std::move(keys));
}

StatusOr<std::string> SharedIssuerUrl(engine::ClusterNode& node,
                                      const config::ServerOptions& options) {
  if (!options.tokens_issuer.empty()) return options.tokens_issuer;
  StatusOr<std::string> url = node.ReadShared(kSharedIssuerName);
  if (absl::IsNotFound(url.status())) {
    url = config::IssuerUrl(options, options.listen.front().port);
    SLUICE_RETURN_IF_ERROR(node.WriteShared(kSharedIssuerName, *url));
  }
  if (url.ok()) SLUICE_RETURN_IF_ERROR(config::CheckOwnIssuer(options.access, *url));
  return url;
}

Status DetachSigningKeys(const store::Store& store, env::FileSystem& files,
                         const std::string& path) {
  const StatusOr<std::string> keys = engine::ReadSharedValue(store, kSharedKeysName);
  if (!keys.ok()) return absl::IsNotFound(keys.status()) ? Status() : keys.status();
  return env::WriteFileAtomically(files, path, *keys);
}

StatusOr<std::unique_ptr<dispatch::TokenIssuer>> ViewSharedIssuer(
    engine::ClusterNode& node, const config::ServerOptions& options, env::FileSystem* files,
    env::Clock* clock) {
  const StatusOr<std::string> keys = node.ReadShared(kSharedKeysName);
  const StatusOr<std::string> url =
      options.tokens_issuer.empty() ? node.ReadShared(kSharedIssuerName) : options.tokens_issuer;
  if (!keys.ok() || !url.ok())
    return Unavailable("no owner responds, and this node does not know the cluster's keys");
  SLUICE_ASSIGN_OR_RETURN(
      auto ring,
      dispatch::KeyRing::View(
          {.files = files, .path = "", .life_time = options.tokens_key_lifetime}, *keys));
  auto issuer = std::make_unique<dispatch::TokenIssuer>(
      dispatch::TokenIssuer::Dependencies{std::move(ring), clock});
  issuer->SetIssuer(*url);
  return issuer;
}

}  // namespace sluice::server
