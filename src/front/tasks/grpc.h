// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serves both versions of CloudTasks, Locations and Operations over gRPC.
//
// Threading, ownership: as front/grpc_call.h.

#include "front/tasks/locations.h"
#include "front/tasks/operations.h"
#include "front/tasks/service.h"
#include "net/grpc_handler.h"

namespace sluice::front {

void AddTasks(TasksServiceV2* service, net::GrpcMethods* methods);
void AddTasks(TasksServiceV2Beta3* service, net::GrpcMethods* methods);
void AddLocations(LocationsService* service, net::GrpcMethods* methods);
void AddOperations(OperationsService* service, net::GrpcMethods* methods);

}  // namespace sluice::front
