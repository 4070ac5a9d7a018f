// SPDX-License-Identifier: Apache-2.0
#include "front/rest/firebase_rest.h"

#include <memory>
#include <string_view>

#include "api/errors.h"
#include "base/names.h"
#include "front/tasks/names.h"
#include "google/rpc/error_details.pb.h"

namespace sluice::front {
namespace {

using FirebaseRequest = FirebaseTasks::Request;

/// The URL of the function in Firebase's emulator.
std::string UrlOf(std::string_view functions_url, const QueueName& queue) {
  return fmt::format("{}/{}/{}/{}", functions_url, queue.location.project, queue.location.location,
                     queue.queue_id);
}

/// The defaults of firebase-tools for queues of functions (src/gcp/cloudtasks.ts).
void FillQueue(const std::string& name, ApiV2::CreateQueueRequest* request) {
  request->set_parent(name.substr(0, name.find("/queues/")));
  request->mutable_queue()->set_name(name);
  request->mutable_queue()->mutable_retry_config()->set_max_attempts(3);
}

bool IsQueueMissing(const Status& status) {
  if (!absl::IsNotFound(status)) return false;
  const google::rpc::Status rpc = api::ToRpcStatus(status);
  for (const google::protobuf::Any& detail : rpc.details()) {
    google::rpc::ResourceInfo info;
    if (detail.UnpackTo(&info)) return info.resource_type() == kQueueType;
  }
  return false;
}

/// Calls CreateTask and, if the queue is missing, CreateQueue and CreateTask again. Each step ends
/// with Finish; the last one ends the call of the client and deletes this object.
class EnqueueCall final : public Call {
 public:
  EnqueueCall(TasksServiceV2* tasks, FirebaseRequest& request, FirebaseRequest& response,
              Call& call)
      : tasks_(tasks), request_(request), response_(response), call_(call) {}

  void Begin() {
    first_ = request_;  // the service moves strings out of a request
    tasks_->CreateTask(first_, *response_.mutable_task(), *this);
  }

  [[nodiscard]] bool IsCancelled() const override { return call_.IsCancelled(); }
  [[nodiscard]] engine::ClientWait* client_wait() override { return call_.client_wait(); }
  [[nodiscard]] Duration TimeLeft() const override { return call_.TimeLeft(); }
  [[nodiscard]] std::string_view TraceParent() const override { return call_.TraceParent(); }
  [[nodiscard]] const access::Caller* caller() const override { return call_.caller(); }
  [[nodiscard]] ClientAddress address() const override { return call_.address(); }
  [[nodiscard]] const google::protobuf::Message* request() const override { return &request_; }

  void Finish(Status status) override {
    if (step_ == Step::kTask && IsQueueMissing(status)) {
      step_ = Step::kQueue;
      FillQueue(request_.parent(), &queue_request_);
      return tasks_->CreateQueue(queue_request_, queue_, *this);
    }
    // Another call may have created the queue at the same time.
    if (step_ == Step::kQueue && (status.ok() || absl::IsAlreadyExists(status))) {
      step_ = Step::kAgain;
      response_.clear_task();
      return tasks_->CreateTask(request_, *response_.mutable_task(), *this);
    }
    if (status.ok()) response_.mutable_task()->mutable_name()->insert(0, "/");
    const std::unique_ptr<EnqueueCall> self(this);
    call_.Finish(std::move(status));
  }

 private:
  enum class Step : std::uint8_t { kTask, kQueue, kAgain };

  TasksServiceV2* const tasks_;
  FirebaseRequest& request_;
  FirebaseRequest& response_;
  Call& call_;
  Step step_ = Step::kTask;
  FirebaseRequest first_;
  ApiV2::CreateQueueRequest queue_request_;
  ApiV2::Queue queue_;
};

}  // namespace

void FirebaseTasks::Enqueue(FirebaseRequest& request, FirebaseRequest& response, Call& call) {
  const StatusOr<QueueName> queue = QueueName::Parse(request.parent());
  const bool has_no_url =
      request.task().has_http_request() && request.task().http_request().url().empty();
  if (queue.ok() && has_no_url && !functions_url_.empty()) {
    request.mutable_task()->mutable_http_request()->set_url(UrlOf(functions_url_, *queue));
  }
  auto* const enqueue = new EnqueueCall(tasks_, request, response, call);  // deletes itself
  enqueue->Begin();
}

void FirebaseTasks::AddTo(RestApi* api) {
  api->AddAt("POST", "/{parent=projects/*/locations/*/queues/*}/tasks", "*", this,
             &FirebaseTasks::Enqueue);
  api->AddAt("DELETE", "/{name=projects/*/locations/*/queues/*/tasks/*}", "", tasks_,
             &TasksServiceV2::DeleteTask);
}

}  // namespace sluice::front
