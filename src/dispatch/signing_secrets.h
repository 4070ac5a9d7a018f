// SPDX-License-Identifier: Apache-2.0
#pragma once

// The secrets of dispatch.signing_secrets, and the keys that are derived from them.
//
// Threading: a table is immutable, and SigningSecrets is thread-safe.
// Failure: no message contains any text of the file.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "access/resource_pattern.h"
#include "core/tasks/commands/sign_header.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::dispatch {

inline constexpr std::size_t kSigningFileBytesMax = std::size_t{16} << 20;

struct SecretLine {
  access::ResourcePattern queues;
  std::vector<std::string> secrets;  // decoded; two during a rotation
};
using SecretTable = std::map<std::string, SecretLine, std::less<>>;  // by name

/// Errors: INVALID_ARGUMENT with the number of the line.
StatusOr<SecretTable> ParseSecretTable(std::string_view file);

/// Returns the secret itself if the label is empty.
[[nodiscard]] std::string DeriveSigningKey(const std::string& secret, std::string_view label);

/// `whsec_` and the key in base64.
[[nodiscard]] std::string SecretText(const std::string& key);

/// The current table, which is empty at first.
class SigningSecrets final : public core::SecretDirectory {
 public:
  void Replace(SecretTable table);

  [[nodiscard]] bool Has(std::string_view name, std::string_view resource) const override;
  /// Null if there is no such line, or if the queue may not use it.
  [[nodiscard]] std::shared_ptr<const SecretLine> Find(std::string_view name,
                                                       std::string_view queue) const;

  /// Notes that an attempt lacks a secret. Returns for how long attempts have lacked it.
  Duration NoteMissing(std::string_view name, Time now) const;

 private:
  mutable env::Mutex mutex_;
  std::shared_ptr<const SecretTable> table_ ABSL_GUARDED_BY(mutex_) =
      std::make_shared<SecretTable>();
  // A task can only name a secret that has existed, which limits its size.
  mutable std::map<std::string, Time, std::less<>> missing_since_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::dispatch
