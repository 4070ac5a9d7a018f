// SPDX-License-Identifier: Apache-2.0
#include "sink_bridge/frame_input.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <string_view>
#include <thread>
#include <utility>

#include "base/codec.h"

namespace sluice::sink_bridge {
namespace {

/// Fills the buffer. The process exits at the end of the input: the kernel closes its connections,
/// which cancels the calls in flight, and no host is left that could read a response.
void ReadOrExit(int fd, char* to, std::size_t size) {
  while (size > 0) {
    const ssize_t count = ::read(fd, to, size);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) std::_Exit(EXIT_SUCCESS);
    to += count;
    size -= static_cast<std::size_t>(count);
  }
}

[[noreturn]] void IgnoreRest(int fd) {
  while (true) {
    char ignored = 0;
    ReadOrExit(fd, &ignored, 1);
  }
}

}  // namespace

FrameInput::FrameInput(int fd, std::shared_ptr<sink::Mailbox> mailbox)
    : fd_(fd), mailbox_(std::move(mailbox)) {
  std::thread([this] { Run(); }).detach();
}

std::optional<StatusOr<Frame>> FrameInput::Take() {
  const env::MutexLock lock(mutex_);
  if (frames_.empty()) return std::nullopt;
  StatusOr<Frame> frame = std::move(frames_.front());
  frames_.pop_front();
  taken_.NotifyOne();
  return frame;
}

void FrameInput::Run() {
  while (true) {
    StatusOr<Frame> frame = Read();
    const bool is_valid = frame.ok();
    Put(std::move(frame));
    if (!is_valid) IgnoreRest(fd_);
  }
}

StatusOr<Frame> FrameInput::Read() const {
  std::array<char, kLengthBytes + 1> head;
  ReadOrExit(fd_, head.data(), kLengthBytes);
  const std::uint32_t length = ByteReader(std::string_view(head.data(), kLengthBytes)).U32();
  if (length == 0 || length > kFrameBytesMax) {
    return InvalidArgument("a frame has {} bytes; it must have 1 to {}", length, kFrameBytesMax);
  }
  ReadOrExit(fd_, &head.back(), 1);
  Frame frame{.kind = static_cast<Kind>(head.back()), .payload = std::string(length - 1, '\0')};
  ReadOrExit(fd_, frame.payload.data(), frame.payload.size());
  return frame;
}

void FrameInput::Put(StatusOr<Frame> frame) {
  {
    const env::MutexLock lock(mutex_);
    while (frames_.size() >= kFramesAheadMax) taken_.Wait(mutex_);
    frames_.push_back(std::move(frame));
  }
  mailbox_->Post([] {});
}

}  // namespace sluice::sink_bridge
