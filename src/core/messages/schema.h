// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines a schema and the operations on its revisions: committing, rolling back, deleting, and
// finding the range of revisions that a topic accepts. This code does not parse definitions,
// because the caller has already validated them.
//
// Threading: plain values, used by one thread at a time.
// Failure: a function that returns an error has changed nothing.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/messages/policy.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::core {

inline constexpr std::size_t kSchemaRevisionsMax = 20;

enum class SchemaType : std::uint8_t { kProtocolBuffer = 1, kAvro = 2 };

struct SchemaRevision {
  std::string id;  // eight hexadecimal digits, never reused in this schema
  std::string definition;
  Time create_time;
  friend bool operator==(const SchemaRevision&, const SchemaRevision&) = default;
};

struct Schema {
  std::string name;  // projects/P/schemas/S
  SchemaType type = SchemaType::kAvro;
  std::vector<SchemaRevision> revisions;  // oldest first, and never empty
  /// The id of the next revision, as a number. Ids never repeat, even after revisions are deleted.
  std::uint32_t next_id = 0;
  MessagePolicy policy = {};
  friend bool operator==(const Schema&, const Schema&) = default;

  [[nodiscard]] const SchemaRevision& latest() const { return revisions.back(); }
};

/// The content of a new revision.
struct SchemaDraft {
  SchemaType type = SchemaType::kAvro;
  std::string definition;
};

/// Creates a schema with one revision, whose id is `random` in hexadecimal.
Schema MakeSchema(std::string name, SchemaDraft draft, std::uint32_t random, Time now);

/// Returns the revision `id`, or the latest when `id` is empty. Errors: NOT_FOUND.
StatusOr<const SchemaRevision*> FindRevision(const Schema& schema, std::string_view id);

/// Adds a revision, even if its definition equals the latest definition.
/// Errors: INVALID_ARGUMENT if the draft has a different type than the schema; RESOURCE_EXHAUSTED
/// if the schema already has kSchemaRevisionsMax revisions.
Status CommitRevision(SchemaDraft draft, Time now, Schema* schema);

/// Adds a revision with the definition of revision `id`.
/// Errors: NOT_FOUND; RESOURCE_EXHAUSTED if the schema already has kSchemaRevisionsMax revisions.
Status RollbackTo(std::string_view id, Time now, Schema* schema);

/// Errors: NOT_FOUND; INVALID_ARGUMENT if this is the schema's only revision.
Status DeleteRevision(std::string_view id, Schema* schema);

/// Returns the revisions from `first` to `last`, inclusive. An empty id leaves that side unbounded.
/// Errors: NOT_FOUND; INVALID_ARGUMENT when `first` is newer than `last`.
StatusOr<std::span<const SchemaRevision>> RevisionRange(const Schema& schema,
                                                        std::string_view first,
                                                        std::string_view last);

}  // namespace sluice::core
