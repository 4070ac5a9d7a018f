// SPDX-License-Identifier: Apache-2.0
#include "telemetry/rpc_recorder.h"

#include <algorithm>

namespace sluice::telemetry {
namespace {

constexpr auto kRelaxed = std::memory_order_relaxed;
constexpr front::Method kOther{"other", "other", nullptr};

std::uint64_t SteadyNanos() {
  return static_cast<std::uint64_t>(
      std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count());
}

}  // namespace

RpcRecorder::RpcRecorder(std::initializer_list<std::span<const front::Method>> services,
                         std::span<const front::Method* const> more) {
  const auto add = [this](const front::Method& method) {
    entries_.push_back(std::make_unique<Entry>());
    entries_.back()->method = method;
    by_method_.emplace(&method, entries_.back().get());
  };
  for (const std::span<const front::Method> methods : services) {
    for (const front::Method& method : methods) add(method);
  }
  for (const front::Method* method : more) add(*method);
  entries_.push_back(std::make_unique<Entry>());
  entries_.back()->method = kOther;
}

std::uint64_t RpcRecorder::Started(const front::Method& /*method*/) {
  open_.fetch_add(1, kRelaxed);
  return SteadyNanos();
}

void RpcRecorder::Finished(const front::Method& method, std::uint64_t started,
                           absl::StatusCode code) {
  open_.fetch_sub(1, kRelaxed);
  const std::uint64_t micros = (SteadyNanos() - started) / 1000;
  const auto found = by_method_.find(&method);
  Entry& entry = found == by_method_.end() ? *entries_.back() : *found->second;
  const auto code_index = static_cast<std::size_t>(code);
  const auto unknown = static_cast<std::size_t>(absl::StatusCode::kUnknown);
  entry.by_code[code_index < kStatusCodes ? code_index : unknown].fetch_add(1, kRelaxed);
  const auto bucket =
      std::lower_bound(kRpcBoundsUs.begin(), kRpcBoundsUs.end(), static_cast<std::int64_t>(micros));
  entry.buckets[static_cast<std::size_t>(bucket - kRpcBoundsUs.begin())].fetch_add(1, kRelaxed);
  entry.sum_us.fetch_add(micros, kRelaxed);
}

std::vector<RpcStats> RpcRecorder::Read() const {
  std::vector<RpcStats> all;
  for (const auto& entry : entries_) {
    RpcStats stats;
    stats.method = entry->method;
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < kStatusCodes; ++i) {
      stats.by_code[i] = entry->by_code[i].load(kRelaxed);
      count += stats.by_code[i];
    }
    for (std::size_t i = 0; i < stats.buckets.size(); ++i) {
      stats.buckets[i] = entry->buckets[i].load(kRelaxed);
    }
    stats.sum_us = entry->sum_us.load(kRelaxed);
    if (count > 0) all.push_back(stats);
  }
  return all;
}

}  // namespace sluice::telemetry
