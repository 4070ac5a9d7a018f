// SPDX-License-Identifier: Apache-2.0
//
// A worker for tests: writes the lines "KEY ATTEMPT TOKEN" to the file `runs` of a folder, and a
// key that runs twice at the same time to `overlaps`.
//
// Keys that begin with "poison" fail, those with "slow" run until they are stopped, and the others
// for a moment.
//
// Usage: recording_worker HOST:PORT FOLDER

#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <unistd.h>

#include <iostream>
#include <string>

#include "env/sleep.h"
#include "net/unique_fd.h"
#include "sluice/workqueue/worker.h"

namespace sluice::workqueue {
namespace {

void Append(const std::string& file, const std::string& line) {
  const net::UniqueFd fd(::open(file.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  const ssize_t written = ::write(fd.get(), line.data(), line.size());
  SLUICE_CHECK(written == static_cast<ssize_t>(line.size()), "the test has room on the disk");
}

Outcome Record(const std::string& folder, const Run& run) {
  // The lock ends with the run, and with this process.
  const net::UniqueFd lock(
      ::open((folder + "/locks/" + run.key).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) Append(folder + "/overlaps", run.key + "\n");
  Append(folder + "/runs", fmt::format("{} {} {}\n", run.key, run.attempt, run.fencing_token));
  const bool is_slow = run.key.starts_with("slow");
  env::SleepFor(is_slow ? absl::Minutes(10) : absl::Milliseconds(50), run.stop);
  if (run.key.starts_with("poison")) return Outcome::Failed("poison");
  return run.stop.stop_requested() ? Outcome::Failed("stopped") : Outcome::Done();
}

int Serve(const std::string& address, const std::string& folder) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  const auto worker = Worker::Start([&](const Run& run) { return Record(folder, run); },
                                    {.listen = {.address = address}});
  if (!worker.ok()) {
    std::cerr << worker.status() << "\n";
    return 1;
  }
  std::cout << "listening on " << (*worker)->address() << std::endl;
  int signal = 0;
  sigwait(&signals, &signal);
  (*worker)->Drain();
  return 0;
}

}  // namespace
}  // namespace sluice::workqueue

int main(int argc, char** argv) {
  if (argc != 3) return 2;
  return sluice::workqueue::Serve(argv[1], argv[2]);
}
