// SPDX-License-Identifier: Apache-2.0
#include "sim/backlog/worker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace sluice::sim::backlog {
namespace {

constexpr Duration kKeepaliveInterval = absl::Seconds(30);
constexpr Duration kExtension = absl::Seconds(20);
constexpr Duration kExtensionInterval = absl::Seconds(10);

}  // namespace

Worker::Worker(Options options, core::testing::MessageMachineHarness& server, Random& random,
               Handler handler)
    : options_(std::move(options)),
      server_(server),
      random_(random),
      handler_(std::move(handler)) {}

std::int64_t Worker::unread() const {
  std::int64_t count = 0;
  for (const Stream& stream : streams_) {
    for (const Messages& response : stream.responses) count += std::ssize(response);
  }
  return count;
}

void Worker::Step() {
  if (server_.now() < down_until_) return;
  if (streams_.empty()) Connect();
  Finish();
  for (Stream& stream : streams_) {
    if (Messages sent = server_.Take(stream.id); !sent.empty())
      stream.responses.push_back(std::move(sent));
    while (MayRead(stream) && !stream.responses.empty()) Read(stream);
  }
  // A handler can crash the process before the confirmation of its message has left.
  if (!unconfirmed_.empty() && random_.OneIn(2)) Confirm();
  if (!StartHandlers()) return Crash();
  Confirm();
  SendWhatIsPeriodic();
}

void Worker::Connect() {
  const ClientKind& kind = options_.kind;
  const Sabotage sabotage = options_.sabotage;
  const std::string process =
      fmt::format("{}.{}", options_.name, sabotage == Sabotage::kIgnoreCrashes ? 0 : crashes_);
  for (int n = 0; n < kind.streams; ++n) {
    const std::string own = fmt::format("{}.{}", process, ++streams_opened_);
    const bool is_hidden = sabotage == Sabotage::kIgnoreClients;
    core::StreamRequest request = core::testing::StreamOf(
        is_hidden ? own : process, options_.limit * (sabotage == Sabotage::kIgnoreLimits ? 10 : 1));
    if (!kind.announces_limit) request.outstanding_max = request.outstanding_bytes = 0;
    request.lease = kind.first_lease;
    request.client_id = kind.keeps_client_id && !is_hidden ? process : own;
    request.has_keepalives = kind.sends_protocol_version;
    const auto opened = server_.machine().OpenStream(core::testing::TestSubscription(kSubscription),
                                                     request, server_.now());
    streams_.push_back({.id = opened->stream});
    if (random_.OneIn(2)) server_.Settle();  // the server may deliver before the next one opens
  }
  server_.Settle();
  next_keepalive_ = server_.now() + kKeepaliveInterval;
}

void Worker::Crash() {
  for (const Stream& stream : std::exchange(streams_, {})) server_.machine().CloseStream(stream.id);
  unconfirmed_.clear();
  waiting_.clear();
  running_.clear();
  ++crashes_;
  down_until_ = server_.now() + random_.UpTo(absl::Seconds(5));
}

void Worker::Finish() {
  const auto is_over = [this](const Job& job) { return job.end <= server_.now(); };
  Messages done;
  for (const Job& job : running_) {
    if (is_over(job)) done.push_back(job.message);
  }
  if (done.empty()) return;
  std::erase_if(running_, is_over);
  server_.Acknowledge(kSubscription, done);
}

bool Worker::MayRead(const Stream& stream) {
  switch (options_.kind.reading) {
    case ClientKind::Reading::kBelowLimit:
      return held() < options_.limit;
    case ClientKind::Reading::kBelowFourFifths:
      is_paused_ = is_paused_ ? held() * 5 >= options_.limit * 4 : held() >= options_.limit;
      return !is_paused_;
    case ClientKind::Reading::kResponseAtATime:
      break;
  }
  return std::ranges::find(waiting_, stream.id, &Job::stream) == waiting_.end();
}

void Worker::Read(Stream& stream) {
  for (const core::DeliveredMessage& message : stream.responses.front()) {
    unconfirmed_.push_back(message);
    waiting_.push_back({message, stream.id});
  }
  stream.responses.pop_front();
}

bool Worker::StartHandlers() {
  for (auto job = waiting_.begin();
       job != waiting_.end() && std::ssize(running_) < options_.limit;) {
    const std::string_view key = job->message.view().ordering_key();
    const auto has_key = [key](const Job& each) {
      return each.message.view().ordering_key() == key;
    };
    if (!key.empty() && std::ranges::any_of(running_, has_key)) {
      ++job;
      continue;
    }
    const std::optional<Duration> duration = handler_(job->message);
    if (!duration) return false;
    job->end = server_.now() + *duration;
    running_.push_back(std::move(*job));
    job = waiting_.erase(job);
  }
  return true;
}

void Worker::Confirm() {
  if (!unconfirmed_.empty())
    server_.Modify(kSubscription, std::exchange(unconfirmed_, {}), kExtension);
}

void Worker::SendWhatIsPeriodic() {
  const Time now = server_.now();
  if (now >= next_extension_ && held() > 0) {
    next_extension_ = now + kExtensionInterval;
    Messages all;
    for (const auto* jobs : {&running_, &waiting_}) {
      for (const Job& job : *jobs) all.push_back(job.message);
    }
    server_.Modify(kSubscription, all, kExtension);
  }
  if (now >= next_keepalive_ && options_.sabotage != Sabotage::kIgnoreKeepalives) {
    next_keepalive_ = now + kKeepaliveInterval;
    for (const Stream& stream : streams_) server_.machine().KeepStreamAlive(stream.id, now);
  }
}

}  // namespace sluice::sim::backlog
