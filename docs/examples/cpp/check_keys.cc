// SPDX-License-Identifier: Apache-2.0
//
// Adds a key to a work queue, and then handles keys until the queue is empty.
//
// Usage: check_keys STORE KEY   (STORE is a folder, or gs://BUCKET)
#include <sluice/workqueue/dispatcher.h>
#include <sluice/workqueue/open_queue.h>

#include <iostream>
#include <stop_token>
#include <string>

using namespace sluice::workqueue;

sluice::Status CheckKeys(const std::string& store, const std::string& key) {
  SLUICE_ASSIGN_OR_RETURN(const auto open, OpenQueue::Open({store}));
  SLUICE_RETURN_IF_ERROR(open->queue().Enqueue(key));

  const auto check = [](const Run& run) {
    std::cout << "checking " + run.key + "\n";
    return Outcome::Done();
  };
  DispatcherOptions options;
  options.stops_when_empty = true;
  options.on_error = [](const sluice::Status& error) { std::cerr << error << "\n"; };
  Dispatcher(&open->queue(), check, options).Run(std::stop_token());
  return absl::OkStatus();
}

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "usage: check_keys STORE KEY\n";
    return 2;
  }
  const sluice::Status status = CheckKeys(argv[1], argv[2]);
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
