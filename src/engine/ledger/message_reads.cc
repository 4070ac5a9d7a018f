// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/message_reads.h"

#include <algorithm>
#include <string>
#include <utility>

#include "engine/records/frame.h"
#include "engine/require.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

constexpr std::size_t kScanRows = 256;

// Visits the locations of a topic's messages from `sequence` on until the visitor returns false.
template <typename Visit>
void VisitLocations(const store::Store& store, core::Incarnation topic,
                    core::MessageSequence sequence, Visit visit) {
  store::KeyRange range{store::SequenceKey(store::Family::kMessages, topic, sequence),
                        store::IncarnationRange(store::Family::kMessages, topic).to};
  bool wants_more = true;
  for (bool is_complete = false; wants_more && !is_complete;) {
    std::string last;
    is_complete = Require(
        store.Scan({range.from, range.to, kScanRows, 0},
                   [&](std::string_view key, std::string_view value) {
                     last = key;
                     wants_more = visit(Require(DecodeLogLocation(value), "a messages record"));
                     return wants_more;
                   }),
        "scanning the store");
    if (!is_complete) range.from = store::KeyAfter(last);
  }
}

// Reads at least one location.
MessagesFound Perform(const store::Store& store, const log::Log& log,
                      const core::LoadMessages& read) {
  std::vector<LogLocation> locations;
  std::uint64_t bytes = 0;
  VisitLocations(store, read.topic, read.sequence, [&](const LogLocation& location) {
    if (!locations.empty() && bytes + location.bytes > read.bytes_max) return false;
    locations.push_back(location);
    bytes += location.bytes;
    return bytes < read.bytes_max;
  });
  MessagesFound found;
  if (!locations.empty()) found.first = std::max(locations.front().first, read.sequence);
  for (const LogLocation& location : locations) {
    StatusOr<std::vector<core::MessageBatch>> batches = ReadBatches(log, location);
    if (!batches.ok()) {
      if (found.batches.empty()) found.failure = batches.status();
      break;
    }
    std::move(batches->begin(), batches->end(), std::back_inserter(found.batches));
  }
  return found;
}

MessagesFound Perform(const store::Store& store, const log::Log& log,
                      const core::FindByTime& read) {
  std::optional<LogLocation> location;
  VisitLocations(store, read.topic, read.from, [&](const LogLocation& each) {
    if (each.last_time < read.time) return true;
    location = each;
    return false;
  });
  MessagesFound found;
  if (!location) return found;
  found.first = std::max(location->first, read.from);
  if (location->first_time >= read.time) return found;
  const StatusOr<std::vector<core::MessageBatch>> batches = ReadBatches(log, *location);
  // If the messages were deleted, the caller starts after them anyway. If they cannot be read, it
  // starts with the first of them.
  found.failure = batches.status();
  if (!batches.ok()) return found;
  for (const core::MessageBatch& batch : *batches) {
    if (batch.publish_time < read.time) continue;
    found.first = std::max(batch.first, read.from);
    break;
  }
  return found;
}

MessagesFound Perform(const store::Store& store, const log::Log& /*log*/,
                      const FindPublishTimes& read) {
  MessagesFound found;
  found.times.reserve(read.messages.size());
  for (const FindPublishTimes::Message& message : read.messages) {
    std::optional<Time>& time = found.times.emplace_back();
    VisitLocations(store, message.topic, message.sequence, [&](const LogLocation& location) {
      if (location.first <= message.sequence) time = location.first_time;
      return false;
    });
  }
  return found;
}

}  // namespace

StatusOr<std::vector<core::MessageBatch>> ReadBatches(const log::Log& log,
                                                      const LogLocation& location) {
  if (location.is_moved()) return DecodeMessages(location, location.moved);
  SLUICE_ASSIGN_OR_RETURN(const std::string bytes,
                          log.Read(location.frame, location.offset, location.bytes));
  return DecodeMessages(location, bytes);
}

MessagesFound RunMessageRead(const store::Store& store, const log::Log& log,
                             const MessageRead& read) {
  const auto perform = [&](const auto& what) { return Perform(store, log, what); };
  MessagesFound found = std::visit(perform, read);
  // Compaction may have moved the messages between the read of the store and that of the log. They
  // move only once.
  if (!found.failure.ok()) found = std::visit(perform, read);
  return found;
}

}  // namespace sluice::engine
