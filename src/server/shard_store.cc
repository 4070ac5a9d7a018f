// SPDX-License-Identifier: Apache-2.0
#include "server/shard_store.h"

#include <cstdint>

#include "engine/records/cluster_records.h"

namespace sluice::server {
namespace {

constexpr std::uint64_t kShardStateBytesMax = std::uint64_t{64} << 20;

Status RemoveStateFile(env::FileSystem& files, const std::string& path) {
  const Status status = files.Remove(path);
  if (absl::IsNotFound(status)) return {};
  return status.ok() ? files.SyncDirectory(env::ParentPath(path)) : status;
}

}  // namespace

StatusOr<std::optional<shards::ShardState>> ShardStore::Load() const {
  if (path.empty()) return std::nullopt;
  StatusOr<std::string> text =
      node == nullptr ? absl::NotFoundError("") : node->ReadShared(kSharedShardsName);
  // Also for a new cluster, whose data may be that of a single server.
  if (absl::IsNotFound(text.status())) text = env::ReadFile(*files, path, kShardStateBytesMax);
  if (absl::IsNotFound(text.status()) || (text.ok() && text->empty() && node != nullptr)) {
    return std::nullopt;
  }
  SLUICE_RETURN_IF_ERROR(text.status());
  StatusOr<shards::ShardState> state = shards::DecodeState(*text);
  if (state.ok()) return *std::move(state);
  if (node != nullptr) return state.status();
  return WithPrefix(
      fmt::format("{} cannot be read. It holds only the list of shards, and no tasks or "
                  "messages. If you delete this file, the shard will serve again once all "
                  "shards have confirmed its list. Details",
                  path),
      state.status());
}

Status ShardStore::Save(const shards::ShardState& state) const {
  if (path.empty()) return {};
  const std::string text = shards::EncodeState(state);
  if (node == nullptr) return env::WriteFileAtomically(*files, path, text);
  SLUICE_RETURN_IF_ERROR(node->WriteShared(kSharedShardsName, text));
  return RemoveStateFile(*files, path);
}

Status ShardStore::Leave() const {
  SLUICE_ASSIGN_OR_RETURN(const std::optional<shards::ShardState> state, Load());
  if (!state) return {};
  if (state->list.shards.size() > 1) {
    return Aborted("the data belongs to shard {}, one of {}", state->shard,
                   state->list.shards.size());
  }
  if (node != nullptr) SLUICE_RETURN_IF_ERROR(node->WriteShared(kSharedShardsName, ""));
  return RemoveStateFile(*files, path);
}

Status DetachShardState(const store::Store& store, env::FileSystem& files,
                        const std::string& path) {
  const StatusOr<std::string> text = engine::ReadSharedValue(store, kSharedShardsName);
  if (!text.ok()) return absl::IsNotFound(text.status()) ? Status() : text.status();
  return text->empty() ? RemoveStateFile(files, path)
                       : env::WriteFileAtomically(files, path, *text);
}

}  // namespace sluice::server
