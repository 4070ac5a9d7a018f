// SPDX-License-Identifier: Apache-2.0
#pragma once

// The certificate and key that a process presents to its peers, from files that a renewal may
// replace at any time. A client calls Current for each new connection. A server accepts too many
// connections for that, so it watches what Read returns, and passes a change to Use.
//
// Threading: any thread may call the methods.
// Failure: the last valid pair stays in use while the files are unreadable or do not match each
// other, as happens between the two writes of a renewal. An expired pair is used only if the
// previous one has expired too, or if there is none.

#include <openssl/ssl.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::net {

/// A file with certificates or a key. It may be a pipe, as in `--tls-key <(command)`.
class PemFile {
 public:
  /// Reads a pipe at once, because its content is available only once.
  explicit PemFile(std::string path);

  /// Returns the file's present content, or what the pipe had.
  [[nodiscard]] StatusOr<std::string> Read() const;
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] bool is_pipe() const { return piped_.has_value(); }

 private:
  const std::string path_;
  std::optional<StatusOr<std::string>> piped_;
};

class CertificateFiles {
 public:
  /// The content of the files, which may be invalid.
  struct Texts {
    StatusOr<std::string> chain;
    StatusOr<std::string> key;
    friend bool operator==(const Texts&, const Texts&) = default;
  };
  struct Pair {
    std::string chain_pem;
    std::string key_pem;
    /// Presents this pair to servers, so that a connection need not parse it again.
    std::shared_ptr<SSL_CTX> client_context;
  };
  struct Snapshot {
    /// The last valid pair, or null if the files have never been valid.
    std::shared_ptr<const Pair> pair;
    /// OK if the files are valid now, and otherwise the reason why they are not.
    Status status;
  };
  /// A callback that receives the status of the files each time they change, once a valid pair has
  /// been read. Other calls wait while it runs.
  using OnChange = std::function<void(const Status&)>;

  CertificateFiles(std::string chain_path, std::string key_path, OnChange on_change = nullptr)
      : chain_(std::move(chain_path)),
        key_(std::move(key_path)),
        on_change_(std::move(on_change)) {}

  /// Reads the files, and returns the pair to use.
  [[nodiscard]] Snapshot Current();

  /// The two steps of Current.
  [[nodiscard]] Texts Read() const { return {chain_.Read(), key_.Read()}; }
  [[nodiscard]] Snapshot Use(Texts texts);

  [[nodiscard]] const std::string& chain_path() const { return chain_.path(); }
  [[nodiscard]] const std::string& key_path() const { return key_.path(); }
  [[nodiscard]] bool has_pipe() const { return chain_.is_pipe() || key_.is_pipe(); }

 private:
  Snapshot Update(Texts texts) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const PemFile chain_;
  const PemFile key_;
  const OnChange on_change_;
  env::Mutex mutex_;
  std::optional<Texts> last_read_ ABSL_GUARDED_BY(mutex_);
  Snapshot snapshot_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::net
