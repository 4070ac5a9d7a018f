// SPDX-License-Identifier: Apache-2.0
#pragma once

// The object store below a work queue: objects without content, whose state is in their metadata.
// The operations and their conditions are those of Cloud Storage's JSON API. Every exclusive step
// of the queue is one conditional operation, so that processes need no other means to agree.
//
// An object gets a new generation whenever it is written, and a new metageneration, which begins
// at 1, whenever its metadata is patched. Generations of one name never repeat.
//
// Threading: any thread; calls block.
// Failure: the same codes from all stores.
//   NOT_FOUND            the object, or the wanted generation of it, does not exist
//   ALREADY_EXISTS       Create: the name is taken
//   FAILED_PRECONDITION  another condition of the call does not hold
//   RESOURCE_EXHAUSTED   calls are too frequent, or the disk is full (IsStoreFull); nothing changed
//   ABORTED              the call conflicted with another; nothing changed
//   UNAVAILABLE, DEADLINE_EXCEEDED  no response: the operation may have happened, or still happen
//   others               nothing changed, and a retry does not help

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
/// New values of entries; none removes the entry. Other entries stay.
using MetadataChange = std::map<std::string, std::optional<std::string>, std::less<>>;

/// As a condition, zero matches every value.
struct ObjectVersion {
  std::int64_t generation = 0;
  std::int64_t metageneration = 0;
  bool operator==(const ObjectVersion&) const = default;
};

struct Object {
  std::string name;
  ObjectVersion version;
  Time created;  // of this generation
  Metadata metadata;
};

struct NewObject {
  std::string name;
  Metadata metadata;
};

/// The largest page of a listing.
inline constexpr std::size_t kPageMax = 1000;
/// The largest sum of the bytes of an object's metadata, names included.
inline constexpr std::size_t kMetadataBytesMax = 8192;

struct ListRequest {
  std::string prefix;
  std::string after;  // only names above this one; empty: from the first
  std::size_t limit = kPageMax;
  bool has_names_only = false;  // cheaper; the other fields of the objects have no meaning
};

struct ListPage {
  std::vector<Object> objects;  // sorted by the bytes of their names
  bool has_more = false;        // implies at least one object
};

struct CopyRequest {
  std::string source;
  ObjectVersion source_version;
  std::string destination;
  bool must_be_new = true;  // the destination; otherwise it is replaced
  Metadata metadata;        // of the destination; nothing is inherited
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  [[nodiscard]] virtual StatusOr<ListPage> List(const ListRequest& request) = 0;
  [[nodiscard]] virtual StatusOr<Object> Get(const std::string& name) = 0;

  /// Creates an object if none has the name. Errors: ALREADY_EXISTS.
  [[nodiscard]] virtual StatusOr<Object> Create(const std::string& name,
                                                const Metadata& metadata) = 0;
  /// Create for each object, with a result for each. In order, unless the store takes several calls
  /// at once; it may also do it in fewer steps.
  [[nodiscard]] virtual std::vector<StatusOr<Object>> CreateAll(std::span<const NewObject> objects);

  /// Errors: NOT_FOUND for the source or its generation; FAILED_PRECONDITION if the destination
  /// exists or the source has another metageneration. The store does not tell these two apart.
  [[nodiscard]] virtual StatusOr<Object> Copy(const CopyRequest& request) = 0;

  /// Errors: NOT_FOUND, FAILED_PRECONDITION for another version.
  [[nodiscard]] virtual StatusOr<Object> Patch(const std::string& name, ObjectVersion version,
                                               const MetadataChange& change) = 0;
  /// Errors: NOT_FOUND, FAILED_PRECONDITION for another version.
  [[nodiscard]] virtual Status Delete(const std::string& name, ObjectVersion version) = 0;

  /// Makes all earlier changes survive a power failure, in a store that defers this for some.
  [[nodiscard]] virtual Status MakeDurable() { return absl::OkStatus(); }

  /// The useful number of concurrent calls for one operation on many keys.
  [[nodiscard]] virtual std::size_t calls_max() const { return 1; }

  /// The base of the backoff after a call conflicted with others for the same object.
  [[nodiscard]] virtual Duration ConflictPause() const = 0;

  /// How many billed requests one listing takes. An idle dispatcher polls less often unless it is
  /// 0.
  [[nodiscard]] virtual std::size_t requests_per_listing() const { return 1; }

  /// The store's clock, which all processes of a queue share. Leases and delays are measured by it.
  [[nodiscard]] virtual Time Now() const = 0;
};

/// The RESOURCE_EXHAUSTED of a store that is out of space. Unlike a rate limit, it is not fixed by
/// a retry. `where` begins the message.
[[nodiscard]] Status StoreFull(std::string_view where);
[[nodiscard]] bool IsStoreFull(const Status& status);

/// Whether an object in `version` meets the condition `wanted`.
[[nodiscard]] constexpr bool Matches(ObjectVersion version, ObjectVersion wanted) {
  return (wanted.generation == 0 || wanted.generation == version.generation) &&
         (wanted.metageneration == 0 || wanted.metageneration == version.metageneration);
}

}  // namespace sluice::workqueue
