// SPDX-License-Identifier: Apache-2.0
#pragma once

// The keys of the store, byte for byte as docs/format/store.md describes them: a family tag, then
// big-endian fields, then at most one name that extends to the end. So keys sort by their fields,
// and all entries of one family and incarnation are one range. The values are not known here.
//
// Pure functions; any thread. Views in decoded keys point into the given key.
// Failure: decoders return DATA_LOSS for bytes that their encoder cannot write.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::store {

/// First byte of every key; part of the format.
enum class Family : char {
  kDone = 'A',          // delivery, first sequence: a range of acknowledged messages
  kBody = 'B',          // incarnation, sequence: the immutable part of a task
  kCounters = 'C',      // incarnation: counters of a queue
  kDeadLetter = 'D',    // incarnation, sequence: a task that used up its attempts
  kExtent = 'E',        // incarnation: first and last message of a topic
  kFlow = 'F',          // incarnation, key: a flow of a queue; no key: its first flow
  kIdBlock = 'G',       // incarnation, first sequence: the first id of a block
  kDeadHead = 'H',      // incarnation, sequence: the summary of a dead letter
  kMessages = 'I',      // incarnation, last sequence: the location of messages in the log
  kCluster = 'J',       // name: a value that owners share; no name: the position in the journal
  kFlowSchedule = 'K',  // incarnation, size and bytes of a key, time, sequence
  kDelivery = 'L',      // delivery, sequence: progress of an unacknowledged message
  kMeta = 'M',          // no fields: the applied position
  kName = 'N',          // incarnation, task id: the sequence of the task
  kOperation = 'O',     // operation name: the result of a batch call
  kProgress = 'P',      // incarnation, sequence: the part of a task that attempts change
  kQueue = 'Q',         // queue name: settings and state
  kReservation = 'R',   // queue name: a deleted queue whose name is reserved
  kSchedule = 'S',      // incarnation, time, sequence: the order of dispatch
  kTopic = 'T',         // topic name
  kSubscription = 'U',  // subscription name
  kSchema = 'V',        // schema name
  kTurn = 'W',          // incarnation, time, ticket: the key of a flow
  kExpiry = 'X',        // time, incarnation, task id: when a tombstone ends
  kHistory = 'Y',       // finished tasks; engine/records/history_records.h has the fields
  kSnapshot = 'Z',      // snapshot name
  kFailingKey = 'f',    // incarnation, key: the index of failing keys
  kJob = 'j',           // job name: its settings
  kKeyRecord = 'k',     // incarnation, key: the settings and the health of a key
  kJobProgress = 'p',   // job name: its state, runs and outcomes
};

/// Holds the applied position. The batch of every frame writes it.
inline constexpr std::string_view kMetaKey = "M";
/// Lists the segments of the log that have not been reclaimed.
inline constexpr std::string_view kNeededSegmentsKey = "Ms";
/// Counts the erasures of keys. All nodes of a cluster share it.
inline constexpr std::string_view kErasuresKey = "Jerasures";
/// Says which of these erasures this node has removed from its disk.
inline constexpr std::string_view kErasureProgressKey = "Me";

[[nodiscard]] std::string QueueKey(std::string_view queue_name);
[[nodiscard]] std::string ReservationKey(std::string_view queue_name);
[[nodiscard]] std::string BodyKey(std::uint64_t incarnation, std::uint64_t sequence);
[[nodiscard]] std::string ProgressKey(std::uint64_t incarnation, std::uint64_t sequence);
[[nodiscard]] std::string ScheduleKey(std::uint64_t incarnation, std::int64_t schedule_us,
                                      std::uint64_t sequence);
/// An empty `flow` is the first flow of a queue, whose schedule has the family kSchedule.
[[nodiscard]] std::string FlowScheduleKey(std::uint64_t incarnation, std::string_view flow,
                                          std::int64_t schedule_us, std::uint64_t sequence);
[[nodiscard]] std::string FlowKey(std::uint64_t incarnation, std::string_view flow);
/// For the families kFlow, kKeyRecord and kFailingKey.
[[nodiscard]] std::string QueueKeyKey(Family family, std::uint64_t incarnation,
                                      std::string_view key);
[[nodiscard]] std::string TurnKey(std::uint64_t incarnation, std::int64_t turn_us,
                                  std::uint64_t ticket);
[[nodiscard]] std::string NameKey(std::uint64_t incarnation, std::string_view task_id);
[[nodiscard]] std::string ExpiryKey(std::int64_t expiry_us, std::uint64_t incarnation,
                                    std::string_view task_id);
