// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/worker_client.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>

#include "env/sleep.h"
#include "net/client/grpc_channel.h"
#include "net/client/http_url.h"
#include "net/grpc_message.h"
#include "service/outcome_wire.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"
#include "sluice/gcp/channel_pool.h"

namespace sluice::workqueue {
namespace {

using absl::StatusCode;

constexpr Duration kReconnectDelay = absl::Milliseconds(500);
constexpr Duration kTimerTolerance = absl::Milliseconds(5);  // deadlines are rounded on the wire

std::int32_t Bounded(std::int64_t number) {
  return static_cast<std::int32_t>(
      std::clamp<std::int64_t>(number, 0, std::numeric_limits<std::int32_t>::max()));
}

/// The end of one call.
struct CallResult {
  net::GrpcStatus status;
  std::string response;
  bool was_sent = false;       // a worker may have started the run
  bool was_cut_off = false;    // the connection closed
  bool was_cancelled = false;  // because the run had to stop
  bool is_timed_out = false;
};

/// Waits for the end of a call. Shared with its callback.
class PendingResult {
 public:
  void Set(const net::GrpcStatus& status, std::string_view response) {
    const env::MutexLock lock(mutex_);
    result_ = CallResult{.status = status, .response = std::string(response)};
    changed_.NotifyAll();
  }
  /// Returns when the call is over, a stop is requested, or `span` has passed.
  void WaitOrStop(const std::stop_token& stop, Duration span = absl::InfiniteDuration()) {
    env::WaitOrStop(mutex_, changed_, stop, span,
                    [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return result_.has_value(); });
  }
  [[nodiscard]] bool IsSet() {
    const env::MutexLock lock(mutex_);
    return result_.has_value();
  }
  CallResult Take() {
    const env::MutexLock lock(mutex_);
    while (!result_) changed_.Wait(mutex_);
    return *std::move(result_);
  }

 private:
  env::Mutex mutex_;
  env::CondVar changed_;
  std::optional<CallResult> result_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

class WorkerClient::Channel {
 public:
  explicit Channel(std::unique_ptr<gcp::ChannelPool> pool) : pool_(std::move(pool)) {}

  CallResult Call(const Run& run, const WorkerClientOptions& options) {
    wire::ProcessRequest request;
    request.set_key(run.key);
    request.set_priority(run.priority);
    request.set_attempts(Bounded(run.attempt));
    request.set_max_attempts(Bounded(run.attempts_max));
    const auto pending = std::make_shared<PendingResult>();
    const env::MonotonicTime begin = std::chrono::steady_clock::now();
    const std::shared_ptr<net::GrpcClientCall> call = pool_->transport(0).Call(
        {kProcessPath, options.timeout, {{kFencingTokenHeader, std::to_string(run.fencing_token)}}},
        net::ToGrpcPayload(request),
        [pending](const auto& status, auto response) { pending->Set(status, response); });
    pending->WaitOrStop(run.stop);
    if (!pending->IsSet()) pending->WaitOrStop(run.lost, options.grace);
    const bool is_cancelled = !pending->IsSet();
    if (is_cancelled) call->Cancel();
    CallResult result = pending->Take();
    result.was_cancelled = is_cancelled;
    // The worker knows the deadline, too, and may respond with an error of its own when it passes.
    const Duration latency = absl::FromChrono(std::chrono::steady_clock::now() - begin);
    result.is_timed_out = !is_cancelled && result.status.code != StatusCode::kOk &&
                          latency + kTimerTolerance >= options.timeout;
    result.was_sent = call->was_sent();
    result.was_cut_off = call->was_disconnected();
    return result;
  }

 private:
  const std::unique_ptr<gcp::ChannelPool> pool_;
};

WorkerClient::WorkerClient(std::unique_ptr<Channel> channel, WorkerClientOptions options)
    : options_(std::move(options)), channel_(std::move(channel)) {}
WorkerClient::~WorkerClient() = default;

StatusOr<std::unique_ptr<WorkerClient>> WorkerClient::Make(const WorkerClientOptions& options) {
  SLUICE_ASSIGN_OR_RETURN(const net::HttpUrl url, net::HttpUrl::Parse(options.url));
  if (url.target != "/") {
    return InvalidArgument("{}: the URL of a worker must not have a path or a query",
                           url.Address());
  }
  gcp::ServiceAddress address{.target = url.Address()};
  if (url.is_tls) {
    address.credentials.kind = gcp::Credentials::Kind::kTls;
    address.credentials.tls_root_file = options.tls_root_file;
  }
  address.credentials.identity = options.identity;
  if (url.is_tls && options.has_id_tokens) {
    address.credentials.kind = gcp::Credentials::Kind::kApplicationDefault;
    address.credentials.id_token_audience =
        options.audience.empty() ? "https://" + url.HostHeader() : options.audience;
  }
  SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<gcp::ChannelPool> pool,
                          gcp::ChannelPool::Make(address, 1));
  return std::unique_ptr<WorkerClient>(
      new WorkerClient(std::make_unique<Channel>(std::move(pool)), options));
}

Outcome WorkerClient::Process(const Run& run) {
  const env::MonotonicTime begin = std::chrono::steady_clock::now();
  for (;;) {
    const CallResult result = channel_->Call(run, options_);
    if (result.was_cut_off) return Outcome::Unknown(result.status.message);
    const bool was_reached = result.was_sent || result.status.code != StatusCode::kUnavailable;
    const Duration waited = absl::FromChrono(std::chrono::steady_clock::now() - begin);
    if (was_reached || run.stop.stop_requested() || waited >= options_.unreachable_max) {
      const Time now = options_.now ? options_.now() : env::SystemClock().Now();
      Outcome outcome = ToOutcome(result.status, result.response, now);
      if (result.is_timed_out) {
        outcome = Outcome::Failed(fmt::format("timed out after {} (DEADLINE_EXCEEDED)",
                                              absl::FormatDuration(options_.timeout)));
      }
      // A worker that is unavailable may be shutting down together with this process.
      outcome.is_unrelated_to_stop = !result.was_cancelled && !outcome.is_infrastructure;
      return outcome;
    }
    env::SleepFor(kReconnectDelay, run.stop);
  }
}

}  // namespace sluice::workqueue
