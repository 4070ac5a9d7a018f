// SPDX-License-Identifier: Apache-2.0
#pragma once

// Under memory pressure, lets one large message at a time be received, using the reserve of the
// budget. Otherwise all could wait for each other, and none would complete and release its memory.
// An active reader that receives nothing while others wait times out.
//
// Threading: the loop's thread.
// Ownership: readers call Leave before they are destroyed.

#include <list>

#include "net/event_loop.h"
#include "net/memory_budget.h"
#include "net/timer_heap.h"

namespace sluice::net {

class ReadGate final : public Timer {
 public:
  class Reader {
   public:
    /// Memory is available again, or it is this reader's turn.
    virtual void OnReadAllowed() = 0;
    /// This reader received nothing while others were waiting. It must call Leave.
    virtual void OnReadTimeout() = 0;

   protected:
    virtual ~Reader() = default;  // since ReadGate is a friend

   private:
    friend class ReadGate;
    bool is_waiting_ = false;
    std::list<Reader*>::iterator position_;  // in `waiting_`
  };

  ReadGate(EventLoop* loop, const MemoryBudget* budget) : loop_(loop), budget_(budget) {}
  ~ReadGate() override { loop_->timers().Clear(this); }

  /// Call it when `reader` receives data under memory pressure. If it returns false, the reader
  /// applies backpressure until OnReadAllowed.
  [[nodiscard]] bool MayRead(Reader* reader);
  /// The message is complete or no longer needed.
  void Leave(Reader* reader);
  /// Resumes the next reader, or all of them.
  void OnTimer() override;

 private:
  Reader* TakeFirst();

  EventLoop* const loop_;
  const MemoryBudget* const budget_;
  std::list<Reader*> waiting_;
  Reader* reading_ = nullptr;  // has the turn
  int idle_checks_ = 0;        // since it last received data
};

}  // namespace sluice::net
