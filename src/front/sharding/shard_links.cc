// SPDX-License-Identifier: Apache-2.0
#include "front/sharding/shard_links.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <set>

#include "front/cluster/relayed_call.h"
#include "front/errors_grpc.h"
#include "net/grpc_message.h"

namespace sluice::front::sharding {
namespace {

namespace wire = cluster::wire;

constexpr Duration kPollInterval = absl::Milliseconds(500);
/// While a shard has no owner, or another list.
constexpr Duration kUnsettledPollInterval = absl::Milliseconds(100);
constexpr Duration kSuspicionDelay = absl::Milliseconds(10);
constexpr Duration kNodeSilenceMax = absl::Seconds(2);
/// Longer than a takeover, for which calls wait at a standby.
constexpr Duration kUnaryCallTimeout = absl::Seconds(10);
constexpr Duration kRouteWaitMax = absl::Seconds(5);
/// Long enough for the poll that a failed call causes.
constexpr Duration kRouteRetryInterval = absl::Milliseconds(25);

net::GrpcChannelOptions ChannelToNode(const std::string& address) {
  return {.target = address,
          .message_bytes_max = net::LoopThread::kMemoryBytesMax / 2,
          .connect_timeout = kNodeSilenceMax,
          .backoff = {kSuspicionDelay, kUnsettledPollInterval},
          .ping_after = kNodeSilenceMax,
          .ping_timeout = 2 * kNodeSilenceMax};
}

StatusOr<wire::Description> ReadDescription(const net::GrpcStatus& status, std::string_view bytes,
                                            const std::string& nonce, const ShardSecrets& secrets) {
  if (status.code == absl::StatusCode::kUnimplemented) {
    return Unavailable("the server there is not a shard; start it with --shard");
  }
  if (status.code != absl::StatusCode::kOk) return Unavailable("{}", status.message);
  wire::DescribeResponse response;
  wire::Description description;
  if (!response.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ||
      !description.ParseFromString(response.description())) {
    return Unavailable("its response is malformed");
  }
  SLUICE_RETURN_IF_ERROR(secrets.Check(nonce + response.description(), response.proof()).status());
  return description;
}

/// `known`: the state that has the tag of the request.
StatusOr<shards::StatePtr> StateIn(const wire::Description& description, const std::string& shard,
                                   const shards::StatePtr& known) {
  if (description.shard() != shard) {
    return Unavailable("the server there belongs to shard {}; correct the address or its --shard",
                       description.shard());
  }
  if (!description.is_serving()) return shards::StatePtr();
  if (description.state().empty()) return known;
  SLUICE_ASSIGN_OR_RETURN(shards::ShardState state, shards::DecodeState(description.state()));
  return std::make_shared<const shards::ShardState>(std::move(state));
}

}  // namespace

ShardLinks::Node& ShardLinks::NodeAt(const std::string& shard, const std::string& address) {
  const auto [place, is_new] = nodes_.try_emplace({shard, address});
  Node& node = place->second;
  if (!is_new) return node;
  node.report = {shard, address, Unavailable("it has not responded yet")};
  const auto make_route = [&] {
    return std::make_shared<cluster::Route>(
        options_.secrets.signing_key(), loop_, options_.security.AppliedTo(ChannelToNode(address)),
        cluster::Counterpart{"shard " + shard, cluster::kShardProofHeader,
                             cluster::kShardForwardPath, [this, &node] { Suspect(node); }});
  };
  node.calls = make_route();
  if (!is_draining_) node.streams = make_route();
  return node;
}

void ShardLinks::Follow(const shards::ShardList& list) {
  const env::MutexLock lock(mutex_);
  version_ = list.version;
  listed_.clear();
  for (auto& [key, node] : nodes_) node.is_listed = false;
  for (const shards::Shard& shard : list.shards) {
    for (const std::string& address : shard.addresses) {
      Node& node = NodeAt(shard.name, address);
      node.is_listed = true;
      listed_[shard.name].push_back(&node);
      Poll(node);
    }
  }
}

void ShardLinks::AwaitReports(Duration wait_max) {
  const env::MutexLock lock(mutex_);
  responded_.WaitFor(mutex_, wait_max, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return std::ranges::none_of(nodes_, [](const auto& each) { return each.second.is_polling; });
  });
}

