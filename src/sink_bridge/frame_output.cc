// SPDX-License-Identifier: Apache-2.0
#include "sink_bridge/frame_output.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>

#include "base/codec.h"
#include "sluice/sink/staged/envelope_codec.h"

namespace sluice::sink_bridge {
namespace {

constexpr std::size_t kUnsentBytesMax = std::size_t{1} << 20;  // more is written without a Flush
constexpr std::size_t kStagedBytes = std::size_t{1} << 20;     // in one frame, roughly
constexpr std::size_t kMessageBytesMax = 16 << 10;

}  // namespace

void FrameOutput::Add(Kind kind, std::string_view payload) {
  SLUICE_CHECK(payload.size() < kFrameBytesMax, "a response fits into a frame");
  ByteWriter out(&unsent_);
  out.U32(static_cast<std::uint32_t>(payload.size() + 1));
  out.U8(static_cast<std::uint8_t>(kind));
  out.Raw(payload);
  if (unsent_.size() >= kUnsentBytesMax) Flush();
}

void FrameOutput::Flush() {
  std::string_view rest = unsent_;
  while (!rest.empty()) {
    const ssize_t count = ::write(fd_, rest.data(), rest.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) std::_Exit(EXIT_FAILURE);
    rest.remove_prefix(static_cast<std::size_t>(count));
  }
  unsent_.clear();
}

void FrameOutput::Opened() {
  std::string payload;
  ByteWriter(&payload).Varint(kVersion);
  Add(Kind::kOpened, payload);
}

Status FrameOutput::Staged(const std::vector<sink::Envelope>& envelopes) {
  std::size_t next = 0;
  do {
    std::string frames;
    std::size_t count = 0;
    for (; next < envelopes.size() && frames.size() < kStagedBytes; ++next, ++count) {
      std::string frame;
      SLUICE_RETURN_IF_ERROR(sink::EncodeEnvelope(envelopes[next], &frame));
      ByteWriter(&frames).Bytes(frame);
    }
    std::string payload;
    ByteWriter out(&payload);
    out.Varint(next < envelopes.size() ? 1 : 0);
    out.Varint(count);
    out.Raw(frames);
    Add(Kind::kStaged, payload);
  } while (next < envelopes.size());
  return {};
}

void FrameOutput::Committed(const std::vector<bool>& existed) {
  std::string bits((existed.size() + 7) / 8, '\0');
  for (std::size_t i = 0; i < existed.size(); ++i) {
    if (existed[i]) bits[i / 8] = static_cast<char>(bits[i / 8] | 1 << i % 8);
  }
  std::string payload;
  ByteWriter out(&payload);
  out.Varint(existed.size());
  out.Bytes(bits);
  Add(Kind::kCommitted, payload);
}

void FrameOutput::FailedTask(const sink::FailedTask& failed) {
  const std::string cause = failed.cause() ? failed.cause()->ToString() : "";
  std::string payload;
  ByteWriter out(&payload);
  out.Bytes(failed.destination_text());
  out.Bytes(failed.Payload().value_or(""));
  out.Bytes(std::string_view(failed.message()).substr(0, kMessageBytesMax));
  out.Bytes(std::string_view(cause).substr(0, kMessageBytesMax));
  Add(Kind::kFailedTask, payload);
}

void FrameOutput::Metrics(const std::vector<std::pair<std::string, std::int64_t>>& metrics) {
  std::string payload;
  ByteWriter out(&payload);
  out.Varint(metrics.size());
  for (const auto& [name, value] : metrics) {
    out.Bytes(name);
    out.SignedVarint(value);
  }
  // Only a writer with thousands of queues and counters for each has so many.
  if (payload.size() < kFrameBytesMax) Add(Kind::kMetrics, payload);
}

void FrameOutput::Error(const Status& status) {
  std::string payload;
  ByteWriter out(&payload);
  out.Varint(static_cast<std::uint64_t>(status.code()));
  out.Bytes(Message(status).substr(0, kMessageBytesMax));
  Add(Kind::kError, payload);
}

}  // namespace sluice::sink_bridge
