// SPDX-License-Identifier: Apache-2.0
#pragma once

// The CA certificates that TLS clients trust. Parsing a system's bundle takes tens of milliseconds,
// so all clients of a process share the result, and it is parsed again only when its files change.
//
// Threading: any thread. A call that finds a change blocks while the bundle is parsed.
// Failure: if a bundle becomes unreadable or invalid, for example while it is being rewritten, the
// certificates that were loaded before remain in use.

#include <openssl/x509_vfy.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::net {

struct TrustSources {
  std::string file;         // a PEM bundle, or empty
  std::string directories;  // in OpenSSL's hashed layout and separated by colons, or empty
  /// If true, these are OpenSSL's default locations, so `file` may be missing or hold no
  /// certificate.
  bool are_defaults = false;

  friend bool operator==(const TrustSources&, const TrustSources&) = default;
};

class TrustStore {
 public:
  struct Snapshot {
    std::shared_ptr<X509_STORE> certificates;  // null until a load has succeeded
    std::uint64_t generation = 0;              // the number of successful loads
    /// The result of the last load: NOT_FOUND if the file cannot be read, and INVALID_ARGUMENT if
    /// it is not a bundle of certificates.
    Status status;
  };

  /// Returns the store of this process for `sources`. The first use of it loads the certificates.
  static std::shared_ptr<TrustStore> Shared(const TrustSources& sources);

  explicit TrustStore(TrustSources sources) : sources_(std::move(sources)) {}

  /// Returns the certificates for a new connection. A changed bundle takes effect immediately, and
  /// a changed directory within a second.
  [[nodiscard]] Snapshot Current(env::MonotonicTime now);

  /// Tells whether an earlier snapshot is outdated. This is cheap enough for every request,
  /// because it examines the files only once per second.
  [[nodiscard]] bool HasChangedSince(std::uint64_t generation, env::MonotonicTime now);

 private:
  void Refresh(env::MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const TrustSources sources_;
  env::Mutex mutex_;
  Snapshot snapshot_ ABSL_GUARDED_BY(mutex_);
  std::size_t file_fingerprint_ ABSL_GUARDED_BY(mutex_) = 0;
  std::size_t directory_fingerprint_ ABSL_GUARDED_BY(mutex_) = 0;
  env::MonotonicTime next_scan_ ABSL_GUARDED_BY(mutex_) = env::MonotonicTime::min();
};

}  // namespace sluice::net
