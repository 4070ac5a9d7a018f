// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server's mutable state as ordered keys and values: atomic batches, point reads and bounded
// scans. The store has no write-ahead log of its own. The log is authoritative, and each batch also
// contains the log position that it brings the store to (kMetaKey). RocksDB is the real
// implementation, ModelStore the simulated one; both pass testing/store_contract.h.
//
// Threading: any thread. Concurrent calls of `Apply` take turns.
// Failure: a write or background error is final: every later `Apply` fails and the process must end
// (ARCHITECTURE.md, rule 5).

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "sluice/status.h"
#include "store/batch.h"
#include "store/keys.h"

namespace sluice::store {

/// What a point read found. `kCold` is only returned for `ReadMode::kMemoryOnly`.
enum class Lookup : std::uint8_t { kFound, kAbsent, kCold };

enum class ReadMode : std::uint8_t {
  kMemoryOnly,  // returns kCold instead of waiting for the disk
  kBlocking,
};

/// A bounded forward scan over [from, to). Scanning over deleted keys is slow, so callers remember
/// where the first live key can be and start there.
struct ScanRange {
  std::string from;
  std::string to;
  std::size_t rows_max = 0;   // required, > 0
  std::size_t bytes_max = 0;  // of keys and values; 0: no limit; at least one row is visited
};

/// Called for each row in key order. Returns false to stop the scan.
using RowVisitor = std::function<bool(std::string_view key, std::string_view value)>;

struct StoreStats {
  std::uint64_t memory_bytes = 0;
  std::uint64_t disk_bytes = 0;
  std::uint64_t unflushed_bytes = 0;
};

struct CheckpointFile {
  std::string name;
  std::string path;
  std::uint64_t bytes = 0;   // only so many belong to the checkpoint
  bool is_complete = false;  // it never changes, so a hard link serves as a copy
  std::string content;       // if not empty, the copy has this, and `path` is not read
};
using CheckpointCopier = std::function<Status(std::span<const CheckpointFile>)>;

using FileChooser = std::function<StatusOr<bool>(const std::string& name, std::uint64_t bytes)>;

/// The state of one call of Store::StartRewrite, which the caller and the store share.
struct Rewrite {
  std::atomic<bool> is_cancelled = false;  // the caller sets it to end the work early
  std::atomic<bool> has_ended = false;
  Status status;  // may be read once `has_ended` is set
};

class Store {
 public:
  virtual ~Store() = default;

  /// Makes the batch visible to reads, atomically. It is durable after a flush; until then a crash
  /// may lose the last batches, but never one before a batch that it keeps.
  virtual Status Apply(const Batch& batch) = 0;

  /// Reads one key. Errors: DATA_LOSS, INTERNAL for a damaged or failing store.
  virtual StatusOr<Lookup> Get(std::string_view key, ReadMode mode, std::string* value) const = 0;

  /// Visits rows until a limit is reached, the visitor stops, or the range ends. Returns true if
  /// the range was read to its end. Sees the state at its start.
  virtual StatusOr<bool> Scan(const ScanRange& range, const RowVisitor& visit) const = 0;

  /// Writes everything applied so far to disk and syncs it. Blocks.
  virtual Status Flush() = 0;

  /// The value of `key` in the last durable flush, read from the flushed data; nullopt if it had
  /// none.
  virtual StatusOr<std::optional<std::string>> GetFlushed(std::string_view key) const = 0;

  /// Calls `copy` with the files of a consistent state that has all applied batches, and keeps them
  /// until it returns. A folder with their copies can be opened as a store.
  /// Errors: UNIMPLEMENTED; those of `copy`.
  virtual Status Checkpoint(const CheckpointCopier& copy) = 0;

  /// Reads each file of flushed data for which `choose` returns true, and tests its checksums.
  /// Damage that it finds does not make other calls fail. Errors: DATA_LOSS; those of `choose`.
  virtual Status VerifyFiles(const FileChooser& /*choose*/) const { return {}; }

  /// Rewrites the store's files in the background, so that none of them contains a value that was
  /// deleted or overwritten before this call. A running Scan or Checkpoint keeps the old files
  /// until it ends. Reads and writes continue meanwhile, and closing the store cancels the work.
  /// The rewrite fails if a file is damaged or the disk is full, but other calls do not fail for
  /// that.
  virtual void StartRewrite(const std::shared_ptr<Rewrite>& rewrite) { rewrite->has_ended = true; }

  /// Estimates the disk space of the range. Deleted records count until they are compacted.
  [[nodiscard]] virtual std::uint64_t ApproximateBytes(const KeyRange& range) const = 0;

  [[nodiscard]] virtual StoreStats Stats() const = 0;
};

}  // namespace sluice::store
