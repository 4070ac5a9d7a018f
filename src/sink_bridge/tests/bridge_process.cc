// SPDX-License-Identifier: Apache-2.0
#include "bridge_process.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>

#include "base/codec.h"
#include "env/posix/program_arguments.h"

namespace sluice::sink_bridge::testing {

BridgeProcess::BridgeProcess() {
  std::array<int, 2> requests{};
  std::array<int, 2> responses{};
  EXPECT_EQ(::pipe2(requests.data(), O_CLOEXEC), 0);
  EXPECT_EQ(::pipe2(responses.data(), O_CLOEXEC), 0);
  const net::UniqueFd for_input(requests[0]);
  const net::UniqueFd for_output(responses[1]);
  input_ = net::UniqueFd(requests[1]);
  output_ = net::UniqueFd(responses[0]);

  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, for_input.get(), STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, for_output.get(), STDOUT_FILENO);
  std::vector<std::string> words = {"sluice-sink-bridge"};
  std::vector<std::string> variables = env::VariablesWith({});
  EXPECT_EQ(::posix_spawn(&process_, SLUICE_SINK_BRIDGE, &actions, nullptr,
                          env::PointersTo(words).data(), env::PointersTo(variables).data()),
            0);
  ::posix_spawn_file_actions_destroy(&actions);
}

void BridgeProcess::SendBytes(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(input_.get(), bytes.data(), bytes.size());
    ASSERT_GT(count, 0);
    bytes.remove_prefix(static_cast<std::size_t>(count));
  }
}

void BridgeProcess::Send(Kind kind, std::string_view payload) {
  std::string frame;
  ByteWriter out(&frame);
  out.U32(static_cast<std::uint32_t>(payload.size() + 1));
  out.U8(static_cast<std::uint8_t>(kind));
  out.Raw(payload);
  SendBytes(frame);
}

void BridgeProcess::Open(std::uint64_t role, const Options& options, std::uint64_t version) {
  std::string payload;
  ByteWriter out(&payload);
  out.Varint(version);
  out.Varint(role);
  out.Varint(options.size());
  for (const auto& [key, value] : options) {
    out.Bytes(key);
    out.Bytes(value);
  }
  Send(Kind::kOpen, payload);
}

bool BridgeProcess::Read(char* to, std::size_t size) {
  while (size > 0) {
    const ssize_t count = ::read(output_.get(), to, size);
    if (count <= 0) return false;
    to += count;
    size -= static_cast<std::size_t>(count);
  }
  return true;
}

Frame BridgeProcess::ReceiveAny() {
  std::array<char, kLengthBytes + 1> head{};
  if (!Read(head.data(), head.size())) return {.kind = Kind::kError, .payload = "it has ended"};
  const std::uint32_t length = ByteReader(std::string_view(head.data(), kLengthBytes)).U32();
  Frame frame{.kind = static_cast<Kind>(head.back()), .payload = std::string(length - 1, '\0')};
  EXPECT_TRUE(Read(frame.payload.data(), frame.payload.size()));
  if (frame.kind == Kind::kMetrics) {
    ByteReader in(frame.payload);
    for (std::uint64_t count = in.Varint(); count > 0; --count) {
      const std::string name(in.Bytes());
      metrics_[name] = in.SignedVarint();
    }
  }
  return frame;
}

Frame BridgeProcess::Receive() {
  while (true) {
    Frame frame = ReceiveAny();
    if (frame.kind != Kind::kMetrics) return frame;
  }
}

void BridgeProcess::AwaitMetric(const std::string& name, std::int64_t least) {
  while (Metric(name) < least) ASSERT_EQ(ReceiveAny().kind, Kind::kMetrics);
}

std::int64_t BridgeProcess::Metric(const std::string& name) const {
  const auto found = metrics_.find(name);
  return found == metrics_.end() ? -2 : found->second;
}

std::string BridgeProcess::ReceiveError() {
  const Frame frame = Receive();
  EXPECT_EQ(frame.kind, Kind::kError);
  ByteReader in(frame.payload);
  static_cast<void>(in.Varint());
  return std::string(in.Bytes());
}

int BridgeProcess::Close() {
  if (process_ < 0) return -1;
  input_.Reset();
  int status = 0;
  ::waitpid(std::exchange(process_, -1), &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

std::string Records(std::initializer_list<std::vector<std::string>> records) {
  std::string payload;
  ByteWriter out(&payload);
  out.Varint(records.size());
  for (const std::vector<std::string>& record : records) {
    for (const std::string& field : record) out.Bytes(field);
  }
  return payload;
}

}  // namespace sluice::sink_bridge::testing
