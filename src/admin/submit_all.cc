// SPDX-License-Identifier: Apache-2.0
#include "admin/submit_all.h"

#include <atomic>
#include <memory>
#include <utility>

namespace sluice::admin {
namespace {

struct Gathered {
  std::vector<engine::Reply> replies;
  std::atomic<std::size_t> missing = 0;
  std::function<void(std::vector<engine::Reply>)> done;
};

}  // namespace

void SubmitAll(engine::Engine& engine, env::Executor& worker, std::vector<engine::Command> commands,
               std::function<void(std::vector<engine::Reply>)> done) {
  const auto gathered = std::make_shared<Gathered>();
  gathered->replies.resize(commands.size());
  gathered->missing = commands.size() + 1;
  gathered->done = std::move(done);
  const auto count_one = [gathered, &worker] {
    if (gathered->missing.fetch_sub(1) != 1) return;
    worker.Post([gathered] { gathered->done(std::move(gathered->replies)); });
  };
  for (std::size_t i = 0; i < commands.size(); ++i) {
    engine.Submit(std::move(commands[i]), [gathered, count_one, i](engine::Reply reply) {
      gathered->replies[i] = std::move(reply);
      count_one();
    });
  }
  count_one();
}

Status FirstErrorExceptNotFound(const std::vector<engine::Reply>& replies) {
  for (const engine::Reply& reply : replies) {
    if (!reply.ok() && !absl::IsNotFound(reply.status())) return reply.status();
  }
  return {};
}

}  // namespace sluice::admin
