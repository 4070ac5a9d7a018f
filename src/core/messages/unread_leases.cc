// SPDX-License-Identifier: Apache-2.0
#include "core/messages/unread_leases.h"

#include <algorithm>
#include <limits>
#include <map>
#include <string>
#include <utility>

#include "core/messages/explain_types.h"

namespace sluice::core {
namespace {

/// How long an unread message is spared. Google's clients hold one that they have read for as long.
constexpr Duration kUnreadMax = absl::Hours(1);
/// Google's clients send a keepalive every 30 seconds, even on a stream that they do not read.
constexpr Duration kKeepaliveGapMax = absl::Seconds(45);
/// The longest lease, and so the longest time between two extensions of one.
constexpr Duration kExtensionGapMax = absl::Minutes(10);
/// The time within which a subscriber opens all its streams.
constexpr Duration kGroupOpeningMax = absl::Seconds(1);
/// The number of streams that Google's Node.js client opens. A smaller group is most likely several
/// subscribers. A larger one may be too, so no stream's share of a limit gets any smaller.
constexpr std::int64_t kManyStreams = 5;
/// A stream of a large group can always have this part of its limit unread.
constexpr std::int64_t kUnreadDivisor = 20;
/// A stream without a limit can always have this many messages unread. Python reads a whole
/// response even if that overfills it, so a larger number would leave a small worker with hours of
/// work.
constexpr std::int64_t kUnreadWithoutLimit = 20;
/// It can have one more for this many that its client has read and still holds.
constexpr std::int64_t kReadPerUnread = 4;
/// The time in which a client that confirms messages does so for the first ones of its stream.
constexpr Duration kFirstReceiptMax = absl::Seconds(3);

// Google's Python client, once it is full, reads again only below four fifths of its limit.
bool IsNear(std::int64_t held, std::int64_t limit) {
  return limit > 0 && held >= limit - limit / 5;
}

}  // namespace

/// The streams that one connection or client id has opened together. They probably belong to one
/// subscriber, which may have announced its whole limit on each of them.
struct StreamGroup {
  Time opened;
  std::int64_t streams = 0;
  std::int64_t behind = 0;  // the streams that are behind
  Holding leased = {};
  /// The messages that the client has finished. They halve with each second after `paced_at`.
  Holding pace = {};
  Time paced_at = opened;

  [[nodiscard]] Time end_of_opening() const { return opened + kGroupOpeningMax; }
  [[nodiscard]] Holding PaceAt(Time now) const {
    const auto halvings = std::clamp<std::int64_t>(absl::ToInt64Seconds(now - paced_at), 0, 62);
    return {pace.messages >> halvings, pace.bytes >> halvings};
  }
  void CountFinished(const Holding& message, Time now) {
    if (now - paced_at >= absl::Seconds(1)) {
      pace = PaceAt(now);
      paced_at = now;
    }
    pace.Add(message);
  }
};

/// What the streams with one client id share, including those that have ended.
struct ClientAccount {
  std::string client_id;
  std::int64_t streams = 0;  // those that are open
  Holding carried = {};      // what the client has read from the others, and still holds
  /// The client has replaced a stream since the leases before this one began.
  LeaseGeneration outlived = 0;
};

struct UnreadLeases::Stream {
  std::string peer;
  Duration lease;
  Holding limit;                  // zero means no limit
  std::int64_t reachable = 0;     // the limit on messages, capped by the subscription's
  bool confirms_receipt = false;  // StreamRequest::has_keepalives
  Time last_keepalive;
  std::shared_ptr<StreamGroup> group;      // null once the stream has ended
  std::shared_ptr<ClientAccount> account;  // null without a client id

  Time first_sent = absl::InfiniteFuture();
  Holding leased;
  Holding read;  // the leased messages that the client has named
  /// The newest lease that the client has named. It has read all earlier ones of the stream too.
  LeaseGeneration read_through = 0;
  /// The newest lease that was extended because it is unread, or zero if the client has caught up.
  LeaseGeneration kept_through = 0;
  Time behind_since;

