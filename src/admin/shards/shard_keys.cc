// SPDX-License-Identifier: Apache-2.0
#include "admin/shards/shard_keys.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "admin/issuer_api.h"
#include "base/json_codec.h"
#include "dispatch/tokens/token_issuer.h"

namespace sluice::admin {
namespace {

/// Verifiers give up after a few seconds, so a frozen shard must not delay them for long.
constexpr Duration kKeysTimeout = absl::Seconds(2);
/// While the keys of a shard are missing.
constexpr Duration kKeysRetryInterval = absl::Seconds(1);
/// Well below dispatch::kPublishAhead, so that a key is known before it signs.
constexpr Duration kKeysRefreshInterval = absl::Minutes(20);

}  // namespace

bool ShardKeys::IsComplete(const std::string& path) const {
  const auto known = known_.find(path);
  return known != known_.end() &&
         std::ranges::all_of(ownership_.state()->list.Names(), [&known](const std::string& shard) {
           return known->second.contains(shard);
         });
}

void ShardKeys::Serve(const std::string& path, const Respond& respond) {
  const net::HttpRequest request{.method = "GET", .path = path};
  calls_.Send(SameRequestTo(ownership_.state()->list.Names(), request), kKeysTimeout,
              [this, path, respond](const ShardResponses& responses) {
                nlohmann::json keys = nlohmann::json::object();
                env::MutexLock lock(mutex_);
                auto& known = known_[path];
                for (const auto& [shard, body] : responses.bodies) known[shard] = body;
                for (const auto& [shard, body] : known) {
                  if (path == dispatch::kCertificatesPath) keys.update(body);
                  for (const auto& key : body.value("keys", nlohmann::json::array())) {
                    keys["keys"].push_back(key);
                  }
                }
                const bool is_complete = IsComplete(path);
                lock.Unlock();
                respond(keys.empty()
                            ? responses.FirstFailure().value_or(IssuerDocument("{}", false))
                            : IssuerDocument(SerializeJson(keys), is_complete));
              });
}

void ShardKeys::Refresh() {
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  const bool is_due = now >= refresh_at_;
  if (is_due) refresh_at_ = env::After(now, kKeysRefreshInterval);
  for (const std::string_view each : {dispatch::kKeysPath, dispatch::kCertificatesPath}) {
    const std::string path(each);
    env::MutexLock lock(mutex_);
    const bool is_complete = IsComplete(path);
    lock.Unlock();
    if (is_due || !is_complete) Serve(path, [](const net::HttpResponse& /*keys*/) {});
  }
  timer_.PostAfter(kKeysRetryInterval, [this] { Refresh(); });
}

}  // namespace sluice::admin
