// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/grpc.h"

#include "front/grpc_call.h"

namespace sluice::front {
namespace {

template <typename Api>
void AddMethods(TasksService<Api>* service, net::GrpcMethods* methods) {
  GrpcService tasks(Api::kService, methods);
#define SLUICE_RPC(method) tasks.Add(#method, service, &TasksService<Api>::method)
  SLUICE_RPC(ListQueues);
  SLUICE_RPC(GetQueue);
  SLUICE_RPC(CreateQueue);
  SLUICE_RPC(UpdateQueue);
  SLUICE_RPC(DeleteQueue);
  SLUICE_RPC(PurgeQueue);
  SLUICE_RPC(PauseQueue);
  SLUICE_RPC(ResumeQueue);
  SLUICE_RPC(GetIamPolicy);
  SLUICE_RPC(SetIamPolicy);
  SLUICE_RPC(TestIamPermissions);
  SLUICE_RPC(ListTasks);
  SLUICE_RPC(GetTask);
  SLUICE_RPC(CreateTask);
  SLUICE_RPC(BatchCreateTasks);
  SLUICE_RPC(DeleteTask);
  SLUICE_RPC(BatchDeleteTasks);
  SLUICE_RPC(RunTask);
  SLUICE_RPC(UpdateCmekConfig);
  SLUICE_RPC(GetCmekConfig);
#undef SLUICE_RPC
}

}  // namespace

void AddTasks(TasksServiceV2* service, net::GrpcMethods* methods) { AddMethods(service, methods); }

void AddTasks(TasksServiceV2Beta3* service, net::GrpcMethods* methods) {
  AddMethods(service, methods);
}

void AddLocations(LocationsService* service, net::GrpcMethods* methods) {
  GrpcService locations("google.cloud.location.Locations", methods);
  locations.Add("ListLocations", service, &LocationsService::ListLocations);
  locations.Add("GetLocation", service, &LocationsService::GetLocation);
}

void AddOperations(OperationsService* service, net::GrpcMethods* methods) {
  GrpcService operations("google.longrunning.Operations", methods);
  operations.Add("GetOperation", service, &OperationsService::GetOperation);
  operations.Add("ListOperations", service, &OperationsService::ListOperations);
  operations.Add("DeleteOperation", service, &OperationsService::DeleteOperation);
  operations.Add("CancelOperation", service, &OperationsService::CancelOperation);
  operations.Add("WaitOperation", service, &OperationsService::WaitOperation);
}

}  // namespace sluice::front
