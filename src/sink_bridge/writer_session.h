// SPDX-License-Identifier: Apache-2.0
#pragma once

// The session of a writer, with either delivery guarantee.
//
// Threading, failure: see session.h.

#include <memory>

#include "sink_bridge/session.h"
#include "sink_bridge/sink_options.h"
#include "sluice/sink/sink_writer.h"

namespace sluice::sink_bridge {

class WriterSession final : public Session {
 public:
  /// `output` must outlive the session.
  [[nodiscard]] static StatusOr<std::unique_ptr<Session>> Open(
      SinkOptions options, std::shared_ptr<sink::Mailbox> mailbox, FrameOutput* output);

  [[nodiscard]] Status Handle(const Frame& frame) override;
  [[nodiscard]] Status Wait() override;

 private:
  WriterSession(std::shared_ptr<sink::Mailbox> mailbox, FrameOutput* output)
      : Session(std::move(mailbox), output) {}

  [[nodiscard]] Status Write(const Frame& frame);
  [[nodiscard]] Status Take();

  std::unique_ptr<sink::SinkWriter> writer_;
};

}  // namespace sluice::sink_bridge
