// SPDX-License-Identifier: Apache-2.0
#include "dispatch/http_worker.h"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "dispatch/descriptor_budget.h"
#include "env/thread_name.h"

namespace sluice::dispatch {
namespace {

/// Responses are read after at most this many new requests, and destinations take turns. A thread
/// that falls behind then reuses a few connections to each destination. Otherwise it would open one
/// for every request of a burst, and the handshakes would make it fall behind further.
constexpr std::size_t kStartsPerRoundMax = 32;
/// A handshake costs as much as dozens of requests and spans several rounds. Long rounds would make
/// every destination wait for the handshakes of a few busy ones.
constexpr std::uint64_t kConnectionsPerRoundMax = 2;

std::size_t SharePerThread(std::size_t limit, const HttpClientOptions& options) {
  return std::max<std::size_t>(limit / options.threads, 1);
}

ConnectionPoolOptions PoolOptionsPerThread(const HttpClientOptions& options) {
  ConnectionPoolOptions pool = options.pool;
  pool.idle_connections_max =
      SharePerThread(std::min(pool.idle_connections_max, IdleDescriptorsMax()), options);
  return pool;
}

}  // namespace

HttpWorker::HttpWorker(const HttpClientOptions& options, OnClosed on_closed)
    : options_(options),
      on_closed_(std::move(on_closed)),
      routes_(options.policy, options.proxies, SharePerThread(options.destinations_max, options)),
      resolver_(SharePerThread(options.destinations_max, options),
                [this] {
                  has_lookup_ended_ = true;
                  Wake();
                }),
      pool_(PoolOptionsPerThread(options), &reactor_),
      thread_([this] { Run(); }) {}

void HttpWorker::Submit(std::size_t destination, std::unique_ptr<HttpExchange> exchange,
                        bool is_refused) {
  const env::MutexLock lock(mutex_);
  ++open_;
  inbox_.Push(destination, {std::move(exchange), is_refused});
}

void HttpWorker::Stop() {
  is_stopping_ = true;
  Wake();
  if (thread_.joinable()) thread_.join();
  RoundRobinQueue<Submitted> unsent;  // destroyed after the lock is released
  const env::MutexLock lock(mutex_);
  std::swap(unsent, inbox_);
}

void HttpWorker::Run() {
  env::NameThisThread("http-out");
  // The TLS library may write to a socket that the peer has closed.
  sigset_t pipe_signal;
  sigemptyset(&pipe_signal);
  sigaddset(&pipe_signal, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &pipe_signal, nullptr);

  const auto is_work_waiting = [this] {
    const env::MutexLock lock(mutex_);
    return !inbox_.empty() || has_lookup_ended_ || has_cancellations_ || is_stopping_;
  };
  const auto completed = [this](CURL* easy, CURLcode code) {
    HttpTransfer* const transfer = HttpTransfer::Of(easy);
    Track(transfer, transfer->Continue(code));
  };
  while (!is_stopping_) {
    if (has_cancellations_) FinishCancelled();
    ResumeWaiting();
    StartSubmitted();
    const env::MonotonicTime next_expiry = pool_.Maintain(std::chrono::steady_clock::now());
    reactor_.Run(std::min(next_expiry, resume_at_), is_work_waiting, completed);
  }
  // Connections are closed on this thread, where SIGPIPE is blocked.
  transfers_.clear();
  while (pool_.CloseOldest()) {
  }
}

void HttpWorker::StartSubmitted() {
  const std::uint64_t connections_max = pool_.created() + kConnectionsPerRoundMax;
  for (std::size_t i = 0; i < kStartsPerRoundMax && pool_.created() < connections_max; ++i) {
    env::MutexLock lock(mutex_);
    if (inbox_.empty()) return;
    Submitted next = inbox_.Pop();
    lock.Unlock();
    Start(std::move(next));
  }
}

void HttpWorker::Start(Submitted submitted) {
  if (free_.empty()) {
    transfers_.push_back(
        std::make_unique<HttpTransfer>(options_.transfer, &reactor_, &routes_, &resolver_, &pool_));
    free_.push_back(transfers_.back().get());
  }
  HttpTransfer* const transfer = free_.back();
  free_.pop_back();
  Track(transfer, submitted.is_refused
                      ? transfer->Refuse(std::move(submitted.exchange), options_.in_flight_max)
                      : transfer->Begin(std::move(submitted.exchange)));
}

void HttpWorker::Track(HttpTransfer* transfer, HttpTransfer::State state) {
  if (state == HttpTransfer::State::kWaiting) {
    waiting_.push_back(transfer);
    resume_at_ = std::min(resume_at_, transfer->resume_at());
  } else if (state == HttpTransfer::State::kEnded) {
    HttpTransfer::Ended ended = transfer->TakeResult();
    free_.push_back(transfer);
    Finish(*ended.exchange, std::move(ended.result));
  }
}

void HttpWorker::ResumeWaiting() {
  if (!has_lookup_ended_.exchange(false) && std::chrono::steady_clock::now() < resume_at_) return;
  resume_at_ = env::MonotonicTime::max();
  for (HttpTransfer* const transfer : std::exchange(waiting_, {})) {
    Track(transfer, transfer->Resume());
  }
}

void HttpWorker::FinishCancelled() {
  has_cancellations_ = false;
  for (const std::unique_ptr<HttpTransfer>& transfer : transfers_) {
    if (!transfer->EndIfCancelled()) continue;
    std::erase(waiting_, transfer.get());
    Track(transfer.get(), HttpTransfer::State::kEnded);
  }
}

void HttpWorker::Finish(HttpExchange& exchange, HttpResult result) {
  // The count drops first, because Finished may submit an exchange in the place of this one.
  --open_;
  on_closed_(exchange);
  exchange.Finished(std::move(result));
}

}  // namespace sluice::dispatch
