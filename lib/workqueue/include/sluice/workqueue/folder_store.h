// SPDX-License-Identifier: Apache-2.0
#pragma once

// An object store in a folder, which several processes of one machine can use at the same time.
// The folder has one SQLite file (docs/format/workqueue-folder.md): ordered pages of a large queue
// need an ordered index, and conditions on two objects need transactions, which plain files lack.
//
// Created objects and changed metadata are on disk before their calls return; the changes of
// concurrent callers share one commit. Copies and deletions, which move a key between its states,
// are written at once, but reach the disk with the next of these or when SQLite moves its log into
// the database. Changes reach the disk in their order. After a power failure some keys may
// therefore be in an earlier state and run again; none is lost. A killed process loses nothing.
//
// On a full disk new objects are refused, while existing ones can still be moved and deleted. The
// file shrinks when most of it is unused.
//
// Threading: any thread; processes wait for each other's commits, and a process may open a folder
// several times. Ownership: the clock must outlive the store. Failure: beside those of ObjectStore,
// DATA_LOSS for a damaged file. A killed process leaves the file valid; no recovery is needed.

#include <memory>
#include <string>

#include "sluice/env/clock.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

class FolderStore : public ObjectStore {
 public:
  enum class Missing : bool { kFail, kCreate };

  /// Opens the store in `dir`. Creates the folder if it is missing and `missing` allows that; its
  /// parent must exist. A null `clock` is the system's. Errors: NOT_FOUND; UNIMPLEMENTED for a
  /// format of a later version.
  static StatusOr<std::unique_ptr<FolderStore>> Open(const std::string& dir, Missing missing,
                                                     const env::Clock* clock = nullptr);
  ~FolderStore() override;

  StatusOr<ListPage> List(const ListRequest& request) override;
  StatusOr<Object> Get(const std::string& name) override;
  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) override;
  /// In one commit.
  std::vector<StatusOr<Object>> CreateAll(std::span<const NewObject> objects) override;
  StatusOr<Object> Copy(const CopyRequest& request) override;
  StatusOr<Object> Patch(const std::string& name, ObjectVersion version,
                         const MetadataChange& change) override;
  Status Delete(const std::string& name, ObjectVersion version) override;
  Status MakeDurable() override;
  [[nodiscard]] Duration ConflictPause() const override { return absl::Milliseconds(1); }
  [[nodiscard]] std::size_t requests_per_listing() const override { return 0; }
  [[nodiscard]] Time Now() const override { return clock_.Now(); }

 private:
  class Reader;
  class Writer;

  FolderStore(std::unique_ptr<Reader> reader, std::unique_ptr<Writer> writer,
              const env::Clock* clock);

  const env::Clock& clock_;
  const std::unique_ptr<Writer> writer_;  // closed last, since it owns the files
  const std::unique_ptr<Reader> reader_;
};

}  // namespace sluice::workqueue
