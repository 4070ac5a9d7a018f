// SPDX-License-Identifier: Apache-2.0
#pragma once

// Task is the return type of a handler that is a coroutine. While such a handler waits, it still
// counts towards the limit on concurrent calls (HandlerSettings::workers), but it occupies no
// thread.
//
//   consumer.Handle("worker", [&](const Order& order) -> Task<Outcome> {
//     const auto sent = co_await publisher.Publish("invoices", InvoiceOf(order));
//     co_return sent.ok() ? Ack() : Retry();
//   });
//
// A task can await a Future or another Task. To wait for a library that uses callbacks, create a
// Promise, set it in the callback, and await its future.
//
// Threading: a task runs on one thread at a time, but may resume on a different thread.
// Ownership: a task starts when it is awaited, and may be awaited only once. The arguments of a
// handler stay valid until its task has ended.

#include "sluice/env/task.h"

namespace sluice::consumer {

using env::Task;

}  // namespace sluice::consumer
