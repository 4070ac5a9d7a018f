// SPDX-License-Identifier: Apache-2.0
#include "publish_queue.h"

#include <iterator>
#include <utility>

namespace sluice::gcp {
namespace {

/// An upper bound for the serialized request with one more message of `bytes`.
std::size_t WireBytesWith(const PublishQueue::Request& request, std::size_t bytes) {
  constexpr std::size_t kFieldOverhead = 5;  // tag and length
  const std::size_t fields = request.callbacks.size() + 2;
  return request.message.topic().size() + request.bytes + bytes + fields * kFieldOverhead;
}

}  // namespace

StatusOr<PublishQueue::Sequence*> PublishQueue::SequenceOf(PublishTransport& transport,
                                                           const std::string& topic,
                                                           const std::string& key) {
  auto found = topics_.find(topic);
  if (found == topics_.end()) {
    SLUICE_ASSIGN_OR_RETURN(const std::string name, transport.ResolveTopic(topic));
    std::shared_ptr<Topic> known = topics_[name];
    if (known == nullptr) known = std::make_shared<Topic>(Topic{.unordered = {.topic = name}});
    topics_[name] = known;
    found = topics_.insert_or_assign(topic, std::move(known)).first;
  }
  Topic& entry = *found->second;
  if (key.empty()) return &entry.unordered;
  const auto sequence = entry.ordered.find(key);
  if (sequence != entry.ordered.end()) return sequence->second.get();
  auto made = std::make_unique<Sequence>(Sequence{.topic = entry.unordered.topic, .key = key});
  return entry.ordered.emplace(key, std::move(made)).first->second.get();
}

std::shared_ptr<PublishQueue::Request> PublishQueue::Add(Sequence* sequence,
                                                         google::pubsub::v1::PubsubMessage message,
                                                         std::size_t bytes,
                                                         PublishCallback callback,
                                                         Requests* ready) {
  if (sequence->open != nullptr &&
      (sequence->open->bytes + bytes > options_.bytes_max ||
       WireBytesWith(*sequence->open, bytes) > kGooglePublishBytesMax)) {
    Close(sequence, ready);
  }
  std::shared_ptr<Request> opened;
  if (sequence->open == nullptr) {
    opened = std::make_shared<Request>();
    opened->number = ++last_number_;
    opened->sequence = sequence;
    opened->attempt_timeout = options_.attempt_timeout;
    opened->message.set_topic(sequence->topic);
    opened->position = requests_.insert(requests_.end(), opened);
    sequence->open = opened;
  }
  Request& open = *sequence->open;
  *open.message.add_messages() = std::move(message);
  open.callbacks.push_back(std::move(callback));
  open.bytes += bytes;
  bytes_ += bytes;
  if (open.callbacks.size() == options_.messages_max || open.bytes >= options_.bytes_max) {
    Close(sequence, ready);
  }
  return opened;
}

void PublishQueue::Close(Sequence* sequence, Requests* ready) {
  std::shared_ptr<Request> request = std::exchange(sequence->open, nullptr);
  if (sequence->key.empty()) {
    ready->push_back(std::move(request));
    return;
  }
  sequence->waiting.push_back(std::move(request));
  StartNext(sequence, ready);
}

// A request that is due but not full accepts more messages while the sequence is busy.
void PublishQueue::StartNext(Sequence* sequence, Requests* ready) {
  if (sequence->is_busy) return;
  if (sequence->waiting.empty()) {
    if (sequence->open != nullptr && sequence->open->is_due) Close(sequence, ready);
    return;
  }
  sequence->is_busy = true;
  ready->push_back(std::move(sequence->waiting.front()));
  sequence->waiting.pop_front();
}

void PublishQueue::MakeDue(const std::shared_ptr<Request>& request, Requests* ready) {
  if (request->callbacks.empty() || request->sequence->open != request) return;
  request->is_due = true;
  if (!request->sequence->is_busy) Close(request->sequence, ready);
}

void PublishQueue::MakeAllDue(Requests* ready) {
  for (const std::shared_ptr<Request>& each : requests_) MakeDue(each, ready);
}

void PublishQueue::TakeCallbacks(Request* request, Callbacks* callbacks) {
  std::move(request->callbacks.begin(), request->callbacks.end(), std::back_inserter(*callbacks));
  request->callbacks.clear();
  bytes_ -= request->bytes;
}

PublishQueue::Callbacks PublishQueue::TakeCallbacks(const std::shared_ptr<Request>& request,
                                                    bool has_failed, Callbacks* behind) {
  Callbacks callbacks;
  if (request->callbacks.empty()) return callbacks;
  callbacks.reserve(request->callbacks.size());
  TakeCallbacks(request.get(), &callbacks);
  Sequence& sequence = *request->sequence;
  if (!has_failed || sequence.key.empty()) return callbacks;
  if (sequence.open != nullptr) sequence.waiting.push_back(std::exchange(sequence.open, nullptr));
  for (const std::shared_ptr<Request>& each : std::exchange(sequence.waiting, {})) {
    TakeCallbacks(each.get(), behind);
    requests_.erase(each->position);
  }
  return callbacks;
}

void PublishQueue::Remove(const std::shared_ptr<Request>& request, Requests* ready) {
  requests_.erase(request->position);
  Sequence* const sequence = request->sequence;
  if (sequence->key.empty()) return;
  sequence->is_busy = false;
  StartNext(sequence, ready);
  if (sequence->is_busy || sequence->open != nullptr) return;
  const std::string key = sequence->key;  // erasing it destroys the sequence
  topics_.find(sequence->topic)->second->ordered.erase(key);
}

void PublishQueue::Split(const std::shared_ptr<Request>& request, Requests* ready) {
  if (request->callbacks.empty()) return;
  auto second = std::make_shared<Request>();
  second->number = request->number;
  second->sequence = request->sequence;
  second->deadline = request->deadline;
  second->attempt_timeout = options_.attempt_timeout;
  second->message.set_topic(request->message.topic());
  auto& messages = *request->message.mutable_messages();
  const int half = messages.size() / 2;
  for (int i = half; i < messages.size(); ++i) {
    second->bytes += messages[i].ByteSizeLong();
    *second->message.add_messages() = std::move(messages[i]);
  }
  messages.DeleteSubrange(half, messages.size() - half);
  std::move(request->callbacks.begin() + half, request->callbacks.end(),
            std::back_inserter(second->callbacks));
  request->callbacks.resize(static_cast<std::size_t>(half));
  request->bytes -= second->bytes;
  second->position = requests_.insert(std::next(request->position), second);
  ready->push_back(request);
  if (request->sequence->key.empty()) {
    ready->push_back(std::move(second));
  } else {
    request->sequence->waiting.push_front(std::move(second));
  }
}

PublishQueue::Callbacks PublishQueue::TakeAll() {
  Callbacks callbacks;
  for (auto each = requests_.begin(); each != requests_.end();) {
    Request& request = **each;
    if (request.callbacks.empty()) {  // its callbacks are running
      ++each;
      continue;
    }
    request.sequence->open = nullptr;
    request.sequence->waiting.clear();
    TakeCallbacks(&request, &callbacks);
    each = requests_.erase(each);
  }
  return callbacks;
}

}  // namespace sluice::gcp
