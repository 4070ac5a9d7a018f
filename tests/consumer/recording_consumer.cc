// SPDX-License-Identifier: Apache-2.0
//
// A consumer for tests. It appends lines to the file FOLDER/SUBSCRIPTION: "handled DATA" for each
// message, and "confirmed DATA" when the service has confirmed its acknowledgement. Numbers that
// end with 7 are delayed for a second when this process first sees them, with the line "delayed
// DATA".
//
// Usage: recording_consumer HOST:PORT PROJECT FOLDER SUBSCRIPTION...

#include <fcntl.h>
#include <unistd.h>

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "env/sleep.h"
#include "net/unique_fd.h"
#include "sluice/consumer/consumer.h"
#include "sluice/consumer/pubsub.h"
#include "sluice/env/mutex.h"

namespace {

using namespace sluice::consumer;  // NOLINT(google-build-using-namespace): a program of one file

// One write for each line, so that the lines of several processes are in the order of their events.
void Append(const std::string& file, const std::string& line) {
  const sluice::net::UniqueFd fd(
      ::open(file.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  const ssize_t written = ::write(fd.get(), line.data(), line.size());
  SLUICE_CHECK(written == static_cast<ssize_t>(line.size()), "the test has room on the disk");
}

class Recorder {
 public:
  explicit Recorder(std::string file) : file_(std::move(file)) {}

  Outcome operator()(const std::string& data, const Message& message) {
    if (data.ends_with('7') && IsNew(data)) {
      Append(file_, "delayed " + data + "\n");
      return RetryAfter(absl::Seconds(1));
    }
    Append(file_, "handled " + data + "\n");
    sluice::env::SleepFor(absl::Milliseconds(5), message.stop());
    return Ack().Then([file = file_, data] { Append(file, "confirmed " + data + "\n"); });
  }

 private:
  bool IsNew(const std::string& data) {
    const sluice::env::MutexLock lock(mutex_);
    return delayed_.insert(data).second;
  }

  const std::string file_;
  sluice::env::Mutex mutex_;
  std::set<std::string> delayed_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

int main(int argc, char** argv) {
  if (argc < 5) return 2;
  Consumer consumer(PubSub({.project = argv[2], .service = {.host_port = argv[1]}}));
  for (int i = 4; i < argc; ++i) {
    const auto recorder = std::make_shared<Recorder>(fmt::format("{}/{}", argv[3], argv[i]));
    consumer.Handle(argv[i],
                    [recorder](const std::string& data, const Message& message) {
                      return (*recorder)(data, message);
                    },
                    {.workers = 4, .messages_max = 100, .lease = absl::Seconds(10)});
  }
  return consumer.Main();
}
