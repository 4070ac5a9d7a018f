// SPDX-License-Identifier: Apache-2.0
#include "handler_pool.h"

#include <utility>

#include "sluice/consumer/future.h"

namespace sluice::consumer {
namespace {

thread_local HandlerPool* pool_of_this_thread = nullptr;

}  // namespace

void HandlerPool::Post(Job job) {
  timers_.AddWork(1);
  threads_.Post([this, run = std::move(job)]() mutable {
    pool_of_this_thread = this;
    run();
    run = nullptr;  // destroying its captures may post more work
    timers_.AddWork(-1);
  });
}

absl::AnyInvocable<void()> internal::ResumeLater(std::coroutine_handle<> coroutine) {
  HandlerPool* const pool = pool_of_this_thread;
  if (pool == nullptr) return [coroutine] { coroutine.resume(); };
  return [pool, coroutine] { pool->Post([coroutine] { coroutine.resume(); }); };
}

}  // namespace sluice::consumer
