// SPDX-License-Identifier: Apache-2.0
#include "admin/steps.h"

#include <exception>

namespace sluice::admin {

Steps::Steps(engine::Engine& engine, env::Executor& worker, Handler handler, Respond respond)
    : engine_(engine),
      worker_(worker),
      handler_(std::move(handler)),
      respond_(std::move(respond)),
      call_(Serve()) {}

void Steps::Start(engine::Engine& engine, env::Executor& worker, Handler handler, Respond respond) {
  const std::shared_ptr<Steps> steps(
      new Steps(engine, worker, std::move(handler), std::move(respond)));
  steps->call_.await_suspend(std::noop_coroutine()).resume();
}

env::Task<void> Steps::Serve() {
  try {
    StatusOr<net::HttpResponse> response = co_await handler_(*this);
    respond_(response.ok() ? *std::move(response) : ErrorResponse(response.status()));
  } catch (...) {
    std::terminate();  // An exception is a bug, and nobody awaits this task to see it.
  }
}

Steps::Step<Replies> Steps::RunAll(std::vector<engine::Command> commands) {
  return {*this, [this, all = std::move(commands)](std::function<void(Replies)> done) mutable {
            SubmitAll(engine_, worker_, std::move(all), std::move(done));
          }};
}

}  // namespace sluice::admin