[[nodiscard]] std::string CountersKey(std::uint64_t incarnation);
[[nodiscard]] std::string DeadLetterKey(std::uint64_t incarnation, std::uint64_t sequence);
[[nodiscard]] std::string DeadHeadKey(std::uint64_t incarnation, std::uint64_t sequence);

/// Keys of kOperation and of the messaging families, which have one of three forms: a name, an
/// incarnation, or an incarnation and a sequence. Requires: the form of the family.
[[nodiscard]] std::string NamedKey(Family family, std::string_view name);
[[nodiscard]] std::string IncarnationKey(Family family, std::uint64_t incarnation);
[[nodiscard]] std::string SequenceKey(Family family, std::uint64_t incarnation,
                                      std::uint64_t sequence);

struct DecodedTaskKey {
  std::uint64_t incarnation = 0;
  std::uint64_t sequence = 0;
};
struct DecodedScheduleKey {
  std::uint64_t incarnation = 0;
  std::int64_t schedule_us = 0;
  std::uint64_t sequence = 0;
  std::string_view flow = {};  // only in the family kFlowSchedule
};
struct DecodedExpiryKey {
  std::int64_t expiry_us = 0;
  std::uint64_t incarnation = 0;
  std::string_view task_id;
};

/// The queue name in a key of family kReservation.
[[nodiscard]] StatusOr<std::string_view> DecodeReservationKey(std::string_view key);
[[nodiscard]] StatusOr<DecodedTaskKey> DecodeBodyKey(std::string_view key);
/// Of the families kSchedule and kFlowSchedule.
[[nodiscard]] StatusOr<DecodedScheduleKey> DecodeScheduleKey(std::string_view key);
[[nodiscard]] StatusOr<DecodedScheduleKey> DecodeTurnKey(std::string_view key);
[[nodiscard]] StatusOr<DecodedExpiryKey> DecodeExpiryKey(std::string_view key);
[[nodiscard]] StatusOr<DecodedTaskKey> DecodeDeadHeadKey(std::string_view key);
/// Of any key that IncarnationRange covers.
[[nodiscard]] StatusOr<std::uint64_t> IncarnationOf(std::string_view key);
/// Of keys made by IncarnationKey and SequenceKey.
[[nodiscard]] StatusOr<std::uint64_t> DecodeIncarnationKey(Family family, std::string_view key);
[[nodiscard]] StatusOr<DecodedTaskKey> DecodeSequenceKey(Family family, std::string_view key);

/// The keys in [from, to).
struct KeyRange {
  std::string from;
  std::string to;
};

/// Every key that begins with `prefix`. Requires: a byte other than 0xFF in it.
[[nodiscard]] KeyRange PrefixRange(std::string prefix);
/// The smallest key above `key`: where to continue a scan that ended with `key`.
[[nodiscard]] std::string KeyAfter(std::string_view key);

/// A whole family, over all incarnations.
[[nodiscard]] KeyRange FamilyRange(Family family);
/// One family of one incarnation. Requires: the family's keys begin with the incarnation.
[[nodiscard]] KeyRange IncarnationRange(Family family, std::uint64_t incarnation);
/// All records of a queue's incarnation, for DeleteRange when the queue is deleted. Without kExpiry
/// entries, which are ordered by time and removed when due.
[[nodiscard]] std::array<KeyRange, 12> IncarnationRanges(std::uint64_t incarnation);

/// Bodies of an incarnation with sequences of at least `sequence_from`.
[[nodiscard]] KeyRange BodyRange(std::uint64_t incarnation, std::uint64_t sequence_from);
/// Keys of one family and incarnation with sequences from `first` to `last`, inclusive.
[[nodiscard]] KeyRange SequenceRange(Family family, std::uint64_t incarnation, std::uint64_t first,
                                     std::uint64_t last);
/// The whole schedule of one flow, as for FlowScheduleKey.
[[nodiscard]] KeyRange FlowScheduleRange(std::uint64_t incarnation, std::string_view flow);
/// The flows whose keys follow `after`. The first flow is never among them.
[[nodiscard]] KeyRange FlowRange(std::uint64_t incarnation, std::string_view after);
/// Tombstones that end in [from_us, to_us).
[[nodiscard]] KeyRange ExpiryRange(std::int64_t from_us, std::int64_t to_us);

}  // namespace sluice::store
