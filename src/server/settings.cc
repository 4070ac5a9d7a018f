// SPDX-License-Identifier: Apache-2.0
#include "server/settings.h"

#include <filesystem>

#include "api/pubsub/subscription_codec.h"
#include "config/header_options.h"
#include "config/messaging_rules.h"
#include "config/option_table.h"
#include "config/shard_rules.h"
#include "config/short_declarations.h"
#include "core/tasks/flows/queue_options.h"
#include "engine/recovery/backup.h"
#include "env/file_system.h"
#include "env/text_file.h"
#include "server/delivery_settings.h"
#include "server/memory_plan.h"
#include "server/node_tls.h"
#include "server/project_ids.h"

namespace sluice::server {
namespace {

constexpr std::size_t kHistoryBytesInMemory = 8u << 20;
constexpr std::size_t kDeadLettersInMemory = 10'000;
constexpr std::size_t kDeadLetterBytesInMemory = 256u << 20;

Status ApplyFlags(const FlagValues& flags, config::ServerOptions* options) {
  for (const auto& [key, value] : flags) {
    const config::Option* option = config::FindOption(key);
    SLUICE_CHECK(option != nullptr, "flags are made from the option table");
    if (const Status status = option->set(*options, value); !status.ok()) {
      return InvalidArgument("{}: {}", config::FlagName(*option), Message(status));
    }
  }
  return {};
}

/// Applies the file, the environment and the flags, in this order, to `options`.
StatusOr<config::ServerOptions> Overridden(config::ServerOptions options,
                                           const config::Config& file,
                                           const ReadVariable& read_variable,
                                           const FlagValues& flags) {
  SLUICE_RETURN_IF_ERROR(config::ApplySettings(file, &options));
  SLUICE_RETURN_IF_ERROR(config::ApplyEnvironment(read_variable, &options));
  SLUICE_RETURN_IF_ERROR(ApplyFlags(flags, &options));
  return options;
}

StatusOr<config::ServerOptions> FinalOptions(const config::Config& file,
                                             const ReadVariable& read_variable,
                                             const FlagValues& flags) {
  StatusOr<config::ServerOptions> options = Overridden({}, file, read_variable, flags);
  if (!options.ok()) return options;
  config::ServerOptions defaults =
      options->strict ? config::StrictDefaults() : config::ServerOptions();
  if (options->in_memory && !flags.contains("data_dir")) {
    defaults.limits.history_bytes_max = kHistoryBytesInMemory;
    defaults.limits.dead_letters_max = kDeadLettersInMemory;
    defaults.limits.dead_letter_bytes_max = kDeadLetterBytesInMemory;
  }
  const bool is_access_controlled = IsAccessControlled(options->access, file);
  defaults.access.require_act_as = is_access_controlled;
  // After DNS rebinding, a page has no credentials, and the certificate doesn't match its name.
  defaults.web.checks_browsers = options->tls_cert.empty() && !is_access_controlled;
  const MemoryPlan& memory = MemoryPlan::OfProcess();
  defaults.limits.in_flight_bytes_max = memory.in_flight_bytes;
  defaults.limits.flow_cache_bytes = memory.flow_cache_bytes;
  defaults.message_limits.all_unwritten_bytes_max = memory.unwritten_bytes;
  defaults.message_limits.pull_bytes_max = memory.pull_bytes;
  options = Overridden(std::move(defaults), file, read_variable, flags);
  if (!options.ok()) return options;
  options->message_limits.push_bytes_max = options->limits.in_flight_bytes_max;
  options->message_limits.is_one_at_a_time = &api::IsOneAtATime;
  return options;
}

/// The container image sets the variable, so its users may not know that it overrides their file.
/// Refuses a first start that would bypass the file's directory, and otherwise adds a warning.
Status CheckOverriddenDataDir(const env::FileSystem& files, Settings* settings) {
  config::ServerOptions of_file;
  const std::string& used = settings->options.data_dir;
  of_file.data_dir = used;
  IgnoreError(config::ApplySettings(settings->config, &of_file), "the file has been accepted");
  const auto normal = [](const std::string& path) {
    std::error_code ignored;
    return (std::filesystem::absolute(path, ignored) / "").lexically_normal();
  };
  if (normal(of_file.data_dir) == normal(used)) return {};
  if (std::error_code ignored; std::filesystem::equivalent(of_file.data_dir, used, ignored))
    return {};
  // The file's directory is probably a volume, and the variable's would end with the container.
  const config::ServerOptions& options = settings->options;
  const bool has_data_elsewhere = options.cluster.is_on() || options.backup.restore_if_empty;
  if (!has_data_elsewhere && files.Stat(of_file.data_dir).ok() &&
      absl::IsNotFound(files.Stat(env::JoinPath(used, engine::kLogDirName)).status())) {
    return InvalidArgument(
        "{}: data_dir is {}, but the variable SLUICE_DATA_DIR names {}, which has no data; make "
        "them agree, or choose a directory with --data-dir",
        options.config, of_file.data_dir, used);
  }
  settings->config.notes.push_back(
      {.text = fmt::format("{0}: data_dir is {1}, but the variable SLUICE_DATA_DIR overrides it, "
                           "so the data is in {2}. To use {1}, stop the server, move the data "
                           "there, and set the variable to {1}. To keep {2}, make sure that it is "
                           "on a persistent volume, and remove data_dir from the file",
                           settings->options.config, of_file.data_dir, used)});
  return {};
}

/// Declarations are parsed without strict mode, in which a subscription expires by default.
void UseGooglesExpiration(config::MessagingDeclarations* declared) {
  for (config::SubscriptionDeclaration& each : declared->subscriptions) {
    if (!each.has_expiration_policy) each.config.expiration = core::kExpirationDefault;
  }
}

Status LoadShardSettings(env::FileSystem& files, Settings* settings) {
  config::ServerOptions& options = settings->options;
  SLUICE_RETURN_IF_ERROR(config::CheckShards(settings->config, options));
  if (!options.shard.is_on()) return {};
  // A handler verifies the tokens of all shards against one issuer.
  if (options.tokens_issuer.empty()) {
    options.tokens_issuer = fmt::format("{}://{}", options.tls_cert.empty() ? "http" : "https",
                                        settings->config.shards.shards.back().addresses.front());
  }
  const std::string& path = options.shard.secret_file;
  const auto text = env::ReadTextFile(files, path, front::sharding::kSecretFileBytesMax);
  const auto secrets = text.ok() ? front::sharding::ShardSecrets::Parse(*text) : text.status();
  if (!secrets.ok()) {
    return InvalidArgument("shards.secret_file {}: {}", path, Message(secrets.status()));
  }
  settings->shard_secrets = *secrets;
  return TlsBetweenNodes(options).status();
}

}  // namespace

StatusOr<Settings> LoadSettings(const FlagValues& flags, const ReadVariable& read_variable,
                                env::FileSystem& files) {
  // Environment and flags are read twice: first for the name of the file, then to override its
  // values.
  SLUICE_ASSIGN_OR_RETURN(const config::ServerOptions above_file,
                          Overridden({}, {}, read_variable, flags));

  Settings settings;
  if (!above_file.config.empty()) {
    const StatusOr<std::string> text =
        env::ReadTextFile(files, above_file.config, config::kConfigBytesMax);
    if (!text.ok()) {
      return InvalidArgument("configuration file {}: {}", above_file.config,
                             Message(text.status()));
    }
    const auto resolve = [&](const config::Config& file) {
      return FinalOptions(file, read_variable, flags).value_or(above_file);  // errors: see below
    };
    SLUICE_ASSIGN_OR_RETURN(settings.config,
                            config::ParseConfig(*text, above_file.config, resolve));
  }
  SLUICE_ASSIGN_OR_RETURN(settings.options, FinalOptions(settings.config, read_variable, flags));
  // A data directory on the command line overrides in_memory of the file.
  if (flags.contains("data_dir")) {
    settings.options.in_memory = false;
  } else if (!settings.options.in_memory) {
    SLUICE_RETURN_IF_ERROR(CheckOverriddenDataDir(files, &settings));
  }
  config::Config& config = settings.config;
  SLUICE_RETURN_IF_ERROR(
      config::AddShortDeclarations(settings.options, &config.queues, &config.messaging));
  SLUICE_RETURN_IF_ERROR(config::AddEmulatorDeclarations(read_variable, &config.messaging));
  if (settings.options.strict) UseGooglesExpiration(&config.messaging);
  SLUICE_RETURN_IF_ERROR(LoadShardSettings(files, &settings));
  SLUICE_RETURN_IF_ERROR(config::CheckOptions(settings.options));
  SLUICE_ASSIGN_OR_RETURN(settings.delivery, LoadDeliverySettings(settings.options, read_variable));
  if (settings.is_access_controlled()) {
    // Reading a kept response needs a permission of its own, but any receiver can read a result.
    settings.delivery.transfer.keeps_private_responses = true;
    settings.delivery.transfer.allows_private_results = false;
  }
  SLUICE_RETURN_IF_ERROR(config::CheckAccessOptions(settings.options.access));
  SLUICE_RETURN_IF_ERROR(CheckDeclaredProjectIds(config, settings.options));
  SLUICE_RETURN_IF_ERROR(
      config::CheckQueues(settings.config, settings.options.limits, settings.options.strict));
  SLUICE_RETURN_IF_ERROR(config::CheckMessaging(settings.config.messaging, settings.options.pubsub,
                                                Compatibility(settings.options.strict)));
  if (settings.is_access_controlled() && config.bindings.empty()) {
    return InvalidArgument(
        "access.bindings: the configuration file has none, so every request would be denied; add a "
        "binding that gives at least one member the role admin");
  }
  return settings;
}

std::vector<std::string> Differences(const config::ServerOptions& running,
                                     const config::ServerOptions& wanted) {
  std::vector<std::string> keys;
  for (const config::Option& option : config::Options()) {
    if (option.key == "project" || option.key == "location") continue;  // part of the declarations
    if (option.show(running) != option.show(wanted)) keys.emplace_back(option.key);
  }
  return keys;
}

void OmitChosenDifferences(const Settings& settings, telemetry::CompatibilityLog* log) {
  if (!settings.options.delivery.signing_secrets.empty()) log->Omit("signature");
  for (const config::QueueDeclaration& queue : settings.config.queues) {
    if (core::HasOptionHeader(config::WithHeaderOptions(queue.header_overrides(), queue.options)))
      log->Omit("sluice-headers");
  }
}

void LogNotes(const config::Config& file, const Compatibility& compatibility,
              telemetry::Logger& log) {
  for (const config::Note& note : file.notes) {
    // The results do not matter: the file has been accepted.
    switch (note.kind) {
      case config::Note::Kind::kIgnored:
        log.Warn("setting_ignored", {{"reason", note.text}});
        break;
      case config::Note::Kind::kMisread:
        log.Warn("setting_misread", {{"reason", note.text}});
        break;
      case config::Note::Kind::kWouldRefuse:
        static_cast<void>(compatibility.Refuse(note.rule, InvalidArgument("{}", note.text)));
        break;
      case config::Note::Kind::kWouldDiffer:
        static_cast<void>(compatibility.Follow(note.rule, note.text));
        break;
    }
  }
}

}  // namespace sluice::server
