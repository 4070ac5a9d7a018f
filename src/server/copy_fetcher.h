// SPDX-License-Identifier: Apache-2.0
#pragma once

// Fetches a copy of the cluster's data for a node that cannot continue with its own data, for
// example because that data is damaged or too far behind the journal (journal/README.md). It tries
// these sources until one works: the other nodes, the scheduled backups from newest to oldest, and
// finally a replay of the journal from its first record. The copy is downloaded and verified beside
// the old data, and the next start installs it.
//
// Threading: the fetcher runs on its own thread.
// Ownership: the dependencies must outlive this object.

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "config/server_options.h"
#include "engine/cluster/cluster_node.h"
#include "env/backoff.h"
#include "env/thread_pool.h"
#include "front/cluster/copy_source.h"
#include "server/backup/archive.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/system.h"
#include "telemetry/logging.h"

namespace sluice::server {

class CopyFetcher {
 public:
  struct Dependencies {
    const config::ServerOptions& options;
    engine::Options engine;
    engine::ClusterNode& node;
    env::FileSystem& files;
    const env::Clock& clock;
    telemetry::Logger& log;
    front::cluster::NodeSecurity security;
    std::function<StatusOr<std::unique_ptr<journal::PolledJournal>>()> open_journal;
    /// Called at most once. If the status is OK, the copy is ready and the process must restart.
    /// After an error, the process must exit.
    std::function<void(const Status&)> on_done;
    /// Set only if the node can continue with its own data. If no source has a copy, the fetcher
    /// then calls this function instead of waiting for a copy.
    std::function<void()> on_no_copy;
  };

  /// Starts the thread, which stays idle until the node needs a copy.
  explicit CopyFetcher(Dependencies dependencies);
  ~CopyFetcher() { is_stopping_ = true; }

 private:
  using Source = front::cluster::CopySource;

  void Poll();
  /// Errors: RESOURCE_EXHAUSTED if the disk has no room for the copy. Any other error says why no
  /// source worked, and the caller may try again later.
  Status TrySources();
  Status TryPeer(const std::string& donor);
  Status TryBackups(std::uint64_t cluster_id);
  Status TryBackup(const BackupArchive& archive, const StoredBackup& backup);
  Status TryWholeJournal();
  Status Fetch(std::unique_ptr<Source> source, const std::string& origin);
  Status Download(Source& source, const std::string& origin, const std::string& dir);
  StatusOr<journal::Position> Verify(const std::string& dir);
  Status Commit(std::string_view origin);
  Status CheckStillNeeded() const;

  const Dependencies parts_;
  std::atomic<bool> is_stopping_ = false;
  env::SystemRandom random_;
  env::Backoff backoff_{{.initial = absl::Seconds(1), .max = absl::Minutes(1)}};
  /// The time of the next attempt. It has the default value while the node needs no copy.
  env::MonotonicTime try_at_;
  /// The nodes that were able to provide a copy at the time of the last attempt.
  std::vector<std::string> donors_;
  std::map<std::string, Status> rejected_backups_;  // by path
  env::ThreadPool thread_{{.name = "copy-fetcher"}};
};

}  // namespace sluice::server
