// SPDX-License-Identifier: Apache-2.0
#include "publish_queue.h"

#include <iterator>
#include <utility>

#include "publish_limits.h"

namespace sluice::consumer {
namespace {

/// An upper bound for the serialized request with one more message of `bytes`.
std::size_t WireBytesWith(const Request& request, std::size_t bytes) {
  constexpr std::size_t kFieldOverhead = 5;  // tag and length
  const std::size_t fields = request.promises.size() + 2;
  return request.message.topic().size() + request.bytes + bytes + fields * kFieldOverhead;
}

}  // namespace

StatusOr<Lane*> PublishQueue::LaneOf(const Broker& broker, const std::string& topic,
                                     const std::string& key) {
  auto found = topics_.find(topic);
  if (found == topics_.end()) {
    SLUICE_ASSIGN_OR_RETURN(const std::string name, FullTopicName(broker, topic));
    std::shared_ptr<Topic> known = topics_[name];
    if (known == nullptr) known = std::make_shared<Topic>(Topic{.unordered = {.topic = name}});
    topics_[name] = known;
    found = topics_.insert_or_assign(topic, std::move(known)).first;
  }
  Topic& entry = *found->second;
  if (key.empty()) return &entry.unordered;
  const auto lane = entry.ordered.find(key);
  if (lane != entry.ordered.end()) return lane->second.get();
  auto made = std::make_unique<Lane>(Lane{.topic = entry.unordered.topic, .key = key});
  return entry.ordered.emplace(key, std::move(made)).first->second.get();
}

std::shared_ptr<Request> PublishQueue::Add(Lane* lane, pubsub::PubsubMessage message,
                                           std::size_t bytes, PublishPromise promise,
                                           Requests* ready) {
  if (lane->open != nullptr && (lane->open->bytes + bytes > options_.bytes_max ||
                                WireBytesWith(*lane->open, bytes) > kGoogleRequestBytesMax)) {
    Close(lane, ready);
  }
  std::shared_ptr<Request> opened;
  if (lane->open == nullptr) {
    opened = std::make_shared<Request>();
    opened->number = ++last_number_;
    opened->lane = lane;
    opened->message.set_topic(lane->topic);
    opened->place = requests_.insert(requests_.end(), opened);
    lane->open = opened;
  }
  Request& open = *lane->open;
  *open.message.add_messages() = std::move(message);
  open.promises.push_back(std::move(promise));
  open.bytes += bytes;
  bytes_ += bytes;
  if (open.promises.size() == options_.messages_max || open.bytes >= options_.bytes_max) {
    Close(lane, ready);
  }
  return opened;
}

void PublishQueue::Close(Lane* lane, Requests* ready) {
  std::shared_ptr<Request> request = std::exchange(lane->open, nullptr);
  if (lane->key.empty()) {
    ready->push_back(std::move(request));
    return;
  }
  lane->waiting.push_back(std::move(request));
  StartNext(lane, ready);
}

// What is due but not full takes more messages while the lane is busy.
void PublishQueue::StartNext(Lane* lane, Requests* ready) {
  if (lane->is_busy) return;
  if (lane->waiting.empty()) {
    if (lane->open != nullptr && lane->open->is_due) Close(lane, ready);
    return;
  }
  lane->is_busy = true;
  ready->push_back(std::move(lane->waiting.front()));
  lane->waiting.pop_front();
}

void PublishQueue::MakeDue(const std::shared_ptr<Request>& request, Requests* ready) {
  if (request->promises.empty() || request->lane->open != request) return;
  request->is_due = true;
  if (!request->lane->is_busy) Close(request->lane, ready);
}

void PublishQueue::MakeAllDue(Requests* ready) {
  for (const std::shared_ptr<Request>& each : requests_) MakeDue(each, ready);
}

void PublishQueue::TakePromises(Request* request, std::vector<PublishPromise>* promises) {
  std::move(request->promises.begin(), request->promises.end(), std::back_inserter(*promises));
  request->promises.clear();
  bytes_ -= request->bytes;
}

std::vector<PublishPromise> PublishQueue::TakePromises(const std::shared_ptr<Request>& request,
                                                       bool has_failed,
                                                       std::vector<PublishPromise>* behind) {
  std::vector<PublishPromise> promises;
  if (request->promises.empty()) return promises;
  promises.reserve(request->promises.size());
  TakePromises(request.get(), &promises);
  Lane& lane = *request->lane;
  if (!has_failed || lane.key.empty()) return promises;
  if (lane.open != nullptr) lane.waiting.push_back(std::exchange(lane.open, nullptr));
  for (const std::shared_ptr<Request>& each : std::exchange(lane.waiting, {})) {
    TakePromises(each.get(), behind);
    requests_.erase(each->place);
  }
  return promises;
}

void PublishQueue::Remove(const std::shared_ptr<Request>& request, Requests* ready) {
  requests_.erase(request->place);
  Lane* const lane = request->lane;
  if (lane->key.empty()) return;
  lane->is_busy = false;
  StartNext(lane, ready);
  if (lane->is_busy || lane->open != nullptr) return;
  const std::string key = lane->key;  // erasing it destroys the lane
  topics_.find(lane->topic)->second->ordered.erase(key);
}

void PublishQueue::Split(const std::shared_ptr<Request>& request, Requests* ready) {
  if (request->promises.empty()) return;
  auto second = std::make_shared<Request>();
  second->number = request->number;
  second->lane = request->lane;
  second->deadline = request->deadline;
  second->message.set_topic(request->message.topic());
  auto& messages = *request->message.mutable_messages();
  const int half = messages.size() / 2;
  for (int i = half; i < messages.size(); ++i) {
    second->bytes += messages[i].ByteSizeLong();
    *second->message.add_messages() = std::move(messages[i]);
  }
  messages.DeleteSubrange(half, messages.size() - half);
  std::move(request->promises.begin() + half, request->promises.end(),
            std::back_inserter(second->promises));
  while (request->promises.size() > static_cast<std::size_t>(half)) request->promises.pop_back();
  request->bytes -= second->bytes;
  second->place = requests_.insert(std::next(request->place), second);
  ready->push_back(request);
  if (request->lane->key.empty()) {
    ready->push_back(std::move(second));
  } else {
    request->lane->waiting.push_front(std::move(second));
  }
}

std::vector<PublishPromise> PublishQueue::TakeAll() {
  std::vector<PublishPromise> promises;
  for (auto each = requests_.begin(); each != requests_.end();) {
    Request& request = **each;
    if (request.promises.empty()) {  // its results are being set
      ++each;
      continue;
    }
    request.lane->open = nullptr;
    request.lane->waiting.clear();
    TakePromises(&request, &promises);
    each = requests_.erase(each);
  }
  return promises;
}

}  // namespace sluice::consumer
