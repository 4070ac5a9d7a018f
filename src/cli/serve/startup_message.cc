// SPDX-License-Identifier: Apache-2.0
#include "cli/serve/startup_message.h"

#include <fmt/ranges.h>

#include <vector>

#include "absl/strings/str_replace.h"
#include "base/counted.h"
#include "cli/version.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kDefaultAddress = "127.0.0.1:8085";  // of the commands

std::string DataSentence(const StartupInfo& input) {
  const config::ServerOptions& options = *input.options;
  if (options.in_memory) return "in memory: nothing survives when the server stops";
  if (options.cluster.is_on()) {
    return fmt::format("{} (node {} of the cluster \"{}\" on {})", options.data_dir,
                       config::AdvertisedAddress(options).ToString(), options.cluster.name,
                       options.cluster.journal);
  }
  if (input.is_data_dir_in_memory) {
    return fmt::format("{} (on a file system in memory: the data lasts until the machine restarts)",
                       options.data_dir);
  }
  const bool is_sync = options.durability == log::Durability::kSync;
  return fmt::format("{} ({})", options.data_dir,
                     is_sync ? "durability sync: confirmed writes survive a power failure"
                             : "durability os: a power failure may lose up to a second of writes");
}

std::string AccessSentence(const StartupInfo& input) {
  if (!input.is_access_controlled) return "open: any client that reaches the port has full access";
  const config::AccessOptions& access = input.options->access;
  std::vector<std::string_view> methods;
  if (!access.tokens.empty()) methods.emplace_back("tokens");
  if (!access.client_ca.empty()) methods.emplace_back("client certificates");
  if (!access.issuers.empty()) methods.emplace_back("tokens from trusted issuers");
  return fmt::format("by role; authentication: {}{}",
                     methods.empty() ? "none" : fmt::format("{}", fmt::join(methods, ", ")),
                     access.iam_policies ? "; access policies set through the API also apply" : "");
}

void AppendExamples(const StartupInfo& input, std::string* text) {
  const std::string& address = input.addresses->front();
  *text += "\nThree things to try, in another terminal:\n";
  const bool has_tls = !input.options->tls_cert.empty();
  if (address != kDefaultAddress || has_tls) {
    *text += fmt::format("     export SLUICE_SERVER={}{}\n", has_tls ? "https://" : "", address);
  }
  if (input.is_source_tree) {  // These commands are from the README.
    *text += R"(     export PATH="$PWD/build:$PATH" SLUICE_PROJECT=demo
  1. Start a receiver, and send it a task:
       python3 docs/examples/receiver.py &
       sluice tasks create orders http://127.0.0.1:9000/orders --body hello
  2. Publish a message, and handle it with a command:
       sluice publish demo-signups Ann
       sluice consume demo-welcome --until-empty -- xargs echo Welcome,
  3. Watch webhooks reach two customers while a third is down:
       make demo

)";
    return;
  }
  *text += R"(  1. Publish a message and receive it:
       sluice topics create orders
       sluice subscriptions create worker --topic orders
       sluice publish orders hello
       sluice pull worker --ack
  2. Create a task, an HTTP request that its queue sends:
       sluice queues create mail
       sluice tasks create mail http://127.0.0.1:9000/hello
  3. See why it has not succeeded yet:
       sluice tasks list mail
       sluice explain queues/mail

)";
}

}  // namespace

std::string RecoverySentence(const log::RecoveryReport& report) {
  if (report.frames_replayed == 0 && report.end == log::kBeginning) {
    return "new data directory, nothing to recover";
  }
  // The log cannot tell us how the last run ended. The server also seals it whenever it is idle, so
  // it can look the same after `kill -9` as after a normal shutdown.
  std::string text = fmt::format("existing data opened; {} ({} bytes) replayed from the log",
                                 Counted(report.frames_replayed, "write"), report.bytes_replayed);
  if (report.bytes_cut > 0) {
    text += fmt::format(
        "; {} bytes of unfinished writes were discarded, which is normal after a crash or a power "
        "failure ({})",
        report.bytes_cut, report.cut_reason);
  }
  return text;
}

std::string StartupMessage(const StartupInfo& input) {
  const config::ServerOptions& options = *input.options;
  std::string text = fmt::format("sluice {}\n", kVersion);
  const bool has_tls = !options.tls_cert.empty();
  for (const std::string& address : *input.addresses) {
    text += fmt::format("  listening  {} (gRPC and HTTP, {})\n", address,
                        has_tls ? "TLS" : "plain text");
  }
  text += fmt::format("  access     {}\n", AccessSentence(input));
  if (input.is_access_controlled && !options.access.require_act_as) {
    text +=
        "  access     warning: senders can get tokens of any service account, because "
        "access.require_act_as is false\n";
  }
  if (options.ui != config::UiMode::kOff) {
    text += fmt::format("  console    {}://{}/ui/\n", has_tls ? "https" : "http",
                        input.addresses->front());
  }
  text += fmt::format("  data       {}\n", DataSentence(input));
  if (options.shard.is_on()) {
    text += fmt::format("  shard      {}; run `sluice shards` to see whether it is ready\n",
                        options.shard.name);
  }
  if (!options.in_memory) {
    text += fmt::format("  recovery   {}\n", RecoverySentence(*input.recovery));
    for (const std::string& warning : input.recovery->warnings) {
      text += fmt::format("  recovery   warning: {}\n", warning);
    }
  }
  // A node of a cluster or a new shard applies its declarations later, and logs that.
  if (!options.cluster.is_on() && !options.shard.is_on() &&
      (!options.config.empty() || !options.queues.empty())) {
    text += fmt::format("  queues     {}{}\n", input.queue_summary,
                        options.config.empty() ? "" : fmt::format(" ({})", options.config));
  }
  if (options.hold_deliveries)
    text +=
        "  deliveries held: no tasks or pushes are sent until you restart without "
        "--hold-deliveries\n";
  if (options.virtual_time) {
    text += "  time       virtual: only POST /admin/v1/time:run and time:advance move the clock\n";
  }
  if (options.enable_fault_injection) {
    text += "  faults     can be injected by POST /admin/v1/faults\n";
  }
  if (options.dispatch_skip_tls_verification) {
    text += "  targets    warning: their TLS certificates are NOT verified\n";
  }
  if (input.has_examples) AppendExamples(input, &text);
  return text;
}

std::string ReadyLine(std::string_view address) {
  return fmt::format("sluice: ready on {}\n", address);
}

std::string ReadyMessage(std::string_view text, std::uint16_t port) {
  if (text.empty()) return "";
  return absl::StrReplaceAll(std::string(text), {{"{port}", std::to_string(port)}}) + "\n";
}

std::string StandbyLine(std::string_view address) {
  return fmt::format("sluice: standby on {}\n", address);
}

}  // namespace sluice::cli
