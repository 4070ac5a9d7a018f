// SPDX-License-Identifier: Apache-2.0
#pragma once

// The status records that a node has recently read, and the records that it writes outside the
// chain. The nodes of a healthy cluster write none.
//
// Threading: one thread. Times are ClockReading::passed.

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

  /// Requires: another node wrote the status record after this process had opened the journal.
  void Add(StatusRecord status_record, Duration now);
  /// The last status record of each reachable node, in the order of their addresses.
  [[nodiscard]] std::vector<StatusRecord> StatusRecords(Duration now) const;
  /// Whether a node that cannot follow the journal wants to hear from the others.
  [[nodiscard]] bool is_requested(Duration now) const { return now < requested_until_; }
  /// Succeeds once for a grant, and only while it is in the current status record of a node.
  bool TakeGrant(const std::string& grant, Duration now);

  /// When this node's next status record is due, if it has a reason to write one.
  [[nodiscard]] Duration next_post_at() const { return next_post_at_; }
  void Expedite() { next_post_at_ = -absl::InfiniteDuration(); }
  /// Both replace a record that is still being sent.
  void Post(Header header, const StatusRecord& status_record, Duration now, Duration interval);
  void Post(Header header, const Recovery& recovery, Duration now);

  /// The record that the journal has yet to confirm.
  [[nodiscard]] const std::optional<OutgoingLink>& outgoing() const { return outgoing_; }
  void Send(Journal& journal, Duration now);
  /// Ignores the tags of other records. Returns errors that a retry cannot fix.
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
