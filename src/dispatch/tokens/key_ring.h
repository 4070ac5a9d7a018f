// SPDX-License-Identifier: Apache-2.0
#pragma once

// Manages the keys that sign bearer tokens. The first key is generated when it is first needed. The
// keys are stored in a file, and each key is replaced by a new key at the age of `life_time`:
//
//   created and published ──> signs ──> only published ──> no longer published ──> deleted
//
// A key is "published" while the server offers its public half to those who verify tokens. A new
// key is published kPublishAhead before it starts to sign, so that verifiers have fetched it by
// then. The exception is a key without a predecessor, which signs at once. An old key stays
// published until all tokens that it signed have expired.
//
// Threading: any thread may call the methods. Calls wait while a key is generated or written.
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
/// When a new key is generated, the keys whose `life_time` ended at least this long ago are
/// deleted.
inline constexpr Duration kDeleteKeyAfter = absl::Hours(24);
/// How long a key stays published after its `life_time`. The value is the sum of three delays. The
/// key's successor may be generated up to kDeleteKeyAfter late. The old key then signs for another
/// kPublishAhead, and its last tokens are valid for one more hour.
inline constexpr Duration kUnpublishKeyAfter = absl::Hours(24 + 2 + 1);
inline constexpr std::uint64_t kKeyFileBytesMax = 1u << 20;

class KeyRing {
 public:
  struct Options {
    /// The file system that has the key file. If it is null, the keys exist only in memory.
    env::FileSystem* files = nullptr;
    std::string path;
    /// The age at which a key is replaced. It must be longer than kPublishAhead.
    Duration life_time = absl::Hours(24 * 30);
    /// An optional function that passes the keys on to the other nodes of a cluster. It receives
    /// each new content of the file before that is written. If it fails, the new key is not used.
    std::function<Status(std::string)> share = {};
  };

  /// Creates a key ring, and reads the key file if it exists.
  /// Errors: DATA_LOSS, with the name of the file, if the file is damaged; or the error from
  /// reading it.
  static StatusOr<std::unique_ptr<KeyRing>> Open(Options options);

  /// Creates a read-only key ring from `text`, the content of another server's key file. Such a
  /// ring never generates a key.
  /// Errors: DATA_LOSS if `text` is damaged.
  static StatusOr<std::unique_ptr<KeyRing>> View(Options options, const std::string& text);

  /// Reads the key file again.
  /// Requires: `Options::files` is not null.
  /// Errors: the same as for Open.
  Status Load();

  /// Checks that the key file is still intact, so that the next start would find the keys that are
  /// in use.
  /// Requires: `Options::files` is not null.
  /// Errors: DATA_LOSS if the file is damaged, or if it is missing although there are keys.
  Status CheckFile();

  [[nodiscard]] bool is_in_memory() const { return options_.files == nullptr; }

  /// Returns the key that signs a token issued at `now`, and generates a new key first if one is
  /// due. Unless the ring exists only in memory, the returned key is already durable on disk.
  StatusOr<SigningKey> KeyAt(Time now);
  /// Returns the public keys that verifiers need, newest first. These are all keys that may have
  /// signed a valid token, and any new key that will sign soon.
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
