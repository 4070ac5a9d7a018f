// SPDX-License-Identifier: Apache-2.0
#pragma once

// The secrets with which requests are signed, and the keys that are derived from them. The secrets
// come from a file, whose path is the setting dispatch.signing_secrets. That file also has the
// header lines of secret_headers.h.
//
// Threading: a table is immutable, and SigningSecrets is thread-safe.
// Failure: error messages never quote the file, so they cannot reveal a secret.

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "access/resource_pattern.h"
#include "core/tasks/commands/sign_header.h"
#include "dispatch/secret_headers.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::dispatch {

inline constexpr std::size_t kSigningFileBytesMax = std::size_t{16} << 20;

struct SecretLine {
  access::ResourcePattern queues;
  /// The decoded secrets. There is normally one; during a rotation, the old secret comes second.
  std::vector<std::string> secrets;
};
struct SecretTable {
  std::map<std::string, SecretLine, std::less<>> signing;  // by the name of the secret
  SecretHeaders headers;
};

/// Parses the content of a secrets file, whose lines have the form
/// `NAME QUEUES SECRET [OLD_SECRET]` or `header RESOURCES ORIGIN NAME: VALUE`.
/// Errors: INVALID_ARGUMENT, with the number of the invalid line.
StatusOr<SecretTable> ParseSecretTable(std::string_view file);

/// Returns the signing key for `label`, which is the HMAC of the label under `secret`. Labels let
/// one secret give each receiver a key of its own. Returns the secret itself if the label is empty.
[[nodiscard]] std::string DeriveSigningKey(const std::string& secret, std::string_view label);

/// Returns a key in the form that users see: `whsec_` followed by the key in base64.
[[nodiscard]] std::string SecretText(const std::string& key);

/// Holds the current table of secrets, which is empty until the first call of Replace.
class SigningSecrets final : public core::SecretDirectory {
 public:
  void Replace(SecretTable table);

  [[nodiscard]] bool Has(std::string_view name, std::string_view resource) const override;
  /// Returns the line of the secret `name`. Returns null if there is no such line, or if `queue`
  /// may not use the secret.
  [[nodiscard]] std::shared_ptr<const SecretLine> Find(std::string_view name,
                                                       std::string_view queue) const;

  /// Returns the current header lines, or null if there are none.
  [[nodiscard]] std::shared_ptr<const SecretHeaders> headers() const;

  /// Records that an attempt needs the secret `name`, which is missing. Returns the time since an
  /// attempt first found it missing. That time decides whether the failed attempt counts against
  /// the retry limits (local_failures.h).
  Duration NoteMissing(std::string_view name, Time now) const;

 private:
  std::atomic<bool> has_headers_ = false;  // spares most servers a lock for each request
  mutable env::Mutex mutex_;
  std::shared_ptr<const SecretTable> table_ ABSL_GUARDED_BY(mutex_) =
      std::make_shared<SecretTable>();
  // The time at which each missing secret was first needed. The map stays small, because a task can
  // only name a secret that has existed.
  mutable std::map<std::string, Time, std::less<>> missing_since_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::dispatch
