// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface to the storage in which a work queue keeps its keys. FolderStore, CloudStore and
// MemoryStore implement it. Objects have no content, and all their state is in their metadata.
//
// The operations and their conditions are those of Cloud Storage's JSON API. Whenever processes
// compete, for example to claim a key, a single conditional operation decides which one wins. They
// therefore need no other way to coordinate.
//
// An object's version has two parts. The generation changes whenever the object is written, and
// never repeats for the same name. The metageneration starts at 1, and changes whenever the
// metadata is patched.
//
// Threading: any thread may call a store. Calls block.
// Failure: all stores use the same error codes.
//   NOT_FOUND            The object, or the requested generation of it, does not exist.
//   ALREADY_EXISTS       Create found that the name is taken.
//   FAILED_PRECONDITION  Another condition of the call does not hold.
//   RESOURCE_EXHAUSTED   Calls are too frequent, or the disk is full (see IsStoreFull). Nothing
//                        has changed.
//   ABORTED              The call conflicted with another call. Nothing has changed.
//   UNAVAILABLE,         There was no response. The operation may have happened, or may still
//   DEADLINE_EXCEEDED    happen.
//   any other code       Nothing has changed, and a retry will not help.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::workqueue {

using Metadata = std::map<std::string, std::string, std::less<>>;
/// The metadata entries that a patch changes, with their new values. A value of nullopt removes the
/// entry. Entries that are not listed stay as they are.
using MetadataChange = std::map<std::string, std::optional<std::string>, std::less<>>;

/// The version of an object. When a version is used as a condition, a field that is zero matches
/// any value.
struct ObjectVersion {
  std::int64_t generation = 0;
  std::int64_t metageneration = 0;
  bool operator==(const ObjectVersion&) const = default;
};

struct Object {
  std::string name;
  ObjectVersion version;
  Time created;  // the time at which this generation was written
  Metadata metadata;
};

struct NewObject {
  std::string name;
  Metadata metadata;
};

/// The maximum number of objects in one page of a listing.
inline constexpr std::size_t kPageMax = 1000;
/// The maximum total size of an object's metadata, counting both names and values.
inline constexpr std::size_t kMetadataBytesMax = 8192;

struct ListRequest {
  std::string prefix;
  /// The listing has only names that sort after this name. Leave it empty for the first page.
  std::string after;
  std::size_t limit = kPageMax;
  /// Whether only the names are needed, which is cheaper. The other fields of the listed objects
  /// are then meaningless.
  bool has_names_only = false;
};

struct ListPage {
  std::vector<Object> objects;  // sorted by the bytes of their names
  bool has_more = false;        // if true, `objects` is not empty
};

struct CopyRequest {
  std::string source;
  ObjectVersion source_version;
  std::string destination;
  /// Whether the copy fails if the destination exists. Otherwise the destination is replaced.
  bool must_be_new = true;
  /// The complete metadata of the destination. Nothing is inherited from the source.
  Metadata metadata;
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  [[nodiscard]] virtual StatusOr<ListPage> List(const ListRequest& request) = 0;
  [[nodiscard]] virtual StatusOr<Object> Get(const std::string& name) = 0;

  /// Creates an object.
  /// Errors: ALREADY_EXISTS if an object with this name exists.
  [[nodiscard]] virtual StatusOr<Object> Create(const std::string& name,
                                                const Metadata& metadata) = 0;
  /// Creates several objects, and returns a result for each as Create would. The objects are
  /// created in order, unless the store makes several calls at once, as it may if calls_max is
  /// above 1. A store may also combine them into fewer operations.
  [[nodiscard]] virtual std::vector<StatusOr<Object>> CreateAll(std::span<const NewObject> objects);

  /// Copies an object to another name, with new metadata.
  /// Errors: NOT_FOUND if the source or the requested generation of it does not exist.
  /// FAILED_PRECONDITION if `must_be_new` is set and the destination exists, or if the source has a
  /// different metageneration; the store does not tell these two cases apart.
  [[nodiscard]] virtual StatusOr<Object> Copy(const CopyRequest& request) = 0;

  /// Changes the metadata of an object, provided that the object matches `version`.
  /// Errors: NOT_FOUND; FAILED_PRECONDITION if the object has a different version.
  [[nodiscard]] virtual StatusOr<Object> Patch(const std::string& name, ObjectVersion version,
                                               const MetadataChange& change) = 0;
  /// Deletes an object, provided that it matches `version`.
  /// Errors: NOT_FOUND; FAILED_PRECONDITION if the object has a different version.
  [[nodiscard]] virtual Status Delete(const std::string& name, ObjectVersion version) = 0;

  /// Makes all earlier changes survive a power failure. Only a store that delays syncing some of
  /// its changes, such as FolderStore, has anything to do here.
  [[nodiscard]] virtual Status MakeDurable() { return absl::OkStatus(); }

  /// Returns how many concurrent calls are worthwhile for an operation on many keys.
  [[nodiscard]] virtual std::size_t calls_max() const { return 1; }

  /// Returns the base delay of the backoff after a call has conflicted with other calls for the
  /// same object.
  [[nodiscard]] virtual Duration ConflictPause() const = 0;

  /// Returns how many billed requests one listing takes, or 0 if requests are free. An idle
  /// dispatcher polls less often if they are not free.
  [[nodiscard]] virtual std::size_t requests_per_listing() const { return 1; }

  /// Returns the time on the store's clock, which all processes of a queue share. Leases and delays
  /// are measured by this clock.
  [[nodiscard]] virtual Time Now() const = 0;
};

/// Returns the RESOURCE_EXHAUSTED error for a store that is out of space, with a message that
/// begins with `where`. IsStoreFull distinguishes this error from a rate limit, since a retry does
/// not fix a full disk.
[[nodiscard]] Status StoreFull(std::string_view where);
[[nodiscard]] bool IsStoreFull(const Status& status);

/// Returns whether an object that has `version` meets the condition `wanted`.
[[nodiscard]] constexpr bool Matches(ObjectVersion version, ObjectVersion wanted) {
  return (wanted.generation == 0 || wanted.generation == version.generation) &&
         (wanted.metageneration == 0 || wanted.metageneration == version.metageneration);
}

}  // namespace sluice::workqueue
