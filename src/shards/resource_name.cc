// SPDX-License-Identifier: Apache-2.0
#include "shards/resource_name.h"

#include <cstddef>

#include "access/resource_pattern.h"
#include "base/resource_kinds.h"

namespace sluice::shards {

std::string_view ResourceIn(std::string_view name) {
  for (const ResourceKind& kind : kResourceKinds) {
    std::string_view form = kind.form;
    std::string_view rest = name;
    std::string_view segment;
    bool is_match = true;
    while (is_match && !form.empty()) {
      const std::string_view expected = access::TakeSegment(&form);
      segment = access::TakeSegment(&rest);
      is_match = !segment.empty() && (expected == "*" || expected == segment);
    }
    if (!is_match) continue;
    // Neither the custom verb of a REST path nor a revision is a part of the id.
    const std::string_view id = segment.substr(0, segment.find_first_of(":@"));
    return name.substr(0, static_cast<std::size_t>(id.data() - name.data()) + id.size());
  }
  return {};
}

}  // namespace sluice::shards
