// SPDX-License-Identifier: Apache-2.0
//
// Creates a task. Usage: create_task SERVER QUEUE URL
#include <google/cloud/tasks/v2/cloudtasks.pb.h>
#include <sluice/gcp/unary_client.h>

#include <iostream>

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  google::cloud::tasks::v2::CreateTaskRequest request;
  request.set_parent(argv[2]);
  request.mutable_task()->mutable_http_request()->set_url(argv[3]);

  auto pool = sluice::gcp::ChannelPool::Make({.target = argv[1], .credentials = {}}, 1);
  sluice::Status status = pool.status();
  if (pool.ok()) {
    sluice::gcp::UnaryClient client(*std::move(pool));
    client.Send(sluice::gcp::kCreateTask, request.parent(), request,
                sluice::gcp::kCreateTimeoutDefault, [&](sluice::Status done) { status = done; });
    client.Close();  // waits for the response
  }
  std::cout << status << "\n";
  return status.ok() ? 0 : 1;
}
