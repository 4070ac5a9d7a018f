// SPDX-License-Identifier: Apache-2.0

// `sluice work dispatch`: a dispatcher whose keys run on a worker, another process that it calls
// over gRPC (sluice/workqueue/worker_client.h). For shutdown, see work_dispatcher.h.

#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <vector>

#include "cli/common/client_token.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/work/commands.h"
#include "cli/work/work_dispatcher.h"
#include "sluice/workqueue/worker_client.h"

namespace sluice::cli {
namespace {

struct WorkDispatchFlags {
  WorkDispatcherFlags dispatcher;
  std::string target;
  std::string audience;
  bool has_no_id_tokens = false;
  std::string tls_ca;
  std::string timeout = "0";
  std::string grace = "5s";
};

using workqueue::WorkerClient;
using workqueue::WorkerClientOptions;

StatusOr<WorkerClientOptions> OptionsOf(const WorkDispatchFlags& flags) {
  WorkerClientOptions options{.url = flags.target,
                              .audience = flags.audience,
                              .has_id_tokens = !flags.has_no_id_tokens,
                              .tls_root_file = flags.tls_ca};
  if (flags.has_no_id_tokens) {
    options.identity = gcp::ClientIdentity::FromEnvironment();
    // WorkerClient reports an invalid URL.
    if (const auto worker = gcp::ParseServiceAddress("--target", flags.target); worker.ok()) {
      SLUICE_RETURN_IF_ERROR(CheckClientToken(*worker));
    }
  }
  SLUICE_ASSIGN_OR_RETURN(options.grace, ParseSpan("grace", flags.grace));
  SLUICE_ASSIGN_OR_RETURN(options.timeout, ParseSpan("timeout", flags.timeout));
  if (options.timeout == absl::ZeroDuration()) options.timeout = absl::InfiniteDuration();
  return options;
}

CommandResult RunWorkDispatch(const std::vector<std::string>& stores,
                              const WorkDispatchFlags& flags) {
  SLUICE_ASSIGN_OR_RETURN(WorkerClientOptions options, OptionsOf(flags));
  std::unique_ptr<WorkerClient> client;
  const auto make_handler =
      [&](const workqueue::ObjectStore& opened) -> StatusOr<workqueue::Handler> {
    options.now = [&opened] { return opened.Now(); };
    SLUICE_ASSIGN_OR_RETURN(client, WorkerClient::Make(options));
    return [&client](const workqueue::Run& run) { return client->Process(run); };
  };
  return RunDispatcher(stores, flags.dispatcher, make_handler);
}

}  // namespace

void AddWorkDispatchCommand(Registry& work, const std::vector<std::string>* stores) {
  auto* const flags = work.Make<WorkDispatchFlags>();
  CLI::App* const command = work.Add("dispatch", "Dispatch keys to a worker over gRPC.",
                                     [stores, flags] { return RunWorkDispatch(*stores, *flags); });
  command
      ->add_option("--target", flags->target, "The worker: https://HOST[:PORT] or http://HOST:PORT")
      ->required()
      ->type_name("URL");
  AddWorkDispatcherFlags(command, &flags->dispatcher);
  command->add_option("--audience", flags->audience,
                      "Audience of the ID tokens for an https target [default: the URL]");
  command->add_flag("--no-id-tokens", flags->has_no_id_tokens,
                    "Authenticate with SLUICE_TOKEN_FILE or SLUICE_CLIENT_CERTIFICATE, if set, "
                    "instead of Google's ID tokens");
  command
      ->add_option("--tls-ca", flags->tls_ca,
                   "Trust these certificates (PEM) instead of the system's")
      ->type_name("FILE");
  AddSpanFlag(command, "--timeout", &flags->timeout, "Fail a run after this time; 0: no limit");
  AddSpanFlag(command, "--grace", &flags->grace,
              "At shutdown, how long to wait for runs in progress");
}

}  // namespace sluice::cli
