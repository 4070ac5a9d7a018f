// SPDX-License-Identifier: Apache-2.0
#include "front/rest/tasks_rest.h"

#include <string>
#include <utility>
#include <vector>

#include "base/text.h"

namespace sluice::front {
namespace {

constexpr std::string_view kTaskSegment = "/tasks/";

// Copies the method, body and Content-Type of the request to the new task.
template <typename Request>
Status FillBuffer(net::HttpRequest& http, const std::vector<PathBinding>& bindings,
                  google::protobuf::Message* message) {
  auto* const request = static_cast<Request*>(message);
  const std::string& name = bindings.front().value;
  request->set_parent(name.substr(0, name.find(kTaskSegment)));
  auto* const task = request->mutable_task();
  if (name.size() > request->parent().size()) task->set_name(name);
  auto* const target = task->mutable_http_request();
  target->set_http_method(http.method == "GET" ? decltype(target->http_method())(2)
                                               : decltype(target->http_method())(1));
  if (const std::string* type = http.FindHeader("content-type")) {
    if (!IsUtf8(*type)) return InvalidArgument("the header Content-Type is not UTF-8");
    (*target->mutable_headers())["Content-Type"] = *type;
  }
  target->set_body(std::move(http.body));
  return absl::OkStatus();
}

// BufferTask is not in the service definition, so it has no annotation.
template <typename Api>
void AddBuffers(TasksService<Api>* service, RestApi* api) {
  for (const std::string_view verb : {"POST", "GET"}) {
    for (const std::string_view path :
         {"{parent=projects/*/locations/*/queues/*}/tasks:buffer",
          "{task.name=projects/*/locations/*/queues/*/tasks/*}:buffer"}) {
      api->AddRaw(verb, fmt::format("/{}/{}", Api::kVersion, path),
                  &FillBuffer<typename Api::CreateTaskRequest>, "task", service,
                  &TasksService<Api>::BufferTask);
    }
  }
}

template <typename Api>
void AddRoutes(TasksService<Api>* service, RestApi* api) {
  const google::protobuf::ServiceDescriptor* descriptor =
      Api::CreateTaskRequest::descriptor()->file()->FindServiceByName("CloudTasks");
  SLUICE_CHECK(descriptor != nullptr, "the file of the requests must define the service");
#define SLUICE_REST(name) api->Add(*descriptor, #name, service, &TasksService<Api>::name)
  SLUICE_REST(ListQueues);
  SLUICE_REST(GetQueue);
  SLUICE_REST(CreateQueue);
  SLUICE_REST(UpdateQueue);
  SLUICE_REST(DeleteQueue);
  SLUICE_REST(PurgeQueue);
  SLUICE_REST(PauseQueue);
  SLUICE_REST(ResumeQueue);
  SLUICE_REST(GetIamPolicy);
  SLUICE_REST(SetIamPolicy);
  SLUICE_REST(TestIamPermissions);
  SLUICE_REST(ListTasks);
  SLUICE_REST(GetTask);
  SLUICE_REST(CreateTask);
  SLUICE_REST(BatchCreateTasks);
  SLUICE_REST(DeleteTask);
  SLUICE_REST(BatchDeleteTasks);
  SLUICE_REST(RunTask);
  SLUICE_REST(UpdateCmekConfig);
  SLUICE_REST(GetCmekConfig);
#undef SLUICE_REST
  AddBuffers(service, api);
}

}  // namespace

void AddTasks(TasksServiceV2* service, RestApi* api) { AddRoutes(service, api); }
void AddTasks(TasksServiceV2Beta3* service, RestApi* api) { AddRoutes(service, api); }

void AddLocations(LocationsService* service, RestApi* api) {
  constexpr std::string_view kSchedulerVersion = "v1";
  for (const std::string_view version :
       {ApiV2::kVersion, ApiV2Beta3::kVersion, kSchedulerVersion}) {
    api->AddGet(fmt::format("/{}/{{name=projects/*}}/locations", version), service,
                &LocationsService::ListLocations);
    api->AddGet(fmt::format("/{}/{{name=projects/*/locations/*}}", version), service,
                &LocationsService::GetLocation);
  }
}

void AddOperations(OperationsService* service, RestApi* api) {
  for (const std::string_view version : {ApiV2::kVersion, ApiV2Beta3::kVersion}) {
    api->AddGet(fmt::format("/{}/{{name=projects/*/locations/*/operations/*}}", version), service,
                &OperationsService::GetOperation);
  }
}

}  // namespace sluice::front
