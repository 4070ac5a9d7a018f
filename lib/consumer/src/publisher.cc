// SPDX-License-Identifier: Apache-2.0
#include "sluice/consumer/publisher.h"

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <utility>
#include <vector>

#include "publish_limits.h"
#include "publish_queue.h"
#include "sluice/env/system.h"
#include "sluice/gcp/transient.h"

namespace sluice::consumer {
namespace {

void SetAll(std::vector<PublishPromise> promises, const Status& status) {
  for (PublishPromise& each : promises) each.Set(status);
}

void SetResults(std::vector<PublishPromise> promises, StatusOr<pubsub::PublishResponse> response) {
  if (!response.ok()) return SetAll(std::move(promises), response.status());
  auto& ids = *response->mutable_message_ids();
  for (std::size_t i = 0; i < promises.size(); ++i) {
    if (const int index = static_cast<int>(i); index < ids.size()) {
      promises[i].Set(std::move(ids[index]));
    } else {
      promises[i].Set(
          Internal("the service returned {} ids for {} messages", ids.size(), promises.size()));
    }
  }
}

}  // namespace

class Publisher::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(Broker& broker, const PublisherOptions& options)
      : broker_(broker), options_(options), options_status_(CheckOptions(options)) {}

  Future<StatusOr<MessageId>> Add(const std::string& topic, pubsub::PubsubMessage message);
  Status Flush(Duration limit);
  Status Close(Duration limit);

 private:
  using Answer = StatusOr<pubsub::PublishResponse>;

  void WatchWait(const std::shared_ptr<Request>& request);
  void SendAll(const Requests& requests);
  void Send(const std::shared_ptr<Request>& request);
  void OnAnswer(const std::shared_ptr<Request>& request, Answer answer);
  /// False if the messages' time is over.
  bool SendLater(const std::shared_ptr<Request>& request);
  void Finish(const std::shared_ptr<Request>& request, Answer answer);

  Broker& broker_;
  const PublisherOptions options_;
  const Status options_status_;
  std::mutex mutex_;  // guards the rest
  std::condition_variable has_room_;
  std::condition_variable answered_;
  PublishQueue queue_{options_};
  env::SystemRandom random_;
  bool is_closed_ = false;
};

Future<StatusOr<Publisher::MessageId>> Publisher::Impl::Add(const std::string& topic,
                                                            pubsub::PubsubMessage message) {
  if (!options_status_.ok()) return Refused(options_status_);
  PublishPromise promise;
  Future<StatusOr<MessageId>> future = promise.future();
  Requests ready;
  std::shared_ptr<Request> opened;
  {
    const std::size_t bytes = message.ByteSizeLong();
    std::unique_lock lock(mutex_);
    has_room_.wait(lock, [&] {
      return is_closed_ || queue_.bytes() == 0 ||
             queue_.bytes() + bytes <= options_.pending_bytes_max;
    });
    const StatusOr<Lane*> lane = is_closed_ ? FailedPrecondition("the publisher is closed")
                                            : queue_.LaneOf(broker_, topic, message.ordering_key());
    if (!lane.ok()) {
      lock.unlock();
      promise.Set(lane.status());
      return future;
    }
    opened = queue_.Add(*lane, std::move(message), bytes, std::move(promise), &ready);
    if (opened != nullptr && options_.wait == absl::ZeroDuration()) queue_.MakeDue(opened, &ready);
  }
  // `ready` may have only the previous request, which this message did not fit into.
  if (opened != nullptr && (ready.empty() || ready.back() != opened)) WatchWait(opened);
  SendAll(ready);
  return future;
}

void Publisher::Impl::WatchWait(const std::shared_ptr<Request>& request) {
  broker_.timers().At(env::After(broker_.timers().Now(), options_.wait),
                      [weak = weak_from_this(), weak_request = std::weak_ptr<Request>(request)] {
                        const std::shared_ptr<Impl> self = weak.lock();
                        const std::shared_ptr<Request> due = weak_request.lock();
                        if (self == nullptr || due == nullptr) return;
                        Requests ready;
                        {
                          const std::lock_guard lock(self->mutex_);
                          self->queue_.MakeDue(due, &ready);
                        }
                        self->SendAll(ready);
                      });
}

void Publisher::Impl::SendAll(const Requests& requests) {
  for (const std::shared_ptr<Request>& each : requests) Send(each);
}

void Publisher::Impl::Send(const std::shared_ptr<Request>& request) {
  const env::MonotonicTime now = broker_.timers().Now();
  if (!request->deadline) request->deadline = env::After(now, options_.timeout);
  const Duration left = *request->deadline == env::MonotonicTime::max()
                            ? absl::InfiniteDuration()
                            : absl::FromChrono(*request->deadline - now);
  broker_.Publish(request->message, std::min(left, request->patience),
                  [weak = weak_from_this(), request](Answer answer) {
                    // Without a publisher, the messages have their results.
                    const std::shared_ptr<Impl> self = weak.lock();
                    if (self != nullptr) self->OnAnswer(request, std::move(answer));
                  });
}

