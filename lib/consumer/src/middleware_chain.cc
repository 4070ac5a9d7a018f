// SPDX-License-Identifier: Apache-2.0
#include "middleware_chain.h"

#include <fmt/format.h>

#include <exception>
#include <utility>

namespace sluice::consumer {
namespace {

bool IsDecided(const Job& job, std::size_t index) {
  return job.results[index].kind != internal::Result::Kind::kMissing;
}

}  // namespace

void MoveDecidedToEnd(Job& job) {
  std::size_t open = 0;
  for (std::size_t i = 0; i < job.messages.size(); ++i) {
    if (IsDecided(job, i)) continue;
    if (i != open) {
      std::swap(job.messages[i], job.messages[open]);
      std::swap(job.leases[i], job.leases[open]);
      std::swap(job.layers[i], job.layers[open]);
      std::swap(job.results[i], job.results[open]);
    }
    ++open;
  }
}

Duration MiddlewareChain::Before(Job& job) const {
  if (layers_.empty()) return absl::ZeroDuration();
  job.results.resize(job.messages.size());
  job.layers.resize(job.messages.size());
  for (; job.prepared < job.messages.size(); ++job.prepared) {
    const std::size_t index = job.prepared;
    while (job.layers[index] < layers_.size() && !IsDecided(job, index)) {
      Middleware& layer = *layers_[job.layers[index]++];
      Decision decision;
      internal::CatchAll(job, {&index, 1}, [&] { decision = layer.Before(job.messages[index]); });
      if (decision.outcome) job.results[index] = internal::OutcomeResult(*decision.outcome);
      if (decision.wait > absl::ZeroDuration()) return decision.wait;
    }
  }
  return absl::ZeroDuration();
}

void MiddlewareChain::After(const Job& job, std::size_t index, Duration elapsed,
                            Outcome& outcome) const {
  if (layers_.empty()) return;
  for (std::size_t i = job.layers[index]; i-- > 0;) {
    try {
      layers_[i]->After(job.messages[index], elapsed, outcome);
    } catch (const std::exception& exception) {
      log_(fmt::format("middleware threw after a message: {}", exception.what()));
    } catch (...) {
      log_("middleware threw after a message");
    }
  }
}

}  // namespace sluice::consumer
