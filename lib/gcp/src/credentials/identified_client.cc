// SPDX-License-Identifier: Apache-2.0
#include "identified_client.h"

#include <future>
#include <utility>

#include "env/posix/file_system.h"
#include "net/client/http_host_connector.h"
#include "program_runner.h"
#include "sluice/env/system.h"

namespace sluice::gcp {

struct IdentifiedClient::LoopParts {
  LoopParts(net::LoopThread* thread, net::MakeSecureStream secure,
            const net::HttpClientOptions& options)
      : connector(thread->loop(), {.proxy = net::ProxySettings::FromEnvironment(VariableOfProcess)},
                  std::move(secure)),
        http(thread->loop(), thread->budget(), &connector, options),
        programs(thread->loop()) {}

  env::PosixFileSystem files;
  env::SystemClock clock;
  net::HttpHostConnector connector;
  net::HttpClient http;
  ProgramRunner programs;
};

IdentifiedClient::IdentifiedClient(std::shared_ptr<net::LoopThread> thread)
    : thread_(std::move(thread)) {}

StatusOr<std::unique_ptr<IdentifiedClient>> IdentifiedClient::Make(
    std::shared_ptr<net::LoopThread> thread, net::MakeSecureStream secure,
    const Credentials& credentials, const net::HttpClientOptions& options) {
  std::unique_ptr<IdentifiedClient> client(new IdentifiedClient(std::move(thread)));
  client->parts_ = std::make_unique<LoopParts>(client->thread_.get(), std::move(secure), options);
  LoopParts& parts = *client->parts_;
  const GoogleCredentials::Context context{
      client->loop(),
      {&parts.http, &parts.programs, &parts.files, &parts.clock, VariableOfProcess},
      CredentialsEnvironment::Read(VariableOfProcess, parts.files)};
  SLUICE_ASSIGN_OR_RETURN(client->identity_, GoogleCredentials::Make(credentials, context));
  return client;
}

IdentifiedClient::~IdentifiedClient() {
  // Shared, since this thread may continue before set_value has returned.
  const auto destroyed = std::make_shared<std::promise<void>>();
  loop()->Post([this, destroyed] {
    parts_.reset();
    destroyed->set_value();
  });
  destroyed->get_future().wait();
}

net::HttpClient& IdentifiedClient::http() const { return parts_->http; }

}  // namespace sluice::gcp
