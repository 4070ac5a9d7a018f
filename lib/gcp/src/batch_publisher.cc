// SPDX-License-Identifier: Apache-2.0
#include "sluice/gcp/batch_publisher.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "env/backoff.h"
#include "publish_queue.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"
#include "sluice/gcp/transient.h"

namespace sluice::gcp {
namespace {

using PublishResult = StatusOr<google::pubsub::v1::PublishResponse>;

void FailMessages(PublishQueue::Callbacks callbacks, const Status& status) {
  for (PublishCallback& published : callbacks) published(status);
}

void CompleteMessages(PublishQueue::Callbacks callbacks, PublishResult result) {
  if (!result.ok()) return FailMessages(std::move(callbacks), result.status());
  auto& ids = *result->mutable_message_ids();
  for (std::size_t i = 0; i < callbacks.size(); ++i) {
    if (const int index = static_cast<int>(i); index < ids.size()) {
      callbacks[i](std::move(ids[index]));
    } else {
      callbacks[i](
          Internal("the service returned {} ids for {} messages", ids.size(), callbacks.size()));
    }
  }
}

}  // namespace

class BatchPublisher::State : public std::enable_shared_from_this<State> {
 public:
  State(std::shared_ptr<PublishTransport> transport, const BatchPublisherOptions& options)
      : transport_(std::move(transport)), options_(options) {}

  void Publish(const std::string& topic, google::pubsub::v1::PubsubMessage message,
               PublishCallback published) {
    const std::size_t bytes = message.ByteSizeLong();
    env::MutexLock lock(mutex_);
    while (!is_closed_ && queue_.bytes() > 0 &&
           queue_.bytes() + bytes > options_.pending_bytes_max) {
      has_room_.Wait(mutex_);
    }
    const StatusOr<PublishQueue::Sequence*> sequence =
        is_closed_ ? FailedPrecondition("the publisher is closed")
                   : queue_.SequenceOf(*transport_, topic, message.ordering_key());
    if (!sequence.ok()) {
      lock.Unlock();
      return published(sequence.status());
    }
    Requests ready;
    const std::shared_ptr<Request> opened =
        queue_.Add(*sequence, std::move(message), bytes, std::move(published), &ready);
    if (opened != nullptr && options_.batch_delay == absl::ZeroDuration()) {
      queue_.MakeDue(opened, &ready);
    }
    lock.Unlock();
    // `ready` may have only the previous request, which this message did not fit into.
    if (opened != nullptr && (ready.empty() || ready.back() != opened)) {
      RunAfter(options_.batch_delay,
               [weak = std::weak_ptr<Request>(opened)](State& self) { self.OnDue(weak.lock()); });
    }
    SendAll(ready);
  }

  Status Flush(Duration timeout) {
    const std::uint64_t last = SendIncompleteBatches();
    // The timeout is in the transport's time, which may be simulated.
    const auto is_expired = std::make_shared<bool>(timeout <= absl::ZeroDuration());
    if (!*is_expired && timeout != absl::InfiniteDuration()) {
      RunAfter(timeout, [is_expired](State& self) {
        const env::MutexLock timer_lock(self.mutex_);
        *is_expired = true;
        self.completed_.NotifyAll();
      });
    }
    const env::MutexLock lock(mutex_);
    while (!*is_expired && queue_.HasUpTo(last)) completed_.Wait(mutex_);
    if (!queue_.HasUpTo(last)) return absl::OkStatus();
    return DeadlineExceeded("{} bytes of messages are still unconfirmed after {}", queue_.bytes(),
                            absl::FormatDuration(timeout));
  }

  Status Close(Duration timeout) {
    RejectNewMessages();
    Status status = timeout > absl::ZeroDuration() ? Flush(timeout) : absl::OkStatus();
    FailRemainingMessages();
    return status;
  }

  std::size_t Abandon(Duration wait) {
    if (!RejectNewMessages()) return 0;
    if (wait > absl::ZeroDuration()) {
      const std::uint64_t last = SendIncompleteBatches();
      const env::MutexLock lock(mutex_);
      completed_.WaitFor(mutex_, wait, [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
        return !queue_.HasUpTo(last);
      });
    }
    return FailRemainingMessages();
  }

 private:
  using Request = PublishQueue::Request;
  using Requests = PublishQueue::Requests;

  /// Returns false if the publisher was already closed.
  bool RejectNewMessages() {
    const env::MutexLock lock(mutex_);
    has_room_.NotifyAll();
    return !std::exchange(is_closed_, true);
  }

  /// Returns the number of the last request.
  std::uint64_t SendIncompleteBatches() {
    env::MutexLock lock(mutex_);
    const std::uint64_t last = queue_.last_number();
    Requests ready;
    queue_.MakeAllDue(&ready);
    lock.Unlock();
    SendAll(ready);
    return last;
  }

  /// Returns how many messages have failed since the publisher was closed, including these.
  std::size_t FailRemainingMessages() {
    env::MutexLock lock(mutex_);
    PublishQueue::Callbacks left = queue_.TakeAll();
    const std::size_t failed = failed_since_close_ + left.size();
    lock.Unlock();
    FailMessages(std::move(left),
                 Unavailable("the publisher was closed before the service responded"));
    return failed;
  }

