// SPDX-License-Identifier: Apache-2.0
#pragma once

// Starts and stops the parts of a server. A part is a group of objects that start and stop
// together, such as the storage, the engine or the port. The parts start in order, and shut down in
// two passes, each in reverse order. The first pass stops their work, and the second destroys their
// objects. Nothing is destroyed until every part has stopped, so a part may call back into a later
// part until it is stopped itself.
//
// Threading: use it from one thread.
// Ownership: the list owns the objects of the parts. The context must outlive the list.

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

/// Describes how one part starts and stops. Each function is optional. `stop` and `before_destroy`
/// are skipped if `start` has failed.
template <typename Context>
struct Part {
  bool is_enabled = true;
  std::optional<Failure> (*start)(Context&, PartObjects&) = nullptr;
  /// Runs in the first pass of a shutdown.
  void (*stop)(Context&) = nullptr;
  /// Runs in the second pass, after the later parts are destroyed and before this part is.
  void (*before_destroy)(Context&) = nullptr;
};

template <typename Context>
class PartList {
 public:
  explicit PartList(Context* context) : context_(*context) {}
  PartList(const PartList&) = delete;
  PartList& operator=(const PartList&) = delete;
  ~PartList() { Stop(); }

  /// Starts the enabled parts in order. If a part fails, shuts down the parts before it.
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

  /// Runs both passes of the shutdown. It is safe to call more than once.
  void Stop() {
    for (auto each = started_.rbegin(); each != started_.rend(); ++each) Run(each->part.stop);
    for (; !started_.empty(); started_.pop_back()) Run(started_.back().part.before_destroy);
  }

 private:
  struct Started {
    Part<Context> part;  // has no functions if its start failed
    PartObjects objects;
  };

  void Run(void (*step)(Context&)) {
    if (step != nullptr) step(context_);
  }

  Context& context_;
  std::list<Started> started_;
};

}  // namespace sluice::server
