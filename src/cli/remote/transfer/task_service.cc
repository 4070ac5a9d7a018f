// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/transfer/task_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cli/common/client_token.h"
#include "cli/common/server_url.h"
#include "sluice/gcp/service_address.h"

namespace sluice::cli {
namespace {

constexpr gcp::Method kGetQueueMethod{"/google.cloud.tasks.v2.CloudTasks/GetQueue", "name"};
constexpr gcp::Method kListTasksMethod{"/google.cloud.tasks.v2.CloudTasks/ListTasks", "parent"};
constexpr gcp::Method kGetTaskMethod{"/google.cloud.tasks.v2.CloudTasks/GetTask", "name"};

/// Google refuses calls with a deadline of more than 30 seconds.
constexpr Duration kTaskCallTimeout = absl::Seconds(20);

const Status& StatusOfCall(const Status& status) { return status; }
const Status& StatusOfCall(const StatusOr<TaskService::Task>& task) { return task.status(); }

}  // namespace

StatusOr<std::unique_ptr<TaskService>> TaskService::Connect(const std::string& server) {
  SLUICE_ASSIGN_OR_RETURN(const std::string url, BaseUrl(server));
  SLUICE_ASSIGN_OR_RETURN(const gcp::ServiceOptions options,
                          gcp::ParseServiceAddress("--server", url));
  SLUICE_RETURN_IF_ERROR(CheckClientToken(options));
  const gcp::ServiceAddress address = gcp::AddressOf(options, gcp::kCloudTasksTarget);
  // One channel is enough, because it opens more connections when it needs them.
  SLUICE_ASSIGN_OR_RETURN(std::shared_ptr<gcp::ChannelPool> pool,
                          gcp::ChannelPool::Make(address, /*channels=*/1));
  const bool is_google = address.credentials.kind == gcp::Credentials::Kind::kApplicationDefault;
  return std::unique_ptr<TaskService>(new TaskService(std::move(pool), is_google));
}

TaskService::TaskService(std::shared_ptr<gcp::ChannelPool> pool, bool is_google)
    : is_google_(is_google), client_(std::move(pool)) {}

StatusOr<TaskService::Queue> TaskService::GetQueue(const std::string& name) {
  google::cloud::tasks::v2::GetQueueRequest request;
  request.set_name(name);
  return CallWithRetries(kFirstCallPatience, [&] {
    return client_.Ask<Queue>(kGetQueueMethod, name, request, kTaskCallTimeout);
  });
}

StatusOr<TaskService::Page> TaskService::ListTasks(const std::string& queue,
                                                   const std::string& page_token) {
  google::cloud::tasks::v2::ListTasksRequest request;
  request.set_parent(queue);
  request.set_response_view(Task::FULL);
  request.set_page_token(page_token);
  return CallWithRetries(kOutagePatience, [&] {
    request.set_page_size(page_size_);
    StatusOr<Page> page = client_.Ask<Page>(kListTasksMethod, queue, request, kTaskCallTimeout);
    // Google does not promise to limit the bytes of a page. A page of large tasks may therefore be
    // too large to receive, or to arrive in time, and only a smaller one can succeed.
    page_size_ = std::clamp(page.ok() ? page_size_ * 2 : page_size_ / 4, 1, kPageSizeMax);
    return page;
  });
}

template <typename Result, typename Send>
void TaskService::SendWithRetries(Send send, std::function<void(Result)> done,
                                  CallRetries retries) {
  send([this, send, done = std::move(done), retries](Result result) mutable {
    const std::optional<Duration> delay = retries.DelayAfter(StatusOfCall(result));
    if (!delay) return done(std::move(result));
    timers_.PostAfter(*delay,
                      [this, send, done, retries] { this->SendWithRetries(send, done, retries); });
  });
}

void TaskService::CreateTask(const CreateRequest* request, std::function<void(Status)> done) {
  const auto send = [this, request](gcp::UnaryClient::Done ended) {
    client_.Send(gcp::kCreateTask, request->parent(), *request, kTaskCallTimeout, std::move(ended));
  };
  SendWithRetries(send, std::move(done), CallRetries(kOutagePatience));
}

void TaskService::GetTask(const std::string& name, std::function<void(StatusOr<Task>)> done) {
  const auto send = [this, name](absl::AnyInvocable<void(StatusOr<Task>)> ended) {
    google::cloud::tasks::v2::GetTaskRequest request;
    request.set_name(name);
    request.set_response_view(Task::FULL);
    client_.Ask<Task>(kGetTaskMethod, name, request, kTaskCallTimeout, std::move(ended));
  };
  SendWithRetries(send, std::move(done), CallRetries(kOutagePatience));
}

}  // namespace sluice::cli
