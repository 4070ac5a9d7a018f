// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs a call of the admin API to its end, for tests whose engine replies at once.

#include <atomic>
#include <memory>
#include <utility>

#include "admin/steps.h"

namespace sluice::admin {

inline net::HttpResponse RunCall(engine::Engine& engine, Steps::Handler handler,
                                 bool has_client_left = false) {
  env::InlineExecutor worker;
  net::HttpResponse response{.status = 0};
  Steps::Start(engine, worker, std::move(handler),
               {[&response](net::HttpResponse sent) { response = std::move(sent); },
                std::make_shared<std::atomic<bool>>(has_client_left)});
  return response;
}

}  // namespace sluice::admin
