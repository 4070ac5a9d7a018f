// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/folder_store.h"

#include <algorithm>
#include <mutex>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "commit_queue.h"
#include "env/posix/file_system.h"
#include "object_rules.h"
#include "sqlite.h"

namespace sluice::workqueue {
namespace {

using Json = nlohmann::json;
using Sync = CommitQueue::Sync;

constexpr std::string_view kFileName = "queue.db";
constexpr std::int64_t kFormat = 1;
constexpr std::int64_t kApplicationId = 0x536c5751;  // "SlWQ"

constexpr const char* kSchema = R"(
  CREATE TABLE objects (
    name TEXT PRIMARY KEY NOT NULL, generation INTEGER NOT NULL, metageneration INTEGER NOT NULL,
    created_us INTEGER NOT NULL, metadata TEXT NOT NULL) WITHOUT ROWID;
  CREATE TABLE counters (last_generation INTEGER NOT NULL);
  INSERT INTO counters VALUES (0);
  PRAGMA application_id = 0x536c5751;
  PRAGMA user_version = 1;)";

constexpr std::string_view kColumns =
    "SELECT name, generation, metageneration, created_us, metadata FROM objects WHERE name ";

StatusOr<std::string> EncodeMetadata(const Metadata& metadata) {
  for (const auto& [name, value] : metadata) {
    if (!IsUtf8(name) || !IsUtf8(value)) return InvalidArgument("metadata {}: not UTF-8", name);
  }
  return Json(metadata).dump();
}

StatusOr<Object> ObjectInRow(const SqliteStatement& row) {
  Object object{.name = std::string(row.Text(0)),
                .version = {.generation = row.Number(1), .metageneration = row.Number(2)},
                .created = FromMicros(row.Number(3))};
  const Json json = Json::parse(row.Text(4), nullptr, false);
  if (!json.is_object()) return DataLoss("{}: the metadata is no JSON object", object.name);
  for (const auto& [name, value] : json.items()) {
    if (!value.is_string()) return DataLoss("{}: metadata {} is no string", object.name, name);
    object.metadata[name] = value.get<std::string>();
  }
  return object;
}

StatusOr<Object> FindObject(SqliteStatement& find, const std::string& name) {
  SLUICE_ASSIGN_OR_RETURN(const bool is_found, find.Start(std::string_view(name)).Next());
  if (!is_found) return Missing(name);
  StatusOr<Object> object = ObjectInRow(find);
  find.End();
  return object;
}

/// Runs `body` between BEGIN and COMMIT.
Status InTransaction(SqliteConnection& connection, const std::function<Status()>& body) {
  // IMMEDIATE: a transaction that reads before it has the write lock could not get it any more.
  SLUICE_RETURN_IF_ERROR(connection.Execute("BEGIN IMMEDIATE"));
  Status status = body();
  if (status.ok()) status = connection.Execute("COMMIT");
  if (!status.ok()) {
    IgnoreError(connection.Execute("ROLLBACK"), "SQLite may have rolled back already");
  }
  return status;
}

Status CreateOrCheckSchema(SqliteConnection& connection, const std::string& path) {
  // Readers and one writer do not wait for each other, and a commit is one sync.
  SLUICE_RETURN_IF_ERROR(connection.ExecuteWithRetries("PRAGMA journal_mode = WAL"));
  SLUICE_RETURN_IF_ERROR(connection.Execute("PRAGMA synchronous = FULL"));
  return InTransaction(connection, [&]() -> Status {
    SLUICE_ASSIGN_OR_RETURN(const auto application, connection.Query("PRAGMA application_id"));
    SLUICE_ASSIGN_OR_RETURN(const auto format, connection.Query("PRAGMA user_version"));
    SLUICE_ASSIGN_OR_RETURN(const auto tables,
                            connection.Query("SELECT count(*) FROM sqlite_schema"));
    if (tables == 0) return connection.Execute(kSchema);
    if (application != kApplicationId) {
      return InvalidArgument("{} is not the file of a work queue", path);
    }
    if (format != kFormat) {
      return Unimplemented("{} has format {}; this version reads format {}", path, format, kFormat);
    }
    return absl::OkStatus();
  });
}

}  // namespace

/// Reads committed objects, on a connection of its own.
class FolderStore::Reader {
 public:
  explicit Reader(SqliteConnection connection) : connection_(std::move(connection)) {}

  Status Prepare() {
    const std::string columns(kColumns);
    SLUICE_ASSIGN_OR_RETURN(find_, connection_.Prepare(columns + "= ?"));
    SLUICE_ASSIGN_OR_RETURN(list_from_, connection_.Prepare(columns + ">= ? ORDER BY name"));
    SLUICE_ASSIGN_OR_RETURN(list_after_, connection_.Prepare(columns + "> ? ORDER BY name"));
    return absl::OkStatus();
  }

  StatusOr<Object> Get(const std::string& name) {
    const std::lock_guard lock(mutex_);
    return FindObject(find_, name);
  }

