// SPDX-License-Identifier: Apache-2.0
#pragma once

// Starts parts in order, and shuts them down in two passes, each in reverse order: the first stops
// their work, the second destroys their objects. Since nothing is destroyed before all have
// stopped, a part may call back into a later one until it is stopped itself.
//
// Threading: one thread. Ownership: owns the objects of the parts; the context outlives it.

#include <list>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "server/failure.h"

namespace sluice::server {

/// Owns the objects of one part, and destroys them in reverse order.
class PartObjects {
 public:
  PartObjects() = default;
  PartObjects(const PartObjects&) = delete;
  PartObjects& operator=(const PartObjects&) = delete;
  ~PartObjects() {
    while (!objects_.empty()) objects_.pop_back();
  }

  template <typename T>
  T* Own(std::unique_ptr<T> object) {
    return static_cast<T*>(objects_.emplace_back(std::move(object)).get());
  }

  template <typename T, typename... Args>
  T* Make(Args&&... args) {
    return Own(std::make_unique<T>(std::forward<Args>(args)...));
  }

 private:
  std::vector<std::shared_ptr<void>> objects_;
};

/// Each function is optional. `stop` and `before_destroy` run only if `start` has succeeded.
template <typename Context>
struct Part {
  bool is_enabled = true;
  std::optional<Failure> (*start)(Context&, PartObjects&) = nullptr;
  void (*stop)(Context&) = nullptr;            // first pass
  void (*before_destroy)(Context&) = nullptr;  // second pass, when later parts are destroyed
};

template <typename Context>
class PartList {
 public:
  explicit PartList(Context* context) : context_(*context) {}
  PartList(const PartList&) = delete;
  PartList& operator=(const PartList&) = delete;
  ~PartList() { Stop(); }

  /// If a part fails, shuts down those before it.
  std::optional<Failure> Start(std::span<const Part<Context>> parts) {
    for (const Part<Context>& part : parts) {
      if (!part.is_enabled) continue;
      Started& started = started_.emplace_back();
      std::optional<Failure> failure;
      if (part.start != nullptr) failure = part.start(context_, started.objects);
      if (failure.has_value()) {
        Stop();
        return failure;
      }
      started.part = part;
    }
    return std::nullopt;
  }

  /// Idempotent.
  void Stop() {
    for (auto each = started_.rbegin(); each != started_.rend(); ++each) Run(each->part.stop);
    for (; !started_.empty(); started_.pop_back()) Run(started_.back().part.before_destroy);
  }

 private:
  struct Started {
    Part<Context> part;  // without functions if its start failed
    PartObjects objects;
  };

  void Run(void (*step)(Context&)) {
    if (step != nullptr) step(context_);
  }

  Context& context_;
  std::list<Started> started_;
};

}  // namespace sluice::server
