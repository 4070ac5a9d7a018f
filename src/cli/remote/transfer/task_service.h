// SPDX-License-Identifier: Apache-2.0
#pragma once

// The calls of Cloud Tasks that export and import make, with retries. They use gRPC through
// lib/gcp, so the service can be a Sluice server or Google's.
//
// Threading: the methods that return a result block, and belong to one thread. The others may be
// called from any thread, including their callbacks, which must not block. Ownership: every
// callback must have run before the service is destroyed. Failure: the status of the last attempt.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "cli/remote/transfer/call_retries.h"
#include "env/thread_pool.h"
#include "google/cloud/tasks/v2/cloudtasks.pb.h"
#include "sluice/gcp/unary_client.h"
#include "sluice/status.h"

namespace sluice::cli {

class TaskService {
 public:
  using Queue = google::cloud::tasks::v2::Queue;
  using Task = google::cloud::tasks::v2::Task;
  using CreateRequest = google::cloud::tasks::v2::CreateTaskRequest;
  using Page = google::cloud::tasks::v2::ListTasksResponse;

  /// `server` is the value of `--server`. A host under googleapis.com gets TLS and Google's
  /// application default credentials.
  static StatusOr<std::unique_ptr<TaskService>> Connect(const std::string& server);

  [[nodiscard]] bool is_google() const { return is_google_; }

  /// This is meant to be the first call, so it does not wait for a service that is down.
  StatusOr<Queue> GetQueue(const std::string& name);
  /// The tasks have the view FULL.
  StatusOr<Page> ListTasks(const std::string& queue, const std::string& page_token);

  /// `request` must not change or be destroyed until `done` runs.
  void CreateTask(const CreateRequest* request, std::function<void(Status)> done);
  /// The task has the view FULL.
  void GetTask(const std::string& name, std::function<void(StatusOr<Task>)> done);

  /// Calls wait between Cork and Uncork, and then leave together, which saves system calls.
  void Cork() { client_.Cork(); }
  void Uncork() { client_.Uncork(); }

 private:
  /// The largest page that the API returns.
  static constexpr std::int32_t kPageSizeMax = 1000;

  TaskService(std::shared_ptr<gcp::ChannelPool> pool, bool is_google);

  /// Calls `send` with a callback for the outcome, and again after each transient failure.
  template <typename Result, typename Send>
  void SendWithRetries(Send send, std::function<void(Result)> done, CallRetries retries);

  const bool is_google_;
  std::int32_t page_size_ = kPageSizeMax;
  gcp::UnaryClient client_;
  /// Its jobs use the client, so it must be destroyed first.
  env::ThreadPool timers_{env::ThreadPool::Options{.name = "retries"}};
};

}  // namespace sluice::cli
