// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds out whether a subscription delivers a key's next message only after the previous one is
// acknowledged. The sink must then write its checkpoints early, or each key would get one message
// for each checkpoint interval.
//
// The label `sluice-ordering` says so, but the sink may lack the permission to read it, and the
// label can change at any time. So the detector also watches when messages arrive.
//
// Threading: one thread.

#include <string>

#include "sluice/time.h"

namespace sluice::sink_runner {

class KeyWaitDetector {
 public:
  explicit KeyWaitDetector(bool has_label) : do_keys_wait_(has_label) {}

  /// Call this after acknowledging messages at a time when the subscriber had room for more.
  void OnSettled(Time now) { settled_at_ = now; }

  /// `is_previous_open` says whether the previous message is still unacknowledged.
  void OnMessage(const std::string& key, Time published, bool is_previous_open, Time now) {
    // Only differences of ages are used, so the server's clock need not agree with ours.
    const Duration age = now - published;
    if (!key.empty()) {
      if (now < settled_at_ + kPrompt && age > previous_age_ + kPrompt) do_keys_wait_ = true;
      if (is_previous_open && key == previous_key_) do_keys_wait_ = false;
    }
    previous_age_ = age;
    previous_key_ = key;
  }

  [[nodiscard]] bool do_keys_wait() const { return do_keys_wait_; }

 private:
  /// A message has waited for an acknowledgement if it follows one within this time, and is at
  /// least this much older on arrival than the message before it.
  static constexpr Duration kPrompt = absl::Milliseconds(500);

  bool do_keys_wait_;
  Time settled_at_ = absl::InfinitePast();
  Duration previous_age_ = absl::InfiniteDuration();
  std::string previous_key_;
};

}  // namespace sluice::sink_runner
