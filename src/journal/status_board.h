// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the status records that a node has recently read, and sends the node's own status records
// and recoveries. A status record describes its writer's data, and a recovery records an operator's
// choice of the data from which to continue (status_record.h). Nodes write these records only to
// repair a cluster. They are not links of the chain (chain.h).
//
// Threading: one thread. Times are values of the monotonic clock (ClockReading::passed).

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "journal/outgoing_link.h"
#include "journal/status_record.h"

namespace sluice::journal {

class StatusBoard {
 public:
  static constexpr Duration kInterval = absl::Seconds(2);
  /// A node that has been silent for this long counts as unreachable.
  static constexpr Duration kLifetime = absl::Seconds(8);

  /// Stores a status record in place of the previous one from the same address.
  /// Requires: another node wrote the record after this process had opened the journal.
  void Add(StatusRecord status_record, Duration now);
  /// The last status record of each reachable node, in the order of their addresses.
  [[nodiscard]] std::vector<StatusRecord> StatusRecords(Duration now) const;
  /// Whether an out-of-sync node has reported within kLifetime, so that this node should respond.
  [[nodiscard]] bool is_requested(Duration now) const { return now < requested_until_; }
  /// Returns true if `grant` is in the current status record of a reachable node and has not been
  /// taken before. A grant is the digest of a token with which a node requests a copy of this
  /// node's data. Finding it in the journal proves that the requester can write to the journal.
  bool TakeGrant(const std::string& grant, Duration now);

  /// When this node's next status record is due, if it has a reason to write one.
  [[nodiscard]] Duration next_post_at() const { return next_post_at_; }
  void Expedite() { next_post_at_ = -absl::InfiniteDuration(); }
  /// Each Post prepares a record for Send, and replaces any record that is still being sent.
  void Post(Header header, const StatusRecord& status_record, Duration now, Duration interval);
  void Post(Header header, const Recovery& recovery, Duration now);

  /// The record that the journal has yet to confirm.
  [[nodiscard]] const std::optional<OutgoingLink>& outgoing() const { return outgoing_; }
  void Send(Journal& journal, Duration now);
  /// Handles the result of an append, and ignores the tags of other records. Returns an error only
  /// if a retry cannot fix it.
  Status OnAppended(std::uint64_t tag, const Status& status, Duration now);

 private:
  struct Entry {
    StatusRecord status_record;
    Duration expiry;
  };

  void Begin(const Header& header, std::string body, Duration now);

  std::map<std::string, Entry> entries_;  // by address
  std::set<std::string> used_grants_;
  Duration requested_until_ = -absl::InfiniteDuration();

  Duration next_post_at_ = -absl::InfiniteDuration();
  std::string body_;
  std::optional<OutgoingLink> outgoing_;
  std::uint64_t next_tag_ = std::uint64_t{1} << 62;  // far above the tags of links
};

}  // namespace sluice::journal