void Publisher::Impl::OnAnswer(const std::shared_ptr<Request>& request, Answer answer) {
  const absl::StatusCode code = answer.status().code();
  // A large request needs more time on a slow connection.
  if (code == absl::StatusCode::kDeadlineExceeded) request->patience *= 2;
  if (gcp::IsTransient(code) && SendLater(request)) return;
  // One message that does not match the topic's schema must not fail the others.
  if (code == absl::StatusCode::kInvalidArgument && request->message.messages_size() > 1) {
    Requests ready;
    {
      const std::lock_guard lock(mutex_);
      queue_.Split(request, &ready);
    }
    return SendAll(ready);
  }
  Finish(request, std::move(answer));
}

bool Publisher::Impl::SendLater(const std::shared_ptr<Request>& request) {
  env::MonotonicTime when = broker_.timers().Now();
  {
    const std::lock_guard lock(mutex_);
    when = env::After(when, request->backoff.Next(random_));
  }
  if (when >= *request->deadline) return false;
  broker_.timers().At(when, [weak = weak_from_this(), request] {
    const std::shared_ptr<Impl> self = weak.lock();
    if (self == nullptr) return;
    {
      const std::lock_guard lock(self->mutex_);
      if (request->promises.empty()) return;  // closed
    }
    self->Send(request);
  });
  return true;
}

void Publisher::Impl::Finish(const std::shared_ptr<Request>& request, Answer answer) {
  std::vector<PublishPromise> promises;
  std::vector<PublishPromise> behind;
  {
    const std::lock_guard lock(mutex_);
    promises = queue_.TakePromises(request, !answer.ok(), &behind);
    if (promises.empty()) return;  // closed
  }
  has_room_.notify_all();
  if (!behind.empty()) {
    SetAll(std::move(behind),
           Status(answer.status().code(),
                  fmt::format("an earlier message with this ordering key failed: {}",
                              sluice::Message(answer.status()))));
  }
  SetResults(std::move(promises), std::move(answer));
  Requests ready;
  {
    const std::lock_guard lock(mutex_);
    queue_.Remove(request, &ready);
  }
  answered_.notify_all();
  SendAll(ready);
}

Status Publisher::Impl::Flush(Duration limit) {
  Requests ready;
  std::uint64_t last = 0;
  {
    const std::lock_guard lock(mutex_);
    last = queue_.last_number();
    queue_.MakeAllDue(&ready);
  }
  SendAll(ready);
  const auto is_over = std::make_shared<bool>(limit <= absl::ZeroDuration());  // under the lock
  if (limit > absl::ZeroDuration() && limit != absl::InfiniteDuration()) {
    broker_.timers().At(env::After(broker_.timers().Now(), limit),
                        [weak = weak_from_this(), is_over] {
                          const std::shared_ptr<Impl> self = weak.lock();
                          if (self == nullptr) return;
                          const std::lock_guard lock(self->mutex_);
                          *is_over = true;
                          self->answered_.notify_all();
                        });
  }
  std::unique_lock lock(mutex_);
  answered_.wait(lock, [&] { return *is_over || !queue_.HasUpTo(last); });
  if (!queue_.HasUpTo(last)) return absl::OkStatus();
  return DeadlineExceeded("messages of {} bytes have no answer after {}", queue_.bytes(),
                          absl::FormatDuration(limit));
}

Status Publisher::Impl::Close(Duration limit) {
  {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
  }
  has_room_.notify_all();
  Status status = limit > absl::ZeroDuration() ? Flush(limit) : absl::OkStatus();
  std::vector<PublishPromise> left;
  {
    const std::lock_guard lock(mutex_);
    left = queue_.TakeAll();
  }
  SetAll(std::move(left), Unavailable("the publisher was closed before the service answered"));
  return status;
}

Publisher::Publisher(std::shared_ptr<Broker> broker, PublisherOptions options)
    : format_(options.format),
      broker_(std::move(broker)),
      impl_(std::make_shared<Impl>(*broker_, options)) {}

Publisher::~Publisher() { IgnoreError(impl_->Close(absl::ZeroDuration()), "nothing is sent"); }

Future<StatusOr<Publisher::MessageId>> Publisher::Refused(const Status& status) {
  PublishPromise promise;
  Future<StatusOr<MessageId>> future = promise.future();
  promise.Set(status);
  return future;
}

Future<StatusOr<Publisher::MessageId>> Publisher::Send(std::string_view topic,
                                                       pubsub::PubsubMessage message,
                                                       PublishOptions options) {
  if (const Status status = PrepareMessage(std::move(options), &message); !status.ok()) {
    return Refused(status);
  }
  if (const Status status = CheckGoogleLimits(*broker_, topic, message); !status.ok()) {
    return Refused(status);
  }
  return impl_->Add(std::string(topic), std::move(message));
}

Status Publisher::Flush(Duration limit) { return impl_->Flush(limit); }
Status Publisher::Close(Duration limit) { return impl_->Close(limit); }

}  // namespace sluice::consumer
