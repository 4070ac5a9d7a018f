// SPDX-License-Identifier: Apache-2.0
#include "server/settings.h"

#include "config/messaging_rules.h"
#include "config/option_table.h"
#include "config/short_declarations.h"
#include "env/file_system.h"
#include "server/delivery_settings.h"

namespace sluice::server {
namespace {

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

}  // namespace

StatusOr<Settings> LoadSettings(const FlagValues& flags, const ReadVariable& read_variable,
                                env::FileSystem& files) {
  // Environment and flags are read twice: first for the name of the file, then to override its
  // values.
  config::ServerOptions above_file;
  SLUICE_RETURN_IF_ERROR(config::ApplyEnvironment(read_variable, &above_file));
  SLUICE_RETURN_IF_ERROR(ApplyFlags(flags, &above_file));

  Settings settings;
  if (!above_file.config.empty()) {
    const StatusOr<std::string> text =
        env::ReadFile(files, above_file.config, config::kConfigBytesMax);
    if (!text.ok()) {
      return InvalidArgument("configuration file {}: {}", above_file.config,
                             Message(text.status()));
    }
    SLUICE_ASSIGN_OR_RETURN(settings.config, config::ParseConfig(*text, above_file.config));
  }
  const auto override_defaults = [&]() -> Status {
    SLUICE_RETURN_IF_ERROR(config::ApplySettings(settings.config, &settings.options));
    SLUICE_RETURN_IF_ERROR(config::ApplyEnvironment(read_variable, &settings.options));
    return ApplyFlags(flags, &settings.options);
  };
  SLUICE_RETURN_IF_ERROR(override_defaults());
  if (settings.options.strict) {
    settings.options = config::StrictDefaults();
    SLUICE_RETURN_IF_ERROR(override_defaults());
  }
  // A data directory on the command line overrides in_memory of the file.
  if (flags.contains("data_dir")) settings.options.in_memory = false;
  config::Config& config = settings.config;
  SLUICE_RETURN_IF_ERROR(
      config::AddShortDeclarations(settings.options, &config.queues, &config.messaging));
  SLUICE_RETURN_IF_ERROR(config::AddEmulatorDeclarations(read_variable, &config.messaging));
  SLUICE_RETURN_IF_ERROR(config::CheckOptions(settings.options));
  SLUICE_ASSIGN_OR_RETURN(settings.delivery, LoadDeliverySettings(settings.options, read_variable));
  SLUICE_RETURN_IF_ERROR(config::CheckAccessOptions(settings.options.access));
  SLUICE_RETURN_IF_ERROR(config::CheckQueues(settings.config, settings.options.limits));
  SLUICE_RETURN_IF_ERROR(config::CheckMessaging(settings.config.messaging, settings.options.pubsub,
                                                Compatibility(settings.options.strict)));
  if (settings.is_access_controlled() && config.bindings.empty()) {
    return InvalidArgument(
        "access.bindings: the configuration file has none, so every request would be denied; "
        "bind at least one member to the role admin");
  }
  return settings;
}

std::vector<std::string> Differences(const config::ServerOptions& running,
                                     const config::ServerOptions& wanted) {
  std::vector<std::string> keys;
  for (const config::Option& option : config::Options()) {
    if (option.show(running) != option.show(wanted)) keys.emplace_back(option.key);
  }
  return keys;
}

}  // namespace sluice::server
