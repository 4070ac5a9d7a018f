// SPDX-License-Identifier: Apache-2.0
#include "cli/serve/serve_help.h"

#include <vector>

#include "cli/common/help_text.h"
#include "config/option_table.h"

namespace sluice::cli {
namespace {

constexpr CommonFlag kCommonServeFlags[] = {
    {"listen", "Address to serve on"},
    {"data-dir", "Where data is stored"},
    {"in-memory", "Store nothing on disk, for tests"},
    {"config", "Settings and resources, in YAML"},
    {"queues", "Queues to create"},
    {"topics", "Topics to create"},
    {"project", "Project for --queues and --topics"},
    {"tls-cert", "Certificate chain for TLS"},
    {"tls-key", "Private key for TLS"},
    {"access-tokens", "File of client tokens; assign roles in --config"},
    {"backup-to", "Folder or bucket for scheduled backups"},
    {"journal", "Join a cluster on PostgreSQL or Kafka"},
    {"check", "Validate the settings and exit"},
};

constexpr FlagTopic kServeTopics[] = {
    {"General", "help check config log- shutdown- ui"},
    {"Network", "listen allow-plaintext- tls- http-"},
    {"Resources", "topics queues project location"},
    {"Storage and backups",
     "data-dir durability sweep-delay accept-log-loss backup- history- hold-"},
    {"Access control", "access-"},
    {"Deliveries", "dispatch- app-engine- firebase- tokens-"},
    {"Pub/Sub", "pubsub-"},
    {"Clusters and shards", "journal advertise cluster- shard"},
    {"Testing",
     "in-memory strict allow-remote-reset virtual-time enable-fault- fault- port-file ready-"},
    {"Limits", "limits-"},
};

}  // namespace

std::string ServeHelp(bool is_short) {
  std::vector<FlagHelp> flags = {{"help", "", "Print this text. -h prints only the common flags."},
                                 {"check", "",
                                  "Validate the settings and the files that they name, then exit. "
                                  "This is safe while a server is running."}};
  for (const config::Option& option : config::Options()) {
    flags.push_back({config::FlagName(option).substr(2),
                     std::string(option.kind == OptionKind::kSwitch ? "" : option.value_form),
                     std::string(option.help), option.default_value,
                     config::EnvironmentName(option)});
  }
  const std::string head = "Run the server.\n\nUsage: sluice serve [FLAG ...]\n";
  const std::string example =
      "\nExample:\n  sluice serve --queues mail:10/s --topics orders:billing\n";
  if (is_short) {
    return head + DescribeCommonFlags(flags, kCommonServeFlags) + example +
           "\n`sluice serve --help` lists all flags.\n";
  }
  return head + '\n' +
         WrapText("",
                  "Flags override the environment variables in brackets, which override the "
                  "configuration file. To give a list, separate its entries by commas or repeat "
                  "the flag.",
                  0) +
         example + DescribeAllFlags(flags, kServeTopics);
}

}  // namespace sluice::cli
