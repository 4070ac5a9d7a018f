// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads dispatch.signing_secrets, and reloads the file when it changes.
//
// Threading: Load and Watch from the server's thread; the rest from any.
// Ownership: the file system and the log outlive it.
// Failure: a reload that fails is logged once, and the previous secrets stay in use.

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "dispatch/signing_secrets.h"
#include "env/file_system.h"
#include "server/file_watch.h"
#include "telemetry/logging.h"

namespace sluice::server {

class SigningFile {
 public:
  /// With an empty path, there are no secrets.
  SigningFile(std::string path, env::FileSystem& files, telemetry::Logger& log)
      : path_(std::move(path)), files_(files), log_(log) {}
  SigningFile(const SigningFile&) = delete;
  SigningFile& operator=(const SigningFile&) = delete;

  /// Also begins to watch the file. Errors: INVALID_ARGUMENT naming the file.
  Status Load();

  [[nodiscard]] const dispatch::SigningSecrets* secrets() const { return &secrets_; }
  [[nodiscard]] bool has_failed() const { return has_failed_; }
  /// Of the secrets in use.
  [[nodiscard]] std::uint64_t digest() const { return digest_; }

 private:
  void Reload(const FileWatch::Content& content);
  Status Apply(const FileWatch::Content& content);

  const std::string path_;
  env::FileSystem& files_;
  telemetry::Logger& log_;
  dispatch::SigningSecrets secrets_;
  std::atomic<bool> has_failed_ = false;
  std::atomic<std::uint64_t> digest_ = 0;
  std::optional<FileWatch> watch_;
};

}  // namespace sluice::server
