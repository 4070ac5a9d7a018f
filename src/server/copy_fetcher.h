// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds new data for a node that needs a copy (journal/README.md). It tries the other nodes, then
// the scheduled backups from the newest on, and then the journal's first record, until one works.
// The copy is verified beside the old data, and the next start installs it.
//
// Threading: it has a thread of its own. Ownership: the dependencies outlive it.

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "config/server_options.h"
#include "engine/cluster/cluster_node.h"
#include "env/backoff.h"
#include "env/monotonic_clock.h"
#include "env/thread_pool.h"
#include "front/cluster/copy_source.h"
#include "server/backup/archive.h"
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
    /// Called once: the process must restart or, after an error, exit.
    std::function<void(const Status&)> on_done;
    /// Not empty if the node can do with its own data. It is then called instead of waiting.
    std::function<void()> on_no_copy;
  };

  /// Does nothing while the node needs no copy.
  explicit CopyFetcher(Dependencies dependencies);
  ~CopyFetcher() { is_stopping_ = true; }

 private:
  using Source = front::cluster::CopySource;

  void Poll();
  /// Errors: RESOURCE_EXHAUSTED if the disk has no room; otherwise the reason to try again later.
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
  env::MonotonicTime try_at_;                       // the default: the node needs no copy
  std::vector<std::string> donors_;                 // at the last try
  std::map<std::string, Status> rejected_backups_;  // by path
  env::ThreadPool thread_{{.name = "copy-fetcher"}};
};

}  // namespace sluice::server
