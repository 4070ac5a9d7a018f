// SPDX-License-Identifier: Apache-2.0
#pragma once

// The keys that sign tokens: generated on first use, stored in a file, rotated by age.
//
//   created ── kPublishAhead ──> signs ── life time ──> published only ── kKeptAfter ──> deleted
//
// A new key is published before it signs, so that verifiers have fetched it by then; an old one
// stays published until all tokens that it signed have expired. The first key signs at once.
//
// Threading: any thread; calls wait while a key is generated or written.
// Failure: a key that cannot be written is not used.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "dispatch/tokens/signing_key.h"
#include "env/file_system.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::dispatch {

inline constexpr Duration kPublishAhead = absl::Hours(2);
inline constexpr Duration kKeptAfter = absl::Hours(24);
/// A key signs until its successor has been published for kPublishAhead, and its tokens are valid
/// for another hour.
inline constexpr Duration kShownAfter = absl::Hours(24 + 2 + 1);
inline constexpr std::uint64_t kKeyFileBytesMax = 1u << 20;

class KeyRing {
 public:
  struct Options {
    env::FileSystem* files = nullptr;  // null: the keys are in memory only
    std::string path;
    Duration life_time = absl::Hours(24 * 30);  // above kPublishAhead
    /// Gets each new content of the file before it is written, for other servers. May be empty.
    std::function<Status(std::string)> share = {};
  };

  /// Reads the file if it exists. Errors: DATA_LOSS with the name of the file.
  static StatusOr<std::unique_ptr<KeyRing>> Open(Options options);

  /// The keys in the content of another server's file. They are never renewed. Errors: as Open.
  static StatusOr<std::unique_ptr<KeyRing>> View(Options options, const std::string& text);

  /// Reads the file again. Requires: there are `files`. Errors: as Open.
  Status Load();

  /// DATA_LOSS if the next start would not find the keys that are in use. Requires: `files`.
  Status CheckFile();

  [[nodiscard]] bool is_in_memory() const { return options_.files == nullptr; }

  /// The key for a token that is issued at `now`. It is durable on disk.
  StatusOr<SigningKey> KeyAt(Time now);
  /// All keys that may have signed a valid token, newest first.
  StatusOr<std::vector<PublicKey>> Published(Time now);

 private:
  explicit KeyRing(Options options) : options_(std::move(options)) {}

  Status Decode(const std::string& text) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Status Renew(Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] StatusOr<std::string> Encode(const std::vector<SigningKey>& keys) const;

  const Options options_;
  bool is_view_ = false;
  env::Mutex mutex_;
  std::vector<SigningKey> keys_ ABSL_GUARDED_BY(mutex_);  // newest first
};

}  // namespace sluice::dispatch
