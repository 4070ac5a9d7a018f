// SPDX-License-Identifier: Apache-2.0
#pragma once

// The certificate and key that the server presents to targets. Their files are read for each new
// connection, so a renewal takes effect at once.
//
// Threading: any thread may call the methods.
// Ownership: the file system must outlive this object.
// Failure: the last valid pair stays in use while the files are unreadable or do not match each
// other, as happens between the two writes of a renewal.

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "env/file_system.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::dispatch {

class ClientCertificate {
 public:
  struct Pair {
    std::string chain_pem;
    std::string key_pem;
    friend bool operator==(const Pair&, const Pair&) = default;
  };
  struct Snapshot {
    /// The last valid pair, or null if the files have never been valid.
    std::shared_ptr<const Pair> pair;
    /// OK if the files are valid now, and otherwise the reason why they are not.
    Status status;
  };
  /// A callback that receives the status of the files each time they change, once a valid pair has
  /// been read. It must not block.
  using OnChange = std::function<void(const Status&)>;

  ClientCertificate(env::FileSystem& files, std::string chain_path, std::string key_path,
                    OnChange on_change)
      : files_(files),
        chain_path_(std::move(chain_path)),
        key_path_(std::move(key_path)),
        on_change_(std::move(on_change)) {}

  /// Reads the files, and returns the pair to use.
  [[nodiscard]] Snapshot Current();

  [[nodiscard]] const std::string& chain_path() const { return chain_path_; }
  [[nodiscard]] const std::string& key_path() const { return key_path_; }

 private:
  [[nodiscard]] StatusOr<Pair> Read() const;

  env::FileSystem& files_;
  const std::string chain_path_;
  const std::string key_path_;
  const OnChange on_change_;
  env::Mutex mutex_;
  StatusOr<Pair> last_read_ ABSL_GUARDED_BY(mutex_);
  Snapshot snapshot_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::dispatch
