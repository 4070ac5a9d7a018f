// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the file of secrets with which deliveries are signed or authorized, and reloads it when it
// changes. Its path is the setting dispatch.signing_secrets.
//
// Threading: call Load on the thread that starts and stops the server. Any thread may call the
// other methods.
// Ownership: the file system and the log must outlive this object.
// Failure: a reload that fails is logged once, and the previous secrets stay in use.

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "dispatch/signing_secrets.h"
#include "env/file_system.h"
#include "env/file_watch.h"
#include "telemetry/logging.h"

namespace sluice::server {

class SigningFile {
 public:
  /// With an empty path, there are no secrets.
  SigningFile(std::string path, env::FileSystem& files, telemetry::Logger& log)
      : path_(std::move(path)), files_(files), log_(log) {}
  SigningFile(const SigningFile&) = delete;
  SigningFile& operator=(const SigningFile&) = delete;

  /// Reads the file and begins to watch it.
  /// Errors: INVALID_ARGUMENT, with a message that names the file.
  Status Load();

  [[nodiscard]] const dispatch::SigningSecrets* secrets() const { return &secrets_; }
  [[nodiscard]] bool has_failed() const { return has_failed_; }
  /// Returns a digest of the secrets in use, by which the nodes of a cluster compare their secrets.
  [[nodiscard]] std::uint64_t digest() const { return digest_; }

 private:
  void Reload(const env::FileWatch::Content& content);
  Status Apply(const env::FileWatch::Content& content);

  const std::string path_;
  env::FileSystem& files_;
  telemetry::Logger& log_;
  dispatch::SigningSecrets secrets_;
  std::atomic<bool> has_failed_ = false;
  std::atomic<std::uint64_t> digest_ = 0;
  std::optional<env::FileWatch> watch_;
};

}  // namespace sluice::server
