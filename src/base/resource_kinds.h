// SPDX-License-Identifier: Apache-2.0
#pragma once

// The kinds of resources that have a name of their own and a home shard. Parsing and completing
// names, routing between shards and the shard guard are all derived from this table.
//
// Constant data; any thread.

#include <array>
#include <string_view>

namespace sluice {

struct ResourceKind {
  std::string_view form;   // of its names, with `*` in place of the ids
  std::string_view field;  // of a request that names or contains such a resource
  std::string_view id_noun;

  /// The segment before the id, such as "queues".
  [[nodiscard]] constexpr std::string_view collection() const {
    const std::string_view without_id = form.substr(0, form.rfind('/'));
    return without_id.substr(without_id.rfind('/') + 1);
  }
  [[nodiscard]] constexpr bool has_location() const {
    return form.starts_with("projects/*/locations/");
  }
};

// A request with the fields of several kinds is routed by the first one in this order.
inline constexpr std::array kResourceKinds = {
    ResourceKind{"projects/*/locations/*/queues/*", "queue", "queue id"},
    ResourceKind{"projects/*/locations/*/jobs/*", "job", "job id"},
    ResourceKind{"projects/*/topics/*", "topic", "topic id"},
    ResourceKind{"projects/*/subscriptions/*", "subscription", "subscription id"},
    ResourceKind{"projects/*/snapshots/*", "snapshot", "snapshot id"},
    // ValidateSchema and ValidateMessage contain a schema that need not exist, so it has no field.
    ResourceKind{"projects/*/schemas/*", "", "schema id"},
};

/// Does not compile for a collection that has no row.
consteval ResourceKind ResourceKindOf(std::string_view collection) {
  for (const ResourceKind& kind : kResourceKinds) {
    if (kind.collection() == collection) return kind;
  }
  throw "the collection needs a row in kResourceKinds";
}

}  // namespace sluice
