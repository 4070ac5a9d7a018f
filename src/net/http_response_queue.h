// SPDX-License-Identifier: Apache-2.0
#pragma once

// Passes responses from any thread to their event loop. Responders share ownership of the queue, so
// a response may be sent after the server is destroyed; it is then discarded.
//
// Accounts for the memory that no connection holds: queued responses, and requests that a handler
// is still processing after their client disconnected.
//
// Threading: any thread.
// Ownership: shared by an HttpContext and its responders.

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "net/event_loop.h"
#include "net/http.h"
#include "net/memory_budget.h"
#include "sluice/env/mutex.h"

namespace sluice::net {

class HttpResponseReceiver {
 public:
  /// Called once, on the thread of the loop.
  virtual void OnResponse(HttpResponse response) = 0;

 protected:
  ~HttpResponseReceiver() = default;
};

class HttpResponseQueue final : private LoopTask {
 public:
  HttpResponseQueue(EventLoop* loop, MemoryBudget* budget) : loop_(loop) { share_.emplace(budget); }

  void Post(std::shared_ptr<HttpResponseReceiver> receiver, HttpResponse response);
  /// Charges the memory of an abandoned request until Release.
  void Hold(std::size_t bytes);
  void Release(std::size_t bytes);
  /// Call it before destroying the loop and the budget. Later responses are discarded.
  void Close();

 private:
  struct Entry {
    std::shared_ptr<HttpResponseReceiver> receiver;
    HttpResponse response;
  };

  void Run() override;

  env::Mutex mutex_;
  EventLoop* loop_ ABSL_GUARDED_BY(mutex_);                   // null once closed
  std::optional<MemoryShare> share_ ABSL_GUARDED_BY(mutex_);  // empty once closed
  std::vector<Entry> posted_ ABSL_GUARDED_BY(mutex_);
  std::size_t posted_bytes_ ABSL_GUARDED_BY(mutex_) = 0;

  std::vector<Entry> delivered_;  // loop thread only; reused between rounds
};

}  // namespace sluice::net
