// SPDX-License-Identifier: Apache-2.0
#pragma once

// A node's connections to the nodes of all shards, its own included. It polls each for its state,
// and sends calls only to one that has proved that it belongs to the shard: to the owner, or to a
// standby while there is none.
//
// Threading: any thread; only AwaitReports blocks. Callbacks of calls run on the loop's thread.
// Ownership: the destructor fails the open calls.
// Failure: UNAVAILABLE with the name of the shard and the reason.

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "env/thread_pool.h"
#include "front/cluster/node_security.h"
#include "front/cluster/route.h"
#include "front/sharding/shard_secrets.h"
#include "shards/shard_state.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"

namespace sluice::front::sharding {

/// The client on whose behalf a node calls other shards.
struct Client {
  net::PeerInfo peer;
  std::string authorization;  // the header; may be empty
  Duration time_left = absl::InfiniteDuration();
};

/// Streams and waits have their own connections, which close when the server begins to stop.
enum class CallLength : std::uint8_t { kShort, kUnbounded };

class ShardLinks {
 public:
  struct Options {
    ShardSecrets secrets;
    cluster::NodeSecurity security = {};
    /// A report has changed. Must not block.
    std::function<void()> on_change = {};
  };

  ShardLinks(Options options, std::shared_ptr<net::LoopThread> loop)
      : options_(std::move(options)), loop_(std::move(loop)) {}
  ShardLinks(const ShardLinks&) = delete;
  ShardLinks& operator=(const ShardLinks&) = delete;
  ~ShardLinks() { timer_.Stop(); }

  /// Polls the nodes of `list`, and no others.
  void Follow(const shards::ShardList& list);
  /// Waits up to `wait_max` for the responses to the polls of Follow.
  void AwaitReports(Duration wait_max);
  /// Ends the calls of CallLength::kUnbounded, and refuses new ones.
  void BeginDrain();

  /// One for each address of the list.
  [[nodiscard]] std::vector<shards::NodeReport> Reports() const;
  /// The home of `resource` by the list of `own`, unless a shard still serves it by an older one.
  [[nodiscard]] std::string HomeOf(const shards::ShardState& own, std::string_view resource) const;
  /// As ShardList::HomesBelow, but complete also while the list changes. Errors: as
  /// shards::CheckCurrent.
  StatusOr<std::vector<std::string>> HomesBelow(const shards::ShardState& own,
                                                std::string_view parent) const;
  [[nodiscard]] const ShardSecrets& secrets() const { return options_.secrets; }

  /// Calls wait only for a shard that has responded within the last few seconds, or has not been
  /// polled yet.
  [[nodiscard]] cluster::FindRoute Finder(const std::string& shard,
                                          CallLength length = CallLength::kShort) const;
  /// A unary call with a serialized request. `done` may run before it returns.
  void Call(const std::string& shard, std::string_view path, const Client& client,
            std::string_view request, std::function<void(StatusOr<std::string>)> done) const;

 private:
  struct Node {
    shards::NodeReport report;
    std::uint64_t tag = 0;  // of report.state
    std::shared_ptr<cluster::Route> calls;
    std::shared_ptr<cluster::Route> streams;  // null after BeginDrain
    env::MonotonicTime responded_at = env::MonotonicTime::min();
    bool is_listed = false;
    bool is_unknown = true;  // until its first poll has ended
    bool is_polling = false;
    std::uint64_t poll_count = 0;  // a timer set before the last poll does nothing
    std::atomic<bool> is_suspected = false;
  };

  Node& NodeAt(const std::string& shard, const std::string& address)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] cluster::RouteOr Find(const std::string& shard, CallLength length) const;
  [[nodiscard]] bool MayWait(const std::string& shard, CallLength length,
                             const cluster::RouteWait& wait) const;
  void Await(const std::string& shard, CallLength length, cluster::RouteWait wait,
             cluster::FoundRoute found) const;
  /// Null if no node of the shard responds.
  [[nodiscard]] const Node* Best(const std::string& shard) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Poll(Node& node) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// A call has failed: polls early, since the shard may have another owner.
  void Suspect(Node& node);
  void OnResponse(Node& node, const StatusOr<cluster::wire::Description>& description);

  const Options options_;
  const std::shared_ptr<net::LoopThread> loop_;
  mutable env::ThreadPool timer_{env::ThreadPool::Options{.name = "shard-links"}};

  mutable env::Mutex mutex_;
  env::CondVar responded_;
  env::SystemRandom random_ ABSL_GUARDED_BY(mutex_);
  std::int64_t version_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_draining_ ABSL_GUARDED_BY(mutex_) = false;
  std::map<std::string, std::vector<Node*>> listed_ ABSL_GUARDED_BY(mutex_);
  /// By shard and address. A node that leaves the list stays here, so that its calls can finish.
  std::map<std::pair<std::string, std::string>, Node> nodes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::front::sharding