  /// Calls `function` with this object, unless that is destroyed first.
  template <typename F>
  void RunAfter(Duration delay, F function) {
    transport_->At(env::After(transport_->Now(), delay),
                   [weak = weak_from_this(), run = std::move(function)] {
                     if (const std::shared_ptr<State> self = weak.lock()) run(*self);
                   });
  }

  void OnDue(const std::shared_ptr<Request>& request) {
    if (request == nullptr) return;
    Requests ready;
    env::MutexLock lock(mutex_);
    queue_.MakeDue(request, &ready);
    lock.Unlock();
    SendAll(ready);
  }

  void SendAll(const Requests& requests) {
    for (const std::shared_ptr<Request>& request : requests) Send(request);
  }

  void Send(const std::shared_ptr<Request>& request) {
    const env::MonotonicTime now = transport_->Now();
    if (!request->deadline) request->deadline = env::After(now, options_.total_timeout);
    const Duration left = *request->deadline == env::MonotonicTime::max()
                              ? absl::InfiniteDuration()
                              : absl::FromChrono(*request->deadline - now);
    transport_->Send(request->message, std::min(left, request->attempt_timeout),
                     [weak = weak_from_this(), request](PublishResult result) {
                       // If the publisher was destroyed, the messages have already failed.
                       const std::shared_ptr<State> self = weak.lock();
                       if (self != nullptr) self->OnResponse(request, std::move(result));
                     });
  }

  void OnResponse(const std::shared_ptr<Request>& request, PublishResult result) {
    const absl::StatusCode code = result.status().code();
    if (code == absl::StatusCode::kDeadlineExceeded) {
      request->attempt_timeout =
          std::min(2 * request->attempt_timeout, options_.attempt_timeout_max);
    }
    if (IsTransient(code) && ScheduleRetry(request)) return;
    // One message must not fail the others, whether it does not match the topic's schema or is a
    // dead letter that no filter accepts.
    const bool is_refused =
        code == absl::StatusCode::kInvalidArgument || code == absl::StatusCode::kFailedPrecondition;
    if (is_refused && request->message.messages_size() > 1) {
      Requests ready;
      env::MutexLock lock(mutex_);
      queue_.Split(request, &ready);
      lock.Unlock();
      return SendAll(ready);
    }
    Finish(request, std::move(result));
  }

  /// Returns false if the retries are exhausted.
  bool ScheduleRetry(const std::shared_ptr<Request>& request) {
    if (++request->failures >= options_.attempts_max) return false;
    env::MutexLock lock(mutex_);
    const Duration delay = backoff_.Delay(request->failures, random_);
    lock.Unlock();
    if (env::After(transport_->Now(), delay) >= *request->deadline) return false;
    RunAfter(delay, [request](State& self) { self.Retry(request); });
    return true;
  }

  void Retry(const std::shared_ptr<Request>& request) {
    env::MutexLock lock(mutex_);
    if (request->callbacks.empty()) return;  // Close has failed them
    lock.Unlock();
    Send(request);
  }

  void Finish(const std::shared_ptr<Request>& request, PublishResult result) {
    PublishQueue::Callbacks behind;
    env::MutexLock lock(mutex_);
    PublishQueue::Callbacks callbacks = queue_.TakeCallbacks(request, !result.ok(), &behind);
    if (callbacks.empty()) return;  // Close has failed them
    if (is_closed_ && !result.ok()) failed_since_close_ += callbacks.size() + behind.size();
    lock.Unlock();
    has_room_.NotifyAll();
    if (!behind.empty()) {
      FailMessages(std::move(behind),
                   WithPrefix("an earlier message with this ordering key failed", result.status()));
    }
    CompleteMessages(std::move(callbacks), std::move(result));
    Requests ready;
    lock.Lock();
    queue_.Remove(request, &ready);
    lock.Unlock();
    completed_.NotifyAll();
    SendAll(ready);
  }

  const std::shared_ptr<PublishTransport> transport_;
  const BatchPublisherOptions options_;
  const env::BackoffPolicy backoff_{
      .initial = absl::Milliseconds(100),
      .max = absl::Seconds(10),
      .multiplier = options_.backoff_multiplier,
      .jitter = {1 - options_.backoff_jitter, 1 + options_.backoff_jitter}};
  env::Mutex mutex_;
  env::CondVar has_room_;
  env::CondVar completed_;
  PublishQueue queue_ ABSL_GUARDED_BY(mutex_){options_};
  env::SystemRandom random_ ABSL_GUARDED_BY(mutex_);
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
  std::size_t failed_since_close_ ABSL_GUARDED_BY(mutex_) = 0;
};

BatchPublisher::BatchPublisher(std::shared_ptr<PublishTransport> transport,
                               const BatchPublisherOptions& options)
    : state_(std::make_shared<State>(std::move(transport), options)) {}

BatchPublisher::~BatchPublisher() { Abandon(); }

std::size_t BatchPublisher::Abandon(Duration wait) { return state_->Abandon(wait); }

void BatchPublisher::Publish(const std::string& topic, google::pubsub::v1::PubsubMessage message,
                             PublishCallback published) {
  state_->Publish(topic, std::move(message), std::move(published));
}

Status BatchPublisher::Flush(Duration timeout) { return state_->Flush(timeout); }
Status BatchPublisher::Close(Duration timeout) { return state_->Close(timeout); }

}  // namespace sluice::gcp
