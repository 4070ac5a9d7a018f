// SPDX-License-Identifier: Apache-2.0
#pragma once

// The session of a committer: it collects envelopes until the host commits them.
//
// Threading, failure: see session.h. Envelopes come from the checkpoints of the host and are not
// trusted.

#include <cstddef>
#include <memory>
#include <vector>

#include "sink_bridge/session.h"
#include "sink_bridge/sink_options.h"

namespace sluice::sink_bridge {

class CommitterSession final : public Session {
 public:
  /// `output` must outlive the session.
  [[nodiscard]] static StatusOr<std::unique_ptr<Session>> Open(
      const SinkOptions& options, std::shared_ptr<sink::Mailbox> mailbox, FrameOutput* output);

  [[nodiscard]] Status Handle(const Frame& frame) override;

 private:
  CommitterSession(std::shared_ptr<sink::Mailbox> mailbox, FrameOutput* output)
      : Session(std::move(mailbox), output) {}

  [[nodiscard]] Status Add(const Frame& frame);
  [[nodiscard]] Status Commit();

  std::unique_ptr<sink::SinkCommitter> committer_;
  std::vector<sink::Envelope> envelopes_;
  std::size_t bytes_ = 0;  // of the frames of envelopes_
};

}  // namespace sluice::sink_bridge
