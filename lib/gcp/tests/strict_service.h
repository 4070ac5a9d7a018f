// SPDX-License-Identifier: Apache-2.0
#pragma once

// A service that holds the limits of Google's: acknowledgement ids have 250 characters, a request
// with them at most 524,288 bytes, a connection at most 100 streams, and a streaming pull ends when
// it was silent for too long.
//
// It has one subscription with a number of messages, and accepts tasks.
//
// Threading: any thread; the service runs on a thread of its own.

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "net/testing/test_server.h"
#include "sluice/env/mutex.h"
#include "sluice/gcp/channel_pool.h"
#include "sluice/time.h"

namespace sluice::gcp {

class StrictService {
 public:
  struct Options {
    int messages = 0;
    int silent_streams = 0;  ///< So many streams end in silence before one gets messages.
    Duration silence_max = absl::Seconds(60);
    int held_tasks = 0;  ///< Calls of CreateTask complete when this many are in flight.
  };
  struct Seen {
    int silent_ends = 0;   // streams that were ended for silence
    int acknowledged = 0;  // messages
    int returned = 0;
    int longest_deadline = 0;               // of an extension, in seconds
    std::size_t largest_request_bytes = 0;  // with acknowledgement ids
    std::vector<std::string> refusals;
    std::map<std::string, int> tasks;  // calls of CreateTask by connection
  };

  explicit StrictService(const Options& options);
  ~StrictService() { server_.Stop(); }

  [[nodiscard]] std::string address() const { return fmt::format("127.0.0.1:{}", server_.port()); }
  [[nodiscard]] std::shared_ptr<ChannelPool> MakePool() const;
  [[nodiscard]] Seen seen() const;

 private:
  class Stream;
  class PullMethod;
  class TaskMethod;

  /// Checks the size of a request with acknowledgement ids, and notes it.
  net::GrpcStatus Check(std::string_view request);
  net::GrpcStatus Refuse(std::string reason);
  void Acknowledge(net::testing::TestCall& call);
  void Extend(net::testing::TestCall& call);
  void CreateTask(net::testing::TestCall& call);

  const Options options_;
  // The server's thread.
  int streams_ = 0;           // so far
  Stream* stream_ = nullptr;  // that gets messages
  int delivered_ = 0;
  // The limit of outstanding messages applies to each stream.
  int delivered_before_ = 0;  // by earlier streams
  int outstanding_ = 0;
  std::vector<net::testing::TestCall*> held_;

  mutable env::Mutex mutex_;
  Seen seen_ ABSL_GUARDED_BY(mutex_);

  net::testing::TestServer server_;
};

}  // namespace sluice::gcp
