// SPDX-License-Identifier: Apache-2.0
#include "sink_bridge/committer_session.h"

#include <deque>
#include <string_view>
#include <utility>

#include "base/codec.h"
#include "sluice/sink/staged/envelope_codec.h"
#include "sluice/sink/staged/staged_committer.h"

namespace sluice::sink_bridge {
namespace {

constexpr std::size_t kEnvelopesMax = 1'000'000;
constexpr std::size_t kEnvelopeBytesMax = std::size_t{256} << 20;

class Request final : public sink::CommitRequest {
 public:
  explicit Request(const sink::Envelope& envelope) : envelope_(&envelope) {}
  [[nodiscard]] const sink::Envelope& envelope() const override { return *envelope_; }
  void SignalAlreadyCommitted() override { existed_ = true; }
  [[nodiscard]] bool existed() const { return existed_; }

 private:
  const sink::Envelope* envelope_;
  bool existed_ = false;
};

}  // namespace

StatusOr<std::unique_ptr<Session>> CommitterSession::Open(const SinkOptions& options,
                                                          std::shared_ptr<sink::Mailbox> mailbox,
                                                          FrameOutput* output) {
  std::unique_ptr<CommitterSession> session(new CommitterSession(std::move(mailbox), output));
  Services& services = session->services();
  const sink::SinkClient client = services.MakeClient(options);
  SLUICE_ASSIGN_OR_RETURN(
      session->committer_,
      sink::OpenStagedCommitter({.queue = *options.queue,
                                 .writer = options.settings.writer_options,
                                 .staged = options.staged_options(),
                                 .keeps_order = client.keeps_order},
                                client.make_reader, client.make_creator, services.host));
  return session;
}

Status CommitterSession::Handle(const Frame& frame) {
  switch (frame.kind) {
    case Kind::kEnvelopes:
      return Add(frame);
    case Kind::kCommit:
      return Commit();
    default:
      return InvalidArgument("a committer does not support request {}",
                             static_cast<int>(frame.kind));
  }
}

Status CommitterSession::Add(const Frame& frame) {
  ByteReader in(frame.payload);
  for (std::uint64_t count = in.Varint(); in.ok() && count > 0; --count) {
    const std::string_view bytes = in.Bytes();
    if (!in.ok()) break;
    bytes_ += bytes.size();
    if (envelopes_.size() == kEnvelopesMax || bytes_ > kEnvelopeBytesMax) {
      return ResourceExhausted("a commit has more than {} envelopes or {} bytes", kEnvelopesMax,
                               kEnvelopeBytesMax);
    }
    const auto* const likely = envelopes_.empty() ? nullptr : &envelopes_.back().queue;
    SLUICE_ASSIGN_OR_RETURN(sink::Envelope envelope,
                            sink::DecodeEnvelope(sink::kEnvelopeVersion, bytes, likely));
    envelopes_.push_back(std::move(envelope));
  }
  if (!in.done()) return InvalidArgument("the request is not a list of envelopes");
  return {};
}

Status CommitterSession::Commit() {
  std::deque<Request> requests;
  std::vector<sink::CommitRequest*> pointers;
  pointers.reserve(envelopes_.size());
  for (const sink::Envelope& envelope : envelopes_) {
    pointers.push_back(&requests.emplace_back(envelope));
  }
  SLUICE_RETURN_IF_ERROR(committer_->Commit(pointers));
  std::vector<bool> existed;
  existed.reserve(requests.size());
  for (const Request& request : requests) existed.push_back(request.existed());
  envelopes_.clear();
  bytes_ = 0;
  ReportMetrics();
  output().Committed(existed);
  return {};
}

}  // namespace sluice::sink_bridge
