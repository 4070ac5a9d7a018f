// SPDX-License-Identifier: Apache-2.0
#pragma once

// The helper process as a host sees it: frames in, frames out.
//
// Threading: one thread. The process exits with this object.

#include <sys/types.h>

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/unique_fd.h"
#include "sink_bridge/frame.h"

namespace sluice::sink_bridge::testing {

using Options = std::vector<std::pair<std::string, std::string>>;

class BridgeProcess {
 public:
  BridgeProcess();
  BridgeProcess(const BridgeProcess&) = delete;
  BridgeProcess& operator=(const BridgeProcess&) = delete;
  ~BridgeProcess() { Close(); }

  void SendBytes(std::string_view bytes);
  void Send(Kind kind, std::string_view payload = "");
  /// Sends the first request. `role`: 1 for a writer, 2 for a committer, 3 for a dead-letter queue.
  void Open(std::uint64_t role, const Options& options, std::uint64_t version = kVersion);

  /// The next response, without metrics. An error if the process has ended.
  Frame Receive();
  /// Reads responses until a metric has at least this value.
  void AwaitMetric(const std::string& name, std::int64_t least);
  /// The last value that was read, or -2.
  [[nodiscard]] std::int64_t Metric(const std::string& name) const;
  /// The text of the next response, which must be an error.
  std::string ReceiveError();

  /// Closes the input of the process and returns its exit code.
  int Close();

 private:
  [[nodiscard]] bool Read(char* to, std::size_t size);
  Frame ReceiveAny();

  pid_t process_ = -1;
  net::UniqueFd input_;
  net::UniqueFd output_;
  std::map<std::string, std::int64_t> metrics_;
};

/// The payload of a write request. Each record: queue, key, task.
std::string Records(std::initializer_list<std::vector<std::string>> records);

}  // namespace sluice::sink_bridge::testing