  StatusOr<ListPage> List(const ListRequest& request) {
    const std::lock_guard lock(mutex_);
    const bool is_first = request.after < request.prefix;
    SqliteStatement& rows = is_first ? list_from_ : list_after_;
    rows.Start(std::string_view(is_first ? request.prefix : request.after));
    StatusOr<ListPage> page = Collect(request, rows);
    rows.End();
    return page;
  }

 private:
  static StatusOr<ListPage> Collect(const ListRequest& request, SqliteStatement& rows) {
    const std::size_t limit = std::min(request.limit, kPageMax);
    ListPage page;
    for (;;) {
      SLUICE_ASSIGN_OR_RETURN(const bool has_row, rows.Next());
      if (!has_row || !rows.Text(0).starts_with(request.prefix)) return page;
      if (page.objects.size() == limit) {
        page.has_more = true;
        return page;
      }
      if (request.has_names_only) {
        page.objects.push_back({.name = std::string(rows.Text(0))});
      } else {
        SLUICE_ASSIGN_OR_RETURN(Object object, ObjectInRow(rows));
        page.objects.push_back(std::move(object));
      }
    }
  }

  std::mutex mutex_;  // guards all below
  SqliteConnection connection_;
  SqliteStatement find_;
  SqliteStatement list_from_;
  SqliteStatement list_after_;
};

/// Changes objects. The public functions wait for the commit.
class FolderStore::Writer {
 public:
  Writer(SqliteConnection connection, const env::Clock* clock)
      : clock_(*clock),
        connection_(std::move(connection)),
        commits_([this](Sync sync, const auto& body) { return Transact(sync, body); }) {}

  Status Prepare() {
    SLUICE_ASSIGN_OR_RETURN(find_, connection_.Prepare(std::string(kColumns) + "= ?"));
    SLUICE_ASSIGN_OR_RETURN(
        put_, connection_.Prepare("INSERT OR REPLACE INTO objects VALUES (?, ?, ?, ?, ?)"));
    SLUICE_ASSIGN_OR_RETURN(remove_, connection_.Prepare("DELETE FROM objects WHERE name = ?"));
    SLUICE_ASSIGN_OR_RETURN(read_counter_,
                            connection_.Prepare("SELECT last_generation FROM counters"));
    SLUICE_ASSIGN_OR_RETURN(write_counter_,
                            connection_.Prepare("UPDATE counters SET last_generation = ?"));
    return absl::OkStatus();
  }

  /// Runs `change` in a transaction that other changes may share. Its result must be an error of
  /// its conditions only if it changed nothing. Errors of the database fail the whole transaction.
  template <typename Change>
  auto Commit(Sync sync, const Change& change) -> decltype(change()) {
    decltype(change()) result = Aborted("not run");
    Status status = commits_.Run(sync, [&]() -> Status {
      result = change();
      return IsOfDatabase(StatusOf(result)) ? StatusOf(result) : absl::OkStatus();
    });
    if (!status.ok()) return status;
    return result;
  }

  /// Whether the error is not one of the conditions of an operation.
  static bool IsOfDatabase(const Status& status) {
    return !status.ok() && !absl::IsNotFound(status) && !absl::IsAlreadyExists(status) &&
           !absl::IsFailedPrecondition(status) && !absl::IsInvalidArgument(status);
  }

  // The functions below are for changes, inside a transaction.

  StatusOr<Object> Find(const std::string& name) { return FindObject(find_, name); }

  StatusOr<Object> Write(const std::string& name, const Metadata& metadata) {
    Object object{.name = name,
                  .version = {.generation = ++last_generation_, .metageneration = 1},
                  .created = clock_.Now(),
                  .metadata = metadata};
    SLUICE_RETURN_IF_ERROR(Put(object));
    return object;
  }

  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) {
    Status found = Find(name).status();
    if (found.ok()) return Taken(name);
    if (!absl::IsNotFound(found)) return found;
    return Write(name, metadata);
  }

  Status Put(const Object& object) {
    SLUICE_ASSIGN_OR_RETURN(const std::string metadata, EncodeMetadata(object.metadata));
    return put_
        .Start(std::string_view(object.name), object.version.generation,
               object.version.metageneration, ToMicros(object.created), std::string_view(metadata))
        .Finish();
  }

  Status Remove(const std::string& name) { return remove_.Start(std::string_view(name)).Finish(); }

 private:
  static const Status& StatusOf(const Status& status) { return status; }
  template <typename T>
  static const Status& StatusOf(const StatusOr<T>& result) {
    return result.status();
  }

  Status Transact(Sync sync, const std::function<Status()>& body) {
    if (sync != sync_) {
      SLUICE_RETURN_IF_ERROR(connection_.Execute(
          sync == Sync::kYes ? "PRAGMA synchronous = FULL" : "PRAGMA synchronous = NORMAL"));
      sync_ = sync;
    }
    return InTransaction(connection_, [&]() -> Status {
      SLUICE_ASSIGN_OR_RETURN(const bool has_counter, read_counter_.Start().Next());
      if (!has_counter) return DataLoss("the generation counter is missing");
      const std::int64_t before = read_counter_.Number(0);
      read_counter_.End();
      last_generation_ = before;
      SLUICE_RETURN_IF_ERROR(body());
      if (last_generation_ == before) return absl::OkStatus();
      return write_counter_.Start(last_generation_).Finish();
    });
  }

  const env::Clock& clock_;
  // Used by one transaction at a time.
  SqliteConnection connection_;
  SqliteStatement find_;
  SqliteStatement put_;
  SqliteStatement remove_;
  SqliteStatement read_counter_;
  SqliteStatement write_counter_;
  std::int64_t last_generation_ = 0;
  Sync sync_ = Sync::kYes;

  CommitQueue commits_;
};

