// SPDX-License-Identifier: Apache-2.0
//
// Load of a work queue in a folder. Prints JSON with the operations a second, and the peak of the
// process's memory.
//
//   sluice_bench_work_queue enqueue DIR KEYS   durable enqueues by 16 producers
//   sluice_bench_work_queue run DIR KEYS       runs of an empty handler, 16 at a time
//   sluice_bench_work_queue first DIR          the first run of a new dispatcher, with the opening

#include <sys/resource.h>

#include <chrono>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "base/text.h"
#include "sluice/workqueue/dispatcher.h"
#include "sluice/workqueue/folder_store.h"

namespace sluice::workqueue {
namespace {

constexpr std::uint64_t kProducers = 16;
constexpr std::uint64_t kConcurrency = 16;

void EnqueueFromManyThreads(WorkQueue& queue, std::uint64_t keys) {
  std::vector<std::jthread> producers;
  for (std::uint64_t producer = 0; producer < kProducers; ++producer) {
    producers.emplace_back([&queue, producer, keys] {
      for (std::uint64_t i = producer; i < keys; i += kProducers) {
        const Status status = queue.Enqueue(fmt::format("key-{:09}", i));
        SLUICE_CHECK(status.ok(), Message(status));
      }
    });
  }
}

void RunKeys(WorkQueue& queue, std::size_t concurrency, std::uint64_t keys) {
  const auto handler = [](const Run&) { return Outcome::Done(); };
  Dispatcher(&queue, handler, {.concurrency = concurrency, .runs_max = keys}).Run({});
}

/// Returns the number of operations.
std::uint64_t Work(std::string_view what, const std::string& dir, std::uint64_t keys) {
  Metrics metrics({});
  const auto store = FolderStore::Open(dir, FolderStore::Missing::kCreate);
  SLUICE_CHECK(store.ok(), Message(store.status()));
  const auto queue = WorkQueue::Make({.store = store->get(), .metrics = &metrics}, {});
  SLUICE_CHECK(queue.ok(), Message(queue.status()));
  if (what == "first") {
    RunKeys(**queue, 1, 1);
    return 1;
  }
  if (what == "enqueue") EnqueueFromManyThreads(**queue, keys);
  if (what == "run") RunKeys(**queue, kConcurrency, keys);
  return keys;
}

void Measure(std::string_view what, const std::string& dir, std::uint64_t keys) {
  const auto begin = std::chrono::steady_clock::now();
  const std::uint64_t count = Work(what, dir, keys);
  const std::chrono::duration<double> passed = std::chrono::steady_clock::now() - begin;
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  fmt::print(R"({{"rate": {:.0f}, "seconds": {:.3f}, "peak_mb": {:.1f}}})"
             "\n",
             static_cast<double>(count) / passed.count(), passed.count(),
             static_cast<double>(usage.ru_maxrss) / 1024);
}

}  // namespace
}  // namespace sluice::workqueue

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const bool is_first = arguments.size() == 2 && arguments[0] == "first";
  const bool is_many =
      arguments.size() == 3 && (arguments[0] == "enqueue" || arguments[0] == "run");
  const auto keys = is_many ? sluice::ParseNumber<std::uint64_t>(arguments[2]) : 1;
  if ((!is_first && !is_many) || keys.value_or(0) == 0) {
    fmt::print(stderr, "usage: {} enqueue|run DIR KEYS, or first DIR\n", argv[0]);
    return 2;
  }
  sluice::workqueue::Measure(arguments[0], arguments[1], *keys);
  return 0;
}
