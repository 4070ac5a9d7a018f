// SPDX-License-Identifier: Apache-2.0
//
// Creates a task for each line of standard input, at least once.
//
// Usage: send_orders SERVER QUEUE URL   (QUEUE is in the project and location `local`)
#include <sluice/sink/cloud_tasks_sink.h>
#include <sluice/sink/http_target.h>

#include <iostream>
#include <string>

using namespace sluice;
using Sink = sink::CloudTasksSink<std::string>;

Status SendOrders(const char* server, const char* queue_id, const char* url) {
  SLUICE_ASSIGN_OR_RETURN(auto queue, sink::QueueDestination::Of("local", "local", queue_id));
  auto target = sink::HttpTarget::To(url).WithBody([](const std::string& order) { return order; });
  SLUICE_ASSIGN_OR_RETURN(auto orders,
                          Sink::Builder().endpoint(server).queue(queue).serializer(target).Build());
  SLUICE_ASSIGN_OR_RETURN(auto writer, orders.Open());
  for (std::string order; std::getline(std::cin, order);) {
    SLUICE_RETURN_IF_ERROR(writer.Write(order));
  }
  return writer.Close();  // OK means that all tasks are durable
}

int main(int argc, char** argv) {
  if (argc != 4) {
    std::cerr << "usage: send_orders SERVER QUEUE URL\n";
    return 2;
  }
  const Status status = SendOrders(argv[1], argv[2], argv[3]);
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
