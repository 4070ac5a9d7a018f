// SPDX-License-Identifier: Apache-2.0
#include "dispatch/http_client.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include "base/url.h"
#include "dispatch/http_worker.h"

namespace sluice::dispatch {
namespace {

/// A destination stays with one worker, which has its connections and its TLS session, until it has
/// this many open requests.
constexpr std::size_t kOpenOnOneWorkerMax = 32;

std::size_t DestinationHash(const HttpExchange& exchange) {
  return std::hash<std::string_view>()(SplitUrl(exchange.url_hint()).authority);
}

}  // namespace

HttpClient::HttpClient(const Options& options) : options_(options) {
  for (std::size_t i = 0; i < options_.threads; ++i) {
    workers_.push_back(std::make_unique<HttpWorker>(
        options_, [this](const HttpExchange& exchange) { OnClosed(exchange); }));
  }
}

HttpClient::~HttpClient() { Stop(absl::ZeroDuration()); }

void HttpClient::Submit(std::unique_ptr<HttpExchange> exchange) {
  const std::size_t destination = DestinationHash(*exchange);
  env::MutexLock lock(mutex_);
  ++counts_.submitted;
  if (!is_accepting_) {
    ++counts_.abandoned;
    return;
  }
  // Refused exchanges go to a worker, too, so that Submit never calls Finished.
  const bool is_refused = ++counts_.open > options_.in_flight_max;
  if (is_refused) ++counts_.refused;
  HttpWorker& worker = ChooseWorker(destination);
  worker.Submit(destination, std::move(exchange), is_refused);
  lock.Unlock();
  worker.Wake();
}

HttpWorker& HttpClient::ChooseWorker(std::size_t destination) {
  if (++open_by_destination_[destination] <= kOpenOnOneWorkerMax) {
    return *workers_[destination % workers_.size()];
  }
  return **std::ranges::min_element(workers_, {}, &HttpWorker::open);
}

void HttpClient::OnClosed(const HttpExchange& exchange) {
  const std::size_t destination = DestinationHash(exchange);
  const env::MutexLock lock(mutex_);
  if (--open_by_destination_[destination] == 0) open_by_destination_.erase(destination);
  if (--counts_.open == 0 && !is_accepting_) all_closed_.NotifyAll();
}

void HttpClient::EndCancelled() {
  for (const std::unique_ptr<HttpWorker>& worker : workers_) worker->EndCancelled();
}

void HttpClient::Stop(Duration grace) {
  {
    const env::MutexLock lock(mutex_);
    is_accepting_ = false;
    all_closed_.WaitFor(mutex_, grace, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      return counts_.open == 0;
    });
  }
  for (const std::unique_ptr<HttpWorker>& worker : workers_) worker->Stop();
  const env::MutexLock lock(mutex_);
  counts_.abandoned += std::exchange(counts_.open, 0);
}

HttpClient::Stats HttpClient::stats() const {
  const env::MutexLock lock(mutex_);
  Stats stats = counts_;
  stats.local_failures = options_.transfer.local_failures->counts();
  for (const std::unique_ptr<HttpWorker>& worker : workers_) {
    stats.connections_opened += worker->connections_opened();
  }
  return stats;
}

}  // namespace sluice::dispatch