  [[nodiscard]] bool is_open() const { return group != nullptr; }
  [[nodiscard]] bool has_limit() const { return limit.messages > 0 || limit.bytes > 0; }
  /// Google's clients announce at least one of these, so this is a client that reads all it gets.
  [[nodiscard]] bool is_plain() const { return !has_limit() && !confirms_receipt && !account; }
  [[nodiscard]] bool is_behind() const { return kept_through != 0; }
  void CatchUp() {
    if (std::exchange(kept_through, 0) != 0) --group->behind;
  }
  /// Whether this is one of many streams of a client that confirms what it reads. Go v1 does not
  /// announce that, but gives its streams one client id. A group that is opening may yet grow.
  [[nodiscard]] bool IsOneOfMany(Time now) const {
    return group->streams >= (now < group->end_of_opening() ? 2 : kManyStreams) &&
           (confirms_receipt || (account != nullptr && account->streams > 1));
  }
};

UnreadLeases::UnreadLeases(std::size_t held_max) : held_max_(static_cast<std::int64_t>(held_max)) {}
UnreadLeases::~UnreadLeases() = default;

UnreadLeases::Stream* UnreadLeases::Find(ReceiverId id) const {
  const auto found = streams_.find(id);
  return found == streams_.end() ? nullptr : found->second.get();
}

// Python and Go v1 confirm messages without announcing it. They stop reading only while they hold
// others, and extend those. If nobody extends any, a message that was not named may have been read.
bool UnreadLeases::IsLikelyToConfirm(const Stream& stream, Time now) const {
  return stream.confirms_receipt ||
         (!stream.is_plain() && now - last_extension_ <= kExtensionGapMax);
}

// --- Streams ---

const UnreadLeases::Stream* UnreadLeases::Open(ReceiverId id, const StreamRequest& request,
                                               LeaseGeneration outlived, Time now) {
  auto stream = std::make_unique<Stream>();
  stream->peer = request.peer;
  stream->lease = request.lease;
  stream->limit = {request.outstanding_max, request.outstanding_bytes};
  stream->reachable = std::clamp<std::int64_t>(request.outstanding_max, 0, held_max_);
  stream->confirms_receipt = request.has_keepalives;
  stream->last_keepalive = now;
  for (const auto& [other_id, other] : streams_) {
    const bool has_same_id = other->account && other->account->client_id == request.client_id;
    if (has_same_id) stream->account = other->account;
    // Only Node.js gives each of its streams another id, and it announces that it confirms. Other
    // streams on one connection may be unrelated workers behind a proxy.
    const bool is_related = has_same_id || (stream->confirms_receipt && other->confirms_receipt &&
                                            other->peer == request.peer);
    if (is_related && !stream->group && other->is_open() && now <= other->group->end_of_opening()) {
      stream->group = other->group;
    }
  }
  if (!stream->group) stream->group = std::make_shared<StreamGroup>(StreamGroup{.opened = now});
  ++stream->group->streams;
  if (!request.client_id.empty()) {
    if (!stream->account)
      stream->account = std::make_shared<ClientAccount>(ClientAccount{request.client_id});
    ++stream->account->streams;
    stream->account->outlived = std::max(stream->account->outlived, outlived);
  }
  limits_ += stream->reachable;
  return streams_.emplace(id, std::move(stream)).first->second.get();
}

void UnreadLeases::Close(ReceiverId id) {
  Stream* stream = Find(id);
  if (stream == nullptr) return;
  limits_ -= stream->reachable;
  stream->CatchUp();
  --stream->group->streams;
  stream->group->leased.Add(stream->leased, -1);
  stream->group = nullptr;
  if (stream->account) {
    --stream->account->streams;
    stream->account->carried.Add(stream->read);
  }
  if (!stream->account || stream->leased.messages == 0) streams_.erase(id);
}

void UnreadLeases::SetLease(ReceiverId id, Duration lease) {
  if (Stream* stream = Find(id)) stream->lease = lease;
}

void UnreadLeases::KeepAlive(ReceiverId id, Time now) {
  if (Stream* stream = Find(id)) stream->last_keepalive = now;
}

void UnreadLeases::SkipPause(Duration pause, Time now) {
  last_extension_ = std::min(last_extension_ + pause, now);
  for (const auto& [id, stream] : streams_) {
    stream->last_keepalive = std::min(stream->last_keepalive + pause, now);
    stream->behind_since += pause;
  }
}

// --- Leases ---

void UnreadLeases::LeasesBegan(ReceiverId id, const Holding& sent, Time now) {
  Stream* stream = Find(id);
  if (stream == nullptr) return;
  stream->first_sent = std::min(stream->first_sent, now);
  stream->leased.Add(sent);
  stream->group->leased.Add(sent);
}

bool UnreadLeases::LeaseEnded(ReceiverId id, std::uint32_t bytes, bool has_arrived, Time now) {
  Stream* stream = Find(id);
  if (stream == nullptr) return false;
  const Holding message{1, bytes};
  stream->leased.Add(message, -1);
  if (has_arrived) stream->read.Add(message, -1);
  if (stream->is_open()) {
    stream->group->leased.Add(message, -1);
    if (has_arrived && (!stream->has_limit() || stream->IsOneOfMany(now)))
      stream->group->CountFinished(message, now);
    if (stream->leased.messages == 0) stream->CatchUp();
  } else {
    if (has_arrived) stream->account->carried.Add(message, -1);
    if (stream->leased.messages == 0) streams_.erase(id);
  }
  return true;
}

void UnreadLeases::ForgetLeases() {
  for (const auto& [id, stream] : streams_) {
    stream->CatchUp();
    stream->leased = stream->read = {};
    if (stream->group) stream->group->leased = {};
    if (stream->account) stream->account->carried = {};
  }
  absl::erase_if(streams_, [](const auto& entry) { return !entry.second->is_open(); });
}

void UnreadLeases::Confirm(const Lease& lease, Receipt& receipt) {
  if (std::exchange(receipt.has_arrived, true)) return;
  Stream* stream = Find(lease.receiver);
  if (stream == nullptr) return;
  const Holding message{1, lease.bytes};
  stream->read.Add(message);
  if (!stream->is_open()) stream->account->carried.Add(message);
  stream->read_through = std::max(stream->read_through, lease.generation);
  if (lease.generation >= stream->kept_through) stream->CatchUp();
}

Duration UnreadLeases::Keep(const Lease& lease, Receipt& receipt, Time now) {
  Stream* stream = Find(lease.receiver);
  const bool is_kept = stream != nullptr && stream->is_open() && IsLikelyToConfirm(*stream, now) &&
                       lease.generation > stream->read_through &&
                       now - stream->last_keepalive < kKeepaliveGapMax &&
                       (!stream->is_behind() || now - stream->behind_since < kUnreadMax);
  if (!is_kept) return absl::ZeroDuration();
  if (!stream->is_behind()) {
    ++stream->group->behind;
    stream->behind_since = now;
  }
  stream->kept_through = std::max(stream->kept_through, lease.generation);
  receipt.was_kept = true;
  return stream->lease;
}

bool UnreadLeases::Excuse(const Lease& lease, Receipt& receipt, Time now) const {
  if (receipt.has_arrived) return false;
  const Stream* stream = Find(lease.receiver);
  // A message that the client refuses has itself ended the stream, and would do so every time.
  const bool is_outlived = stream != nullptr && !stream->is_open() &&
                           lease.generation < stream->account->outlived &&
                           IsLikelyToConfirm(*stream, now) && lease.bytes <= kReceivableBytesMax;
  // Otherwise only once, because the client may also have read the message at last, and crashed.
  const bool is_excused = is_outlived
                              ? now - receipt.excused_at < kUnreadMax
                              : receipt.was_kept && receipt.excused_at == absl::InfiniteFuture();
  if (is_excused) receipt.excused_at = std::min(receipt.excused_at, now);
  return is_excused;
}

// --- What a stream should get ---

Holding UnreadLeases::CarriedBy(const Stream* stream, std::int64_t restored) const {
  if (stream == nullptr) return {};
  Holding carried;
  // A client with one stream and no `protocol_version` may have replaced that stream to make room,
  // as our own library does while delayed messages fill it.
  const ClientAccount* account = stream->account.get();
  if (account != nullptr && (stream->confirms_receipt || account->streams > 1)) {
    carried = {account->carried.messages / account->streams,
               account->carried.bytes / account->streams};
  }
  // The streams share the restored leases by their limits. The holder of those leases may be gone,
  // so each stream keeps room for one message.
  if (stream->confirms_receipt && stream->reachable > 0)
    carried.messages += std::min(restored * stream->reachable / limits_, stream->reachable - 1);
  return carried;
}

// While one of its streams is behind, a group shares one limit, because a client that always finds
// messages in its first streams would never read the others.
std::int64_t UnreadLeases::ShareOf(const Stream* stream, std::int64_t limit) {
  if (limit <= 0 || stream == nullptr || stream->group->behind == 0) return limit;
  return std::max<std::int64_t>(limit / std::min(stream->group->streams, kManyStreams), 1);
}

std::optional<std::int64_t> UnreadLeases::RoomWithoutLimit(const Stream* stream, Time now) const {
  if (stream == nullptr || stream->has_limit() || stream->is_plain()) return std::nullopt;
  // A client that confirms nothing may collect many messages before it acknowledges the first.
  // Keep spares none of those.
  if (now >= stream->first_sent + kFirstReceiptMax &&
      !IsLikelyToConfirm(*stream, stream->first_sent)) {
    return std::nullopt;
  }
  const std::int64_t unread = stream->leased.messages - stream->read.messages;
  return kUnreadWithoutLimit + stream->read.messages / kReadPerUnread +
         stream->group->PaceAt(now).messages - unread;
}

Holding UnreadLeases::RoomForNew(const Stream* stream, Time now) {
  constexpr std::int64_t kAny = std::numeric_limits<std::int64_t>::max();
  if (stream == nullptr || !stream->IsOneOfMany(now)) return {kAny, kAny};
  const StreamGroup& group = *stream->group;
  const Holding pace = group.PaceAt(now);
  const auto room_in = [&](std::int64_t Holding::* unit, std::int64_t limit) {
    if (limit <= 0) return kAny;
    const std::int64_t own = stream->leased.*unit;
    const std::int64_t all = group.leased.*unit;
    // The first stream may have taken the whole limit before the others opened.
    const std::int64_t by_share = std::min((limit - 1) / group.streams + 1 - own, limit - all);
    const std::int64_t by_reading =
        std::max<std::int64_t>(limit / kUnreadDivisor, 1) - (own - stream->read.*unit);
    // A quick client needs more than its limit, because its acknowledgements arrive in batches.
    const std::int64_t by_pace = pace.*unit - all;
    return std::max({by_share, by_reading, by_pace});
  };
  const Holding room{room_in(&Holding::messages, stream->reachable),
                     room_in(&Holding::bytes, stream->limit.bytes)};
  return room.messages > 0 && room.bytes > 0 ? room : Holding();
}

Time UnreadLeases::NextRoom(const Stream* stream, Time now) {
  if (stream == nullptr) return absl::InfiniteFuture();
  if (!stream->has_limit()) {
    const Time end = stream->first_sent + kFirstReceiptMax;
    return end > now ? end : absl::InfiniteFuture();
  }
  const bool is_only_for_now = stream->group->streams < kManyStreams && stream->IsOneOfMany(now);
  return is_only_for_now ? stream->group->end_of_opening() : absl::InfiniteFuture();
}

bool UnreadLeases::IsNearlyFull(const Stream* stream) {
  if (stream == nullptr) return false;
  Holding held = stream->group->leased;
  if (stream->account) held.Add(stream->account->carried);
  return stream->group->behind > 0 || IsNear(held.messages, stream->limit.messages) ||
         IsNear(held.bytes, stream->limit.bytes);
}

bool UnreadLeases::AreOfOneClient(const Stream* one, const Stream* other) {
  return one == nullptr || other == nullptr ? one == other : one->group == other->group;
}

std::int64_t UnreadLeases::CountUnread(const Stream* stream) {
  if (stream == nullptr || !stream->is_behind()) return 0;
  return stream->leased.messages - stream->read.messages;
}

// --- Invariants ---

void UnreadLeases::Verify(std::span<const CurrentLease> leases, Invariants& all) const {
  std::map<ReceiverId, Holding> leased;
  std::map<ReceiverId, Holding> read;
  for (const auto& [lease, has_arrived] : leases) {
    leased[lease.receiver].Add({1, lease.bytes});
    if (has_arrived) read[lease.receiver].Add({1, lease.bytes});
  }
  std::map<const StreamGroup*, StreamGroup> groups;
  std::map<const ClientAccount*, ClientAccount> accounts;
  std::int64_t limits = 0;
  for (const auto& [id, stream] : streams_) {
    all.Require(stream->leased == leased[id] && stream->read == read[id],
                "a stream counts its leases, and those that its client has named");
    all.Require(!stream->is_behind() || (stream->is_open() && stream->leased.messages > 0),
                "only an open stream with leases is behind");
    if (stream->is_open()) {
      limits += stream->reachable;
      StreamGroup& group = groups[stream->group.get()];
      ++group.streams;
      if (stream->is_behind()) ++group.behind;
      group.leased.Add(stream->leased);
      if (stream->account) ++accounts[stream->account.get()].streams;
    } else {
      all.Require(stream->account && stream->leased.messages > 0,
                  "an ended stream is remembered only for the leases of a client with an id");
      if (stream->account) accounts[stream->account.get()].carried.Add(stream->read);
    }
  }
  for (const auto& [group, count] : groups) {
    all.Require(group->streams == count.streams && group->behind == count.behind &&
                    group->leased == count.leased,
                "a group counts its streams, those that are behind, and their leases");
  }
  for (const auto& [account, count] : accounts) {
    all.Require(account->streams == count.streams && account->carried == count.carried,
                "an account counts its open streams, and what was read from its ended ones");
  }
  all.Require(limits == limits_, "the limits of the open streams are added up");
}

}  // namespace sluice::core
