// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the record of what the configuration file declared when it was last applied. The record is
// in the store, so it survives a crash together with the resources, and backups and all nodes of a
// cluster have it. A single server also writes it to a file, because 0.10.0 knows only the file and
// may run on the data in between. docs/format/records.md describes both.
//
// Threading: one thread at a time. Calls block.
// Failure: errors are ignored. Without a record, no setting is reset and no job is deleted.

#include <string>

#include "config/plan/setting_edits.h"
#include "config/server_options.h"
#include "engine/engine.h"
#include "env/file_system.h"
#include "store/store.h"

namespace sluice::server {

class DeclaredRecordStore {
 public:
  /// Reads the record, and skips the lines that it does not know. `store` is null for a server
  /// without a data directory. `files` must outlive this object.
  DeclaredRecordStore(const config::ServerOptions& options, env::FileSystem& files,
                      const store::Store* store);

  [[nodiscard]] const config::DeclaredRecord& last() const { return last_; }
  /// The record is durable before any later command of `engine`.
  void Save(const config::DeclaredRecord& record, engine::Engine& engine);

 private:
  env::FileSystem& files_;
  const std::string path_;  // empty without a data directory
  const bool is_node_;
  config::DeclaredRecord last_;
  bool is_stored_ = true;  // whether the store and the file have `last_`
};

}  // namespace sluice::server