StatusOr<std::unique_ptr<FolderStore>> FolderStore::Open(const std::string& dir, Missing missing,
                                                         const env::Clock* clock) {
  env::PosixFileSystem files;
  if (missing == Missing::kCreate && absl::IsNotFound(files.Stat(dir).status())) {
    SLUICE_RETURN_IF_ERROR(files.CreateDirectory(dir));
    SLUICE_RETURN_IF_ERROR(files.SyncDirectory(env::ParentPath(dir)));
  }
  const std::string path = env::JoinPath(dir, kFileName);
  // SQLite would create a file that other users can read.
  SLUICE_RETURN_IF_ERROR(files.Open(path, env::OpenMode::kCreate).status());
  SLUICE_ASSIGN_OR_RETURN(SqliteConnection for_writes, SqliteConnection::Open(path));
  SLUICE_RETURN_IF_ERROR(CreateOrCheckSchema(for_writes, path));
  SLUICE_ASSIGN_OR_RETURN(SqliteConnection for_reads, SqliteConnection::Open(path));
  auto writer = std::make_unique<Writer>(std::move(for_writes), clock);
  SLUICE_RETURN_IF_ERROR(writer->Prepare());
  auto reader = std::make_unique<Reader>(std::move(for_reads));
  SLUICE_RETURN_IF_ERROR(reader->Prepare());
  return std::unique_ptr<FolderStore>(new FolderStore(std::move(reader), std::move(writer), clock));
}

FolderStore::FolderStore(std::unique_ptr<Reader> reader, std::unique_ptr<Writer> writer,
                         const env::Clock* clock)
    : clock_(*clock), reader_(std::move(reader)), writer_(std::move(writer)) {}
FolderStore::~FolderStore() = default;

StatusOr<ListPage> FolderStore::List(const ListRequest& request) { return reader_->List(request); }

StatusOr<Object> FolderStore::Get(const std::string& name) { return reader_->Get(name); }

StatusOr<Object> FolderStore::Create(const std::string& name, const Metadata& metadata) {
  return writer_->Commit(Sync::kYes, [&] { return writer_->Create(name, metadata); });
}

std::vector<StatusOr<Object>> FolderStore::CreateAll(std::span<const NewObject> objects) {
  std::vector<StatusOr<Object>> results;
  if (objects.empty()) return results;  // without a commit
  const Status status = writer_->Commit(Sync::kYes, [&]() -> Status {
    results.clear();
    for (const NewObject& object : objects) {
      results.push_back(writer_->Create(object.name, object.metadata));
      if (Writer::IsOfDatabase(results.back().status())) return results.back().status();
    }
    return absl::OkStatus();
  });
  if (!status.ok()) results.assign(objects.size(), status);
  return results;
}

StatusOr<Object> FolderStore::Copy(const CopyRequest& request) {
  return writer_->Commit(Sync::kNo, [&]() -> StatusOr<Object> {
    SLUICE_ASSIGN_OR_RETURN(const Object source, writer_->Find(request.source));
    SLUICE_RETURN_IF_ERROR(CheckSource(request.source, source.version, request.source_version));
    if (request.must_be_new) {
      Status found = writer_->Find(request.destination).status();
      if (found.ok()) return DestinationTaken(request.destination);
      if (!absl::IsNotFound(found)) return found;
    }
    return writer_->Write(request.destination, request.metadata);
  });
}

StatusOr<Object> FolderStore::Patch(const std::string& name, ObjectVersion version,
                                    const MetadataChange& change) {
  return writer_->Commit(Sync::kYes, [&]() -> StatusOr<Object> {
    SLUICE_ASSIGN_OR_RETURN(Object object, writer_->Find(name));
    SLUICE_RETURN_IF_ERROR(CheckVersion(name, object.version, version));
    ApplyChange(change, &object);
    SLUICE_RETURN_IF_ERROR(writer_->Put(object));
    return object;
  });
}

Status FolderStore::Delete(const std::string& name, ObjectVersion version) {
  return writer_->Commit(Sync::kNo, [&]() -> Status {
    SLUICE_ASSIGN_OR_RETURN(const Object object, writer_->Find(name));
    SLUICE_RETURN_IF_ERROR(CheckVersion(name, object.version, version));
    return writer_->Remove(name);
  });
}

}  // namespace sluice::workqueue