void ShardLinks::BeginDrain() {
  std::vector<std::shared_ptr<cluster::Route>> closed;  // destroyed after the mutex is released
  const env::MutexLock lock(mutex_);
  is_draining_ = true;
  closed.reserve(nodes_.size());
  for (auto& [key, node] : nodes_) closed.push_back(std::move(node.streams));
}

void ShardLinks::Poll(Node& node) {
  if (!node.is_listed || std::exchange(node.is_polling, true)) return;
  ++node.poll_count;
  wire::DescribeRequest request;
  request.set_nonce(fmt::format("{:016x}{:016x}", random_.Bits(), random_.Bits()));
  request.set_known_tag(node.tag);
  node.calls->channel.Call(
      node.calls->Request(cluster::kDescribePath, {}, kNodeSilenceMax), net::ToGrpcPayload(request),
      [this, &node, nonce = request.nonce()](const net::GrpcStatus& status,
                                             std::string_view bytes) {
        timer_.Post([this, &node, response = ReadDescription(status, bytes, nonce, secrets())] {
          OnResponse(node, response);
        });
      });
}

void ShardLinks::Suspect(Node& node) {
  if (node.is_suspected.exchange(true)) return;
  timer_.PostAfter(kSuspicionDelay, [this, &node] {
    const env::MutexLock lock(mutex_);
    node.is_suspected = false;
    Poll(node);
  });
}

void ShardLinks::OnResponse(Node& node, const StatusOr<wire::Description>& description) {
  env::MutexLock lock(mutex_);
  shards::NodeReport& report = node.report;
  const StatusOr<shards::StatePtr> state =
      description.ok() ? StateIn(*description, report.shard, report.state) : description.status();
  const shards::NodeReport before =
      std::exchange(report, {report.shard, report.address, state.status(), state.value_or(nullptr),
                             state.ok() ? description->refusal() : ""});
  const bool has_changed = report.status != before.status || report.state != before.state ||
                           report.refusal != before.refusal;
  node.tag = report.state == nullptr ? 0 : description->tag();
  node.is_polling = node.is_unknown = false;
  if (state.ok()) node.responded_at = std::chrono::steady_clock::now();
  responded_.NotifyAll();

  const Node* const best = Best(report.shard);
  const bool is_settled = best != nullptr && best->report.state != nullptr &&
                          best->report.state->list.version == version_;
  timer_.PostAfter(is_settled ? kPollInterval : kUnsettledPollInterval,
                   [this, &node, count = node.poll_count] {
                     const env::MutexLock timer_lock(mutex_);
                     if (node.poll_count == count) Poll(node);
                   });
  // One of the standbys is about to take over.
  if (before.state != nullptr && report.state == nullptr && node.is_listed) {
    for (Node* const other : listed_[report.shard]) Suspect(*other);
  }
  lock.Unlock();
  if (has_changed) options_.on_change();
}

const ShardLinks::Node* ShardLinks::Best(const std::string& shard) const {
  const auto found = listed_.find(shard);
  if (found == listed_.end()) return nullptr;
  const auto rank = [](const Node* node) {
    const shards::NodeReport& report = node->report;
    return report.state != nullptr ? 2 + int{report.state->has_resources()}
                                   : int{report.status.ok()};
  };
  const Node* const best = *std::ranges::max_element(found->second, {}, rank);
  return best->report.status.ok() ? best : nullptr;
}

std::vector<shards::NodeReport> ShardLinks::Reports() const {
  const env::MutexLock lock(mutex_);
  std::vector<shards::NodeReport> reports;
  for (const auto& [shard, nodes] : listed_) {
    for (const Node* const node : nodes) reports.push_back(node->report);
  }
  return reports;
}

std::string ShardLinks::HomeOf(const shards::ShardState& own, std::string_view resource) const {
  if (!own.is_confirmed) {
    const env::MutexLock lock(mutex_);
    for (const auto& [shard, nodes] : listed_) {
      for (const Node* const node : nodes) {
        const shards::StatePtr& state = node->report.state;
        // A server that has refused its first list serves every name, but only to shards that are
        // new.
        if (state == nullptr || (state->list.version == 0 && own.has_resources())) continue;
        if (state->list.version < own.list.version && state->Serves(resource)) {
          return shard;
        }
      }
    }
  }
  return own.list.HomeOf(resource).name;
}

