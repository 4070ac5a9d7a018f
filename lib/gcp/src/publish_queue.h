// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messages of a BatchPublisher that have no result yet, grouped into requests.
//
// Each topic and ordering key has a sequence of requests, of which the last accepts more messages.
// The requests of a key are sent one at a time; those without a key are independent. Functions
// append the requests that can be sent to `ready`.
//
// Threading: requires the caller's lock.

#include <google/pubsub/v1/pubsub.pb.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/gcp/publish_transport.h"

namespace sluice::gcp {

class PublishQueue {
 public:
  using Callbacks = std::vector<PublishCallback>;
  struct Request;
  using Requests = std::vector<std::shared_ptr<Request>>;

  struct Sequence {
    std::string topic;  // full name
    std::string key = {};
    std::shared_ptr<Request> open = nullptr;  // accepts more messages
    std::deque<std::shared_ptr<Request>> waiting = {};
    bool is_busy = false;  // it has a key, and a request in flight
  };

  struct Request {
    std::uint64_t number = 0;      // in the order of creation
    Sequence* sequence = nullptr;  // valid while there are callbacks
    google::pubsub::v1::PublishRequest message;
    Callbacks callbacks;  // one for each message; empty once the result is known
    std::size_t bytes = 0;
    bool is_due = false;  // it is sent as soon as its sequence allows, even if it is not full
    std::list<std::shared_ptr<Request>>::iterator position;

    // Only the thread that sends the request or handles its response uses these, without the lock.
    std::optional<env::MonotonicTime> deadline;  // set by the first attempt
    Duration attempt_timeout;
    int failures = 0;
  };

  explicit PublishQueue(const BatchPublisherOptions& options) : options_(options) {}

  /// Errors: those of ResolveTopic.
  StatusOr<Sequence*> SequenceOf(PublishTransport& transport, const std::string& topic,
                                 const std::string& key);

  /// Returns the request if the message is its first. `bytes` is the size of the message.
  std::shared_ptr<Request> Add(Sequence* sequence, google::pubsub::v1::PubsubMessage message,
                               std::size_t bytes, PublishCallback callback, Requests* ready);
  /// Ends the batch delay of a request.
  void MakeDue(const std::shared_ptr<Request>& request, Requests* ready);
  void MakeAllDue(Requests* ready);

  /// Takes the callbacks of a request and, if it failed, those of its key's later requests.
  Callbacks TakeCallbacks(const std::shared_ptr<Request>& request, bool has_failed,
                          Callbacks* behind);
  /// Removes a request whose callbacks have run.
  void Remove(const std::shared_ptr<Request>& request, Requests* ready);
  /// Moves the second half of a request's messages into a new request.
  void Split(const std::shared_ptr<Request>& request, Requests* ready);
  Callbacks TakeAll();

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::uint64_t last_number() const { return last_number_; }
  /// Whether requests with this or a smaller number are left.
  [[nodiscard]] bool HasUpTo(std::uint64_t number) const {
    return !requests_.empty() && requests_.front()->number <= number;
  }

 private:
  struct Topic {
    Sequence unordered;
    absl::flat_hash_map<std::string, std::unique_ptr<Sequence>> ordered = {};
  };

  void Close(Sequence* sequence, Requests* ready);
  void StartNext(Sequence* sequence, Requests* ready);
  void TakeCallbacks(Request* request, Callbacks* callbacks);

  const BatchPublisherOptions& options_;
  absl::flat_hash_map<std::string, std::shared_ptr<Topic>> topics_;  // by each spelling
  std::list<std::shared_ptr<Request>> requests_;                     // by number
  std::uint64_t last_number_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace sluice::gcp
