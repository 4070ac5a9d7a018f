// SPDX-License-Identifier: Apache-2.0
#pragma once

// State shared by the HTTP requests of one event loop.
//
// Threading: the thread of the loop.
// Ownership: outlives the connections of its loop; loop, budget and handler outlive it.

#include <memory>

#include "net/event_loop.h"
#include "net/http.h"
#include "net/http_date.h"
#include "net/http_options.h"
#include "net/http_response_queue.h"
#include "net/memory_budget.h"
#include "net/read_gate.h"

namespace sluice::net {

struct HttpContext {
  HttpContext(EventLoop* event_loop, MemoryBudget* memory_budget, HttpHandler* http_handler,
              const HttpOptions& http_options)
      : loop(event_loop),
        budget(memory_budget),
        handler(http_handler),
        options(http_options),
        responses(std::make_shared<HttpResponseQueue>(event_loop, memory_budget)),
        gate(event_loop, memory_budget) {}
  ~HttpContext() { responses->Close(); }
  HttpContext(const HttpContext&) = delete;
  HttpContext& operator=(const HttpContext&) = delete;

  EventLoop* const loop;
  MemoryBudget* const budget;
  HttpHandler* const handler;
  const HttpOptions options;
  const std::shared_ptr<HttpResponseQueue> responses;
  ReadGate gate;  // for large request bodies
  HttpDate date;
};

}  // namespace sluice::net
