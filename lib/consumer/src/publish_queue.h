// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messages of a publisher that the service has not yet answered, as requests.
//
// A lane is the messages of a topic with the same ordering key. It fills one request at a time.
// With a key, its requests are sent one after the other. The requests of the lane without a key are
// independent.
//
// Threading: requires the lock of the caller.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "env/backoff.h"
#include "sluice/consumer/broker.h"
#include "sluice/consumer/future.h"
#include "sluice/consumer/publisher_options.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::consumer {

using PublishPromise = Promise<StatusOr<std::string>>;

struct Request;
using Requests = std::vector<std::shared_ptr<Request>>;

struct Lane {
  std::string topic;  // full name
  std::string key;
  std::shared_ptr<Request> open = nullptr;  // takes more messages
  std::deque<std::shared_ptr<Request>> waiting = {};
  bool is_busy = false;  // with a key: a request is on its way
};

struct Request {
  std::uint64_t number = 0;  // in the order in which they were opened
  Lane* lane = nullptr;      // valid while there are promises
  pubsub::PublishRequest message;
  /// One for each message. Taken by whoever sets them.
  std::vector<PublishPromise> promises;
  std::size_t bytes = 0;
  bool is_due = false;  // it leaves as soon as its lane allows, although it is not full
  std::optional<env::MonotonicTime> deadline = std::nullopt;  // from the first attempt on
  Duration patience = absl::Seconds(15);                      // for the answer to one attempt
  env::Backoff backoff{{.initial = absl::Milliseconds(100), .max = absl::Seconds(10)}};
  std::list<std::shared_ptr<Request>>::iterator place;
};

class PublishQueue {
 public:
  explicit PublishQueue(const PublisherOptions& options) : options_(options) {}

  /// `topic`: as the caller writes it. Errors: those of FullTopicName.
  StatusOr<Lane*> LaneOf(const Broker& broker, const std::string& topic, const std::string& key);

  /// Returns the request if the message is its first. Appends requests that can be sent to `ready`.
  /// `bytes`: the size of the message.
  std::shared_ptr<Request> Add(Lane* lane, pubsub::PubsubMessage message, std::size_t bytes,
                               PublishPromise promise, Requests* ready);
  /// The request has waited long enough.
  void MakeDue(const std::shared_ptr<Request>& request, Requests* ready);
  void MakeAllDue(Requests* ready);

  /// Takes the promises of a request, and, if it has failed, of those behind it in its order.
  std::vector<PublishPromise> TakePromises(const std::shared_ptr<Request>& request, bool has_failed,
                                           std::vector<PublishPromise>* behind);
  /// Removes a request without promises.
  void Remove(const std::shared_ptr<Request>& request, Requests* ready);
  /// Moves the second half of a request's messages into another one.
  void Split(const std::shared_ptr<Request>& request, Requests* ready);
  std::vector<PublishPromise> TakeAll();

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::uint64_t last_number() const { return last_number_; }
  /// Whether requests with this or a smaller number are left.
  [[nodiscard]] bool HasUpTo(std::uint64_t number) const {
    return !requests_.empty() && requests_.front()->number <= number;
  }

 private:
  struct Topic {
    Lane unordered;
    absl::flat_hash_map<std::string, std::unique_ptr<Lane>> ordered;
  };

  void Close(Lane* lane, Requests* ready);
  void StartNext(Lane* lane, Requests* ready);
  void TakePromises(Request* request, std::vector<PublishPromise>* promises);

  const PublisherOptions& options_;
  absl::flat_hash_map<std::string, std::shared_ptr<Topic>> topics_;  // by each spelling
  std::list<std::shared_ptr<Request>> requests_;                     // by number
  std::uint64_t last_number_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace sluice::consumer
