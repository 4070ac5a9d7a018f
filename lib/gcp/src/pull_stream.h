// SPDX-License-Identifier: Apache-2.0
#pragma once

// The streaming pull of a subscriber. It is reopened when it ends, and replaced on request.
//
// Threading: the thread of the pool's loop; so are the calls of its owner.
// Ownership: pool, settings and owner outlive it. Must not be destroyed while `is_open`.

#include <google/pubsub/v1/pubsub.pb.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "env/warnings.h"
#include "net/client/grpc_channel.h"
#include "sluice/env/system.h"
#include "sluice/gcp/channel_pool.h"
#include "sluice/gcp/subscriber_settings.h"
#include "sluice/status.h"
#include "stream_schedule.h"

namespace sluice::gcp {

class PullStream {
 public:
  using When = env::MonotonicTime;
  using Response = google::pubsub::v1::StreamingPullResponse;

  class Owner {
   public:
    /// May move the content out of `response`. Returns whether there is room for more: otherwise
    /// nothing comes before Resume.
    virtual bool OnResponse(Response* response) = 0;
    /// The stream has ended. `error`: permanent, no other follows; OK otherwise. Run is due.
    virtual void OnEnd(const Status& error) = 0;

   protected:
    ~Owner() = default;
  };

  PullStream(ChannelPool* pool, const SubscriberSettings* settings, Owner* owner);

  /// Opens the stream or sends a heartbeat if that is due. `messages_max`: the limit of a new
  /// stream; unset if none may be opened now. Returns when to call it again.
  When Run(std::optional<std::int64_t> messages_max);
  void Resume();
  /// Ends the stream, after what the service has already sent. The next one needs no backoff.
  /// Leases are not affected. On a slow link, this takes as long as responses keep arriving.
  void Close();
  /// Closes the stream within two seconds, even if responses are arriving. No other follows.
  void Stop();
  /// Ends the stream at once.
  void Cancel();

  [[nodiscard]] bool is_open() const { return call_ != nullptr; }

 private:
  class Handler;

  void Open(std::int64_t messages_max);
  /// Cancels a half-closed stream if that is due. Returns when to call it again.
  When CancelIfDue(When now);
  void OnMessage(std::string_view bytes);
  void OnEnd(const Status& end);

  ChannelPool* const pool_;
  const SubscriberSettings* const settings_;
  Owner* const owner_;
  const env::SteadyClock clock_;
  env::SystemRandom random_;
  std::string client_id_;

  std::shared_ptr<net::GrpcClientCall> call_;  // null between two streams
  StreamSchedule schedule_;
  std::optional<env::Warnings> outage_;  // set during an outage, whose causes it reports
  When half_closed_at_;
  When cancel_by_;  // the latest end of a half-closed stream
  bool is_paused_ = false;
  bool is_half_closed_ = false;
  bool is_stopping_ = false;
  Response response_;  // keeps its memory from one message to the next
};

/// The seconds of a lease in requests.
[[nodiscard]] inline std::int32_t ToSeconds(Duration lease) {
  return static_cast<std::int32_t>(absl::ToInt64Seconds(lease));
}

}  // namespace sluice::gcp
