// SPDX-License-Identifier: Apache-2.0

// `sluice work receive`: accepts keys for a queue over gRPC (sluice/workqueue/receiver.h). SIGTERM,
// SIGINT and SIGHUP shut it down once the calls in flight have completed.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/exit_code.h"
#include "cli/common/port_file.h"
#include "cli/common/signals.h"
#include "cli/common/terminal.h"
#include "cli/work/commands.h"
#include "env/posix/file_system.h"
#include "env/sleep.h"
#include "sluice/workqueue/listen_options.h"
#include "sluice/workqueue/open_queue.h"
#include "sluice/workqueue/receiver.h"

namespace sluice::cli {
namespace {

struct WorkReceiveFlags {
  workqueue::ListenOptions listen;
  std::string name;
  std::string port_file;
};

/// `address`: HOST:PORT.
Status WritePort(const std::string& file, std::string_view address) {
  if (file.empty()) return absl::OkStatus();
  env::PosixFileSystem files;
  return WritePortFile(files, file, address.substr(address.rfind(':') + 1));
}

CommandResult RunWorkReceive(const std::vector<std::string>& stores,
                             const WorkReceiveFlags& flags) {
  const env::SignalHandler signals = HandleSignals();
  SLUICE_ASSIGN_OR_RETURN(
      const auto open, workqueue::OpenQueue::Open(stores, workqueue::FolderStore::Missing::kCreate,
                                                  {.name = flags.name, .leaves_hints = true}));
  workqueue::ReceiverOptions options{.listen = flags.listen,
                                     .metrics = [&open] { return open->metrics().Text(); }};
  // Unlike a bucket, a folder does not limit the write rate of a key.
  const auto is_folder = [](const std::string& store) { return !store.starts_with("gs://"); };
  if (std::ranges::all_of(stores, is_folder)) options.write_interval = absl::ZeroDuration();
  SLUICE_ASSIGN_OR_RETURN(const auto receiver, workqueue::Receiver::Start(&open->queue(), options));
  if (const Status written = WritePort(flags.port_file, receiver->address()); !written.ok()) {
    return InvalidArgument("--port-file: {}", Message(written));
  }
  PrintLine("listening on {}", receiver->address());
  std::fflush(stdout);
  env::SleepFor(absl::InfiniteDuration(), signals.stop_token());
  receiver->Stop();
  return ExitCode::kOk;
}

}  // namespace

void AddWorkReceiveCommand(Registry& work, const std::vector<std::string>* stores) {
  auto* const flags = work.Make<WorkReceiveFlags>();
  CLI::App* const command = work.Add("receive", "Accept keys from producers over gRPC.",
                                     [stores, flags] { return RunWorkReceive(*stores, *flags); });
  workqueue::ListenOptions& listen = flags->listen;
  command->add_option("--listen", listen.address, "Address to listen on; port 0 picks a free port")
      ->capture_default_str()
      ->type_name("HOST:PORT");
  command->add_flag("--allow-plaintext-remote", listen.allow_plaintext_remote,
                    "Allow remote clients without TLS, such as behind a proxy");
  command->add_option("--tls-cert", listen.tls_cert, "Certificate chain (PEM)")->type_name("FILE");
  command->add_option("--tls-key", listen.tls_key, "Private key (PEM)")->type_name("FILE");
  command->add_option("--name", flags->name, "Queue name in metrics");
  command->add_option("--port-file", flags->port_file, "Write the port to this file when ready")
      ->type_name("FILE");
}

}  // namespace sluice::cli
