// SPDX-License-Identifier: Apache-2.0
#include "shortlist.h"

#include <algorithm>

#include "sluice/workqueue/key.h"
#include "sluice/workqueue/key_metadata.h"

namespace sluice::workqueue {
namespace {

std::size_t CountOf(const Shortlist::Counts& counts, const std::string& tenant) {
  const auto found = counts.find(tenant);
  return found == counts.end() ? 0 : found->second;
}

}  // namespace

Shortlist::Shortlist(std::size_t capacity, TenantOf tenant_of)
    : capacity_(capacity), tenant_of_(std::move(tenant_of)) {}

std::string Shortlist::TenantOfName(std::string_view object_name) const {
  return tenant_of_ ? tenant_of_(KeyOf(object_name)) : std::string();
}

std::optional<Time> Shortlist::next_time() const {
  if (waiting_.empty()) return std::nullopt;
  return waiting_.begin()->first.first;
}

void Shortlist::Offer(Object queued, Time now) {
  Remove(queued.name);
  const Time not_before = NotBeforeOf(queued.metadata);
  if (not_before <= now) {
    AddReady(std::move(queued));
    if (ready_.size() > capacity_) DropWorstReady();
    return;
  }
  waiting_times_[queued.name] = not_before;
  Age place{not_before, queued.name};
  waiting_.emplace(std::move(place), std::move(queued));
  if (waiting_.size() > capacity_) {
    const auto last = std::prev(waiting_.end());
    dropped_ = std::min(dropped_, last->first.first);
    waiting_times_.erase(last->second.name);
    waiting_.erase(last);
  }
}

void Shortlist::Remove(const std::string& name) {
  if (ready_.contains(name)) RemoveReady(name);
  if (const auto found = waiting_times_.find(name); found != waiting_times_.end()) {
    waiting_.erase({found->second, name});
    waiting_times_.erase(found);
  }
}

void Shortlist::MoveTo(Shortlist& other, Time now) {
  while (!classes_.empty()) {
    const Keys& keys = classes_.begin()->second.tenants.begin()->second;
    other.Offer(RemoveReady(std::string(keys.begin()->second.name)), now);
  }
  for (auto& [age, queued] : std::exchange(waiting_, {})) other.Offer(std::move(queued), now);
  waiting_times_.clear();
  other.dropped_ = std::min(other.dropped_, TakeDropped());
}

std::optional<Object> Shortlist::Take(const Counts& live, Time now, std::size_t skipped) {
  MoveDue(now);
  if (classes_.empty()) return std::nullopt;
  const Class& best = classes_.begin()->second;
  const Keys* next = nullptr;
  std::size_t fewest = 0;
  for (const auto& [tenant, keys] : best.tenants) {
    const std::size_t running = CountOf(live, tenant);
    if (next == nullptr || running < fewest ||
        (running == fewest && keys.begin()->first < next->begin()->first)) {
      next = &keys;
      fewest = running;
    }
  }
  const std::size_t place = std::min(skipped, next->size() - 1);
  const auto chosen = std::next(next->begin(), static_cast<std::ptrdiff_t>(place));
  return RemoveReady(std::string(chosen->second.name));
}

std::vector<std::string> Shortlist::BestNames(std::size_t count) const {
  std::vector<std::string> names;
  for (const auto& [priority, all] : classes_) {
    std::vector<std::pair<std::size_t, const Age*>>
        turns;  // the place within the tenant, and the age
    for (const auto& [tenant, keys] : all.tenants) {
      std::size_t turn = 0;
      for (const auto& [age, key] : keys) turns.emplace_back(turn++, &age);
    }
    std::ranges::sort(turns, [](const auto& a, const auto& b) {
      return a.first != b.first ? a.first < b.first : *a.second < *b.second;
    });
    for (const auto& [turn, age] : turns) {
      if (names.size() == count) return names;
      names.push_back(age->second);
    }
  }
  return names;
}

void Shortlist::MoveDue(Time now) {
  while (!waiting_.empty() && waiting_.begin()->first.first <= now) {
    Object due = std::move(waiting_.begin()->second);
    waiting_.erase(waiting_.begin());
    waiting_times_.erase(due.name);
    AddReady(std::move(due));
    if (ready_.size() > capacity_) DropWorstReady();
  }
}

void Shortlist::AddReady(Object queued) {
  Place place{.priority = PriorityOf(queued.metadata),
              .tenant = TenantOfName(queued.name),
              .age = {queued.created, queued.name}};
  Class& all = classes_[place.priority];
  Keys& keys = all.tenants[place.tenant];
  all.by_size.erase({keys.size(), place.tenant});
  const std::string name = queued.name;
  keys.emplace(place.age, std::move(queued));
  all.by_size.emplace(keys.size(), place.tenant);
  ready_.emplace(name, std::move(place));
}

Object Shortlist::RemoveReady(const std::string& name) {
  const auto found = ready_.find(name);
  const Place place = std::move(found->second);
  ready_.erase(found);
  const auto all = classes_.find(place.priority);
  const auto tenant = all->second.tenants.find(place.tenant);
  Keys& keys = tenant->second;
  all->second.by_size.erase({keys.size(), place.tenant});
  const auto entry = keys.find(place.age);
  Object removed = std::move(entry->second);
  keys.erase(entry);
  if (!keys.empty()) {
    all->second.by_size.emplace(keys.size(), place.tenant);
  } else {
    all->second.tenants.erase(tenant);
    if (all->second.tenants.empty()) classes_.erase(all);
  }
  return removed;
}

void Shortlist::DropWorstReady() {
  const Class& lowest = std::prev(classes_.end())->second;
  const std::string& largest = std::prev(lowest.by_size.end())->second;
  const Keys& keys = lowest.tenants.at(largest);
  RemoveReady(std::string(std::prev(keys.end())->second.name));
  CountDropped();
}

}  // namespace sluice::workqueue