StatusOr<std::vector<std::string>> ShardLinks::HomesBelow(const shards::ShardState& own,
                                                          std::string_view parent) const {
  SLUICE_RETURN_IF_ERROR(shards::CheckCurrent(own, Reports()));
  if (own.is_confirmed) return own.list.HomesBelow(parent);
  // Until a list is confirmed, a resource may still be where an earlier one put it. A new shard
  // does not know those lists.
  std::vector<std::string> homes = own.list.Names();
  if (own.earlier.empty()) return homes;
  std::set<std::string> possible;
  std::ranges::copy(own.list.HomesBelow(parent), std::inserter(possible, possible.end()));
  for (const shards::ShardList& list : own.earlier) {
    std::ranges::copy(list.HomesBelow(parent), std::inserter(possible, possible.end()));
  }
  std::erase_if(homes, [&possible](const std::string& name) { return !possible.contains(name); });
  return homes;
}

cluster::RouteOr ShardLinks::Find(const std::string& shard, CallLength length) const {
  const env::MutexLock lock(mutex_);
  if (const Node* const node = Best(shard)) {
    if (length == CallLength::kShort) return node->calls;
    if (node->streams != nullptr) return node->streams;
    return Unavailable("the server is stopping");
  }
  const auto found = listed_.find(shard);
  if (found == listed_.end()) return Unavailable("shard {} is no longer in the list", shard);
  const shards::NodeReport& report = found->second.front()->report;
  return Unavailable("shard {} is unreachable at {}: {}", shard, report.address,
                     Message(report.status));
}

bool ShardLinks::MayWait(const std::string& shard, CallLength length,
                         const cluster::RouteWait& wait) const {
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  if (timer_.is_stopping() || now >= wait.Until(kRouteWaitMax)) return false;
  const env::MutexLock lock(mutex_);
  if (is_draining_ && length == CallLength::kUnbounded) return false;
  const auto found = listed_.find(shard);
  if (found == listed_.end()) return listed_.empty();  // the port opens before the first Follow
  return std::ranges::any_of(found->second, [now](const Node* node) {
    return node->is_unknown || node->responded_at > now - absl::ToChronoNanoseconds(kRouteWaitMax);
  });
}

void ShardLinks::Await(const std::string& shard, CallLength length, cluster::RouteWait wait,
                       cluster::FoundRoute found) const {
  const cluster::RouteOr route =
      wait.failure.ok() ? Find(shard, length) : std::exchange(wait.failure, {});
  if (route.ok() || !MayWait(shard, length, wait)) return found(route);
  timer_.PostAfter(kRouteRetryInterval,
                   [this, shard, length, wait, found = std::move(found)]() mutable {
                     Await(shard, length, wait, std::move(found));
                   });
}

cluster::FindRoute ShardLinks::Finder(const std::string& shard, CallLength length) const {
  return std::bind_front(&ShardLinks::Await, this, shard, length);
}

void ShardLinks::Call(const std::string& shard, std::string_view path, const Client& client,
                      std::string_view request,
                      std::function<void(StatusOr<std::string>)> done) const {
  std::vector<net::HttpHeader> metadata;
  if (!client.authorization.empty()) metadata.push_back({"authorization", client.authorization});
  const Duration timeout = std::min(client.time_left, kUnaryCallTimeout);
  cluster::RelayedCall::Start(
      Finder(shard),
      {std::string(path), client.peer, timeout, std::move(metadata), net::ToGrpcPayload(request)},
      [shard, done = std::move(done)](const net::GrpcStatus& status, std::string_view response,
                                      std::string_view peer) {
        if (peer.empty()) return done(FromGrpcStatus(status));
        if (status.code == absl::StatusCode::kOk) return done(std::string(response));
        const bool is_silent = status.code == absl::StatusCode::kUnavailable ||
                               status.code == absl::StatusCode::kDeadlineExceeded;
        done(is_silent ? Unavailable("shard {}: {}", shard, status.message)
                       : FromGrpcStatus(status));
      });
}

}  // namespace sluice::front::sharding
