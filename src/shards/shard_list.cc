// SPDX-License-Identifier: Apache-2.0
#include "shards/shard_list.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "absl/strings/str_replace.h"
#include "base/message_names.h"
#include "base/names.h"
#include "base/resource_kinds.h"
#include "shards/resource_name.h"

namespace sluice::shards {
namespace {

using access::FitsWildcards;
using access::ResourcePattern;
using access::TakeSegment;

/// The names of `form` that `pattern` covers, as a pattern with all their segments.
std::optional<std::string> Narrowed(std::string_view form, std::string_view pattern) {
  std::vector<std::string_view> segments;
  while (!form.empty()) {
    const std::string_view expected = TakeSegment(&form);
    const std::string_view given = pattern.empty() ? "*" : TakeSegment(&pattern);
    if (expected != "*" && !FitsWildcards(expected, given)) return std::nullopt;
    segments.push_back(expected == "*" ? given : expected);
  }
  if (!pattern.empty()) return std::nullopt;
  return fmt::format("{}", fmt::join(segments, "/"));
}

/// Whether the wildcards of a result of Narrowed can be replaced so that the name is valid.
bool HasValidName(const std::string& narrowed) {
  const std::string name = absl::StrReplaceAll(narrowed, {{"*", "abc"}});
  return QueueName::Parse(name).ok() || JobName::Parse(name).ok() || TopicName::Parse(name).ok() ||
         SubscriptionName::Parse(name).ok() || SnapshotName::Parse(name).ok() ||
         SchemaName::Parse(name).ok();
}

const Shard* FirstMatch(const std::vector<Shard>& shards, std::string_view resource) {
  for (const Shard& shard : shards) {
    for (const ResourcePattern& pattern : shard.resources) {
      if (pattern.Covers(resource)) return &shard;
    }
  }
  return nullptr;
}

}  // namespace

const Shard& ShardList::HomeOf(std::string_view resource) const {
  const Shard* const home = FirstMatch(shards, resource);
  return home != nullptr ? *home : shards.back();
}

std::vector<std::string> ShardList::HomesBelow(std::string_view parent) const {
  // For each kind of resource, the names below the parent that no shard has taken in full.
  std::vector<std::string> open;
  for (const ResourceKind& kind : kResourceKinds) {
    if (std::optional<std::string> names = Narrowed(kind.form, parent)) open.push_back(*names);
  }
  const auto overlaps = [](std::string_view names, std::string_view pattern) {
    while (!pattern.empty()) {
      const std::string_view segment = TakeSegment(&names);
      const std::string_view given = TakeSegment(&pattern);
      if (segment.empty() || (segment != "*" && !FitsWildcards(segment, given))) return false;
    }
    return true;
  };
  std::vector<std::string> homes;
  for (const Shard& shard : shards) {
    bool is_home = &shard == &shards.back() && (!open.empty() || homes.empty());
    for (const ResourcePattern& pattern : shard.resources) {
      for (const std::string& names : open) is_home = is_home || overlaps(names, pattern.text());
      std::erase_if(open, [&pattern](const std::string& names) { return pattern.Covers(names); });
    }
    if (is_home) homes.push_back(shard.name);
  }
  return homes;
}

Status ShardList::CheckReference(std::string_view resource, std::string_view role,
                                 std::string_view target) const {
  const Shard& own = HomeOf(resource);
  const Shard& other = HomeOf(target);
  if (&own == &other) return {};
  // A pattern takes effect only if no earlier shard has the name.
  const bool is_other_first = &other < &own;
  return FailedPrecondition(
      "{} belongs to shard {}, but its {} {} belongs to shard {}, and references cannot cross "
      "shards. Choose names in one shard, or add {} to the resources of shard {}",
      resource, own.name, role, target, other.name, is_other_first ? resource : target,
      is_other_first ? other.name : own.name);
}

const Shard* ShardList::Find(std::string_view name) const {
  const auto found = std::ranges::find(shards, name, &Shard::name);
  return found == shards.end() ? nullptr : &*found;
}

std::vector<std::string> ShardList::Names() const {
  std::vector<std::string> names;
  names.reserve(shards.size());
  for (const Shard& shard : shards) names.push_back(shard.name);
  return names;
}

Status ShardList::CheckNextPattern(const ResourcePattern& pattern) const {
  const Shard* earlier = nullptr;
  for (const ResourceKind& kind : kResourceKinds) {
    const std::string_view form = kind.form;
    const std::optional<std::string> names = Narrowed(form, pattern.text());
    if (!names || !HasValidName(*names)) continue;
    // Only a wildcard matches a wildcard, so a pattern that covers this text covers all its names.
    earlier = FirstMatch(shards, *names);
    if (earlier == nullptr) return {};
  }
  if (earlier != nullptr) {
    return InvalidArgument(
        "{} can never match: shard {} comes first and takes these resources. List the more "
        "specific pattern first",
        pattern.text(), earlier->name);
  }
  return InvalidArgument(
      "{} can never match a valid name. Write projects/P, projects/P/locations/L/queues/Q, or "
      "projects/P/topics/T, and likewise for jobs, subscriptions, snapshots and schemas",
      pattern.text());
}

Status CheckShardName(std::string_view name) {
  constexpr std::size_t kLengthMax = 63;
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
  };
  if (!name.empty() && name.size() <= kLengthMax && std::ranges::all_of(name, is_allowed))
    return {};
  return InvalidArgument(
      "\"{}\" is not a shard name: use 1 to {} lower-case letters, digits and hyphens", name,
      kLengthMax);
}

}  // namespace sluice::shards
