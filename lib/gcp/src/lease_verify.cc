// SPDX-License-Identifier: Apache-2.0
// The invariants of LeaseTable, which hold between any two of its calls.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/invariants.h"
#include "lease_table.h"

namespace sluice::gcp {

Status LeaseTable::Verify() const {
  Invariants all;
  Load held;
  Load delayed;
  std::int64_t on_stream = 0;
  std::size_t parked = 0;
  std::size_t behind = 0;
  std::size_t releasing = 0;
  std::size_t suspending = 0;
  std::size_t timed = 0;
  leases_.ForEach([&](const Lease* lease) {
    const Lease::Progress& progress = lease->progress;
    const bool is_on_stream = progress.stream == stream_;
    if (is_on_stream) ++on_stream;
    if (progress.is_held || is_on_stream) {
      Load& load = progress.is_held ? held : delayed;
      ++load.messages;
      load.bytes += progress.bytes;
    }
    const auto key = suspended_.find(lease->key);
    if (progress.state == State::kBehind) {
      ++behind;
      all.Require(key != suspended_.end() && std::ranges::count(key->second.behind, lease->id) == 1,
                  "a suspended key lists each message behind it");
    } else if (progress.is_parked) {
      ++parked;
    }
    if (progress.is_suspending && progress.state == State::kReturned) {
      ++releasing;
    } else if (progress.is_suspending) {
      ++suspending;
      all.Require(key != suspended_.end(), "a suspending message has suspended its key");
    }
    if (progress.state == State::kReleasing)
      all.Require(std::ranges::count(to_release_, lease->id) > 0, "a key is listed for release");
    if (progress.state == State::kDelayed) {
      const bool is_timed = delays_.contains({progress.return_at, lease->id});
      all.Require(is_timed || progress.is_in_flight, "a timer or a response ends each delay");
      if (is_timed) ++timed;
    }
  });
  std::size_t listed_behind = 0;
  for (const auto& [name, key] : suspended_) listed_behind += key.behind.size();

  all.Require(held.messages == held_.messages && held.bytes == held_.bytes,
              "the held messages are counted");
  all.Require(delayed.messages == delayed_on_stream_.messages &&
                  delayed.bytes == delayed_on_stream_.bytes && on_stream == on_stream_,
              "the messages of the current stream are counted");
  all.Require(parked == parked_, "the parked messages are counted");
  all.Require(behind == behind_ && behind == listed_behind,
              "the messages behind suspended keys are counted");
  all.Require(releasing == releasing_, "the returns that release a key are counted");
  all.Require(suspending == suspended_.size(), "one message suspends each suspended key");
  all.Require(timed == delays_.size(), "each timer belongs to a delayed message");
  return all.Result("the lease table");
}

}  // namespace sluice::gcp
