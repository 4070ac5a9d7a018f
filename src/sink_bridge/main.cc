// SPDX-License-Identifier: Apache-2.0
//
// sluice-sink-bridge: delivers tasks and dead letters for a stream processor that is not written in
// C++. It is started without arguments and speaks docs/format/sink-bridge.md over its standard
// input and output. Linked statically, since it runs wherever its host does.

#include <unistd.h>

#include <cstdio>
#include <memory>
#include <optional>
#include <utility>

#include "sink_bridge/committer_session.h"
#include "sink_bridge/dead_letter_session.h"
#include "sink_bridge/frame_input.h"
#include "sink_bridge/frame_output.h"
#include "sink_bridge/open_request.h"
#include "sink_bridge/session.h"
#include "sink_bridge/sink_options.h"
#include "sink_bridge/writer_session.h"

namespace sluice::sink_bridge {
namespace {

StatusOr<std::unique_ptr<Session>> OpenRole(const OpenRequest& request,
                                            const std::shared_ptr<sink::Mailbox>& mailbox,
                                            FrameOutput* output) {
  if (request.role == Role::kDeadLetterQueue) {
    return DeadLetterSession::Open(request, mailbox, output);
  }
  SLUICE_ASSIGN_OR_RETURN(SinkOptions options, ParseSinkOptions(request));
  return request.role == Role::kCommitter
             ? CommitterSession::Open(options, mailbox, output)
             : WriterSession::Open(std::move(options), mailbox, output);
}

StatusOr<std::unique_ptr<Session>> Open(const Frame& frame,
                                        const std::shared_ptr<sink::Mailbox>& mailbox,
                                        FrameOutput* output) {
  if (frame.kind != Kind::kOpen)
    return InvalidArgument("the first request must be an open request");
  SLUICE_ASSIGN_OR_RETURN(const OpenRequest request, ParseOpenRequest(frame.payload));
  SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<Session> session, OpenRole(request, mailbox, output));
  session->ReportMetrics();  // so that the host knows their names from the start
  output->Opened();
  return session;
}

/// Opens `session` and handles requests. Returns the error that ends it.
Status Serve(FrameInput* input, const std::shared_ptr<sink::Mailbox>& mailbox, FrameOutput* output,
             std::unique_ptr<Session>& session) {
  while (true) {
    std::optional<StatusOr<Frame>> frame = input->Take();
    if (frame) {
      SLUICE_RETURN_IF_ERROR(frame->status());
      if (session == nullptr) {
        SLUICE_ASSIGN_OR_RETURN(session, Open(**frame, mailbox, output));
      } else {
        SLUICE_RETURN_IF_ERROR(session->Handle(**frame));
      }
    } else if (session == nullptr) {
      mailbox->RunOneUntil(std::nullopt);
    } else {
      SLUICE_RETURN_IF_ERROR(session->Wait());
    }
    output->Flush();
  }
}

[[noreturn]] void Run() {
  const auto mailbox = std::make_shared<sink::ThreadMailbox>();
  FrameInput input(STDIN_FILENO, mailbox);
  FrameOutput output(STDOUT_FILENO);
  // Never closed: that would wait for the calls in flight, and the host for the error.
  std::unique_ptr<Session> session;
  const Status error = Serve(&input, mailbox, &output, session);
  if (session != nullptr) session->ReportMetrics();
  output.Error(error);
  output.Flush();
  // Keeps reading until the input ends, so that the host's writes do not hit a broken pipe.
  while (true) {
    if (!input.Take()) mailbox->RunOneUntil(std::nullopt);
  }
}

}  // namespace
}  // namespace sluice::sink_bridge

int main(int argc, char** /*argv*/) {
  if (argc != 1 || ::isatty(STDIN_FILENO) != 0) {
    std::fputs("sluice-sink-bridge is started by a stream processor, without arguments\n", stderr);
    return 2;
  }
  sluice::sink_bridge::Run();
}
