// SPDX-License-Identifier: Apache-2.0
#pragma once

// The session of a dead-letter queue: it publishes what a host could not write to a Pub/Sub topic.
// The host may be any connector, so a dead letter is only an origin, an error and a payload.
//
// Threading, failure: see session.h.

#include <memory>

#include "client/dead_letter_publisher.h"
#include "sink_bridge/open_request.h"
#include "sink_bridge/session.h"

namespace sluice::sink_bridge {

class DeadLetterSession final : public Session {
 public:
  /// `output` must outlive the session.
  [[nodiscard]] static StatusOr<std::unique_ptr<Session>> Open(
      const OpenRequest& request, std::shared_ptr<sink::Mailbox> mailbox, FrameOutput* output);

  [[nodiscard]] Status Handle(const Frame& frame) override;

 private:
  DeadLetterSession(sink::PubSubDeadLetterSettings settings, std::shared_ptr<sink::Mailbox> mailbox,
                    FrameOutput* output)
      : Session(std::move(mailbox), output), publisher_(std::move(settings)) {}

  [[nodiscard]] Status Offer(const Frame& frame);

  sink::DeadLetterPublisher publisher_;
};

}  // namespace sluice::sink_bridge
