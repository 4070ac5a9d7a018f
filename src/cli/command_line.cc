// SPDX-License-Identifier: Apache-2.0
#include "cli/command_line.h"

#include <fmt/format.h>

#include <fcntl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "base/printable.h"
#include "cli/common/admin_client.h"
#include "cli/common/exit_code.h"
#include "cli/common/help_text.h"
#include "cli/common/output.h"
#include "cli/common/registry.h"
#include "cli/common/signals.h"
#include "cli/common/terminal.h"
#include "cli/consume/consume.h"
#include "cli/literal_arguments.h"
#include "cli/remote/commands.h"
#include "cli/serve/commands.h"
#include "cli/sink/sink.h"
#include "cli/suggestion.h"
#include "cli/version.h"
#include "cli/work/commands.h"

namespace sluice::cli {
namespace {

std::string VersionLine() { return fmt::format("sluice {} ({})", kVersion, kCommit); }

void AddVersionCommand(Registry& registry) {
  registry.Add("version", "Print the version and the commit it was built from.", [] {
    fmt::print("{}\n", VersionLine());
    return ExitCode::kOk;
  });
}

// The headings of the program's help.
constexpr const char* kServerHeading = "Server";
constexpr const char* kTasksHeading = "Tasks and jobs";
constexpr const char* kMessagesHeading = "Messages";
constexpr const char* kWorkersHeading = "Workers";
constexpr const char* kOtherHeading = "Other";

struct CommandModule {
  void (*add)(Registry&);
  const char* heading;
};

/// The help and the error messages list the commands in this order.
constexpr CommandModule kCommandModules[] = {
    {&AddServeCommand, kServerHeading},
    {&AddVersionCommand, kOtherHeading},
    {&AddBackupCommand, kServerHeading},
    {&AddRestoreCommand, kServerHeading},
    {&AddExplainCommand, kOtherHeading},
    {&AddQueueCommands, kTasksHeading},
    {&AddTaskCommands, kTasksHeading},
    {&AddKeyCommands, kTasksHeading},
    {&AddJobCommands, kTasksHeading},
    {&AddTopicCommands, kMessagesHeading},
    {&AddSubscriptionCommands, kMessagesHeading},
    {&AddMessageCommands, kMessagesHeading},
    {&AddConsumeCommand, kWorkersHeading},
    {&AddWaitCommand, kOtherHeading},
    {&AddWorkCommands, kWorkersHeading},
    {&AddTokenCommands, kServerHeading},
    {&AddSecretCommands, kServerHeading},
    {&AddClusterCommands, kServerHeading},
    {&AddShardsCommand, kServerHeading},
    {&AddSinkCommand, kTasksHeading},
};

void AddAllCommands(Registry& registry) {
  std::size_t added = 0;
  for (const CommandModule& each : kCommandModules) {
    each.add(registry);
    // The heading is set afterwards, because the verbs of a group would inherit it.
    const std::vector<CLI::App*> commands = registry.commands();
    for (; added < commands.size(); ++added) commands[added]->group(each.heading);
  }
}

/// A process may be started with closed standard streams. The next file that it opened would get
/// their descriptor, and be read or written in their place.
void OpenStandardStreams() {
  for (const int file : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(file, F_GETFD) >= 0) continue;
    // This is the lowest free descriptor. Reads from such an input fail, as they should.
    static_cast<void>(open("/dev/null", O_WRONLY));
  }
}

/// Reports incomplete output, so that a script does not use it.
int FailOutput(const std::error_code& error) {
  std::fprintf(stderr, "sluice: standard output: %s\n", error.message().c_str());
  return static_cast<int>(ExitCode::kFailure);
}

/// Help and version also end parsing, but are not failures unless a word is unknown: the parser
/// reads `-host` as `-h` and more.
int FailParse(CLI::App& app, const CLI::ParseError& error,
              const std::vector<std::string>& arguments) {
  app.failure_message([&arguments](const CLI::App* failed, const CLI::Error& why) {
    const std::string unknown = UnknownWord(*failed, arguments);
    return fmt::format("sluice: {}\nRun with --help for more information.\n",
                       Printable(unknown.empty() ? why.what() : unknown));
  });
  const int code =
      HasUnknownWord(app, arguments) ? app.exit(CLI::ExtrasError(arguments)) : app.exit(error);
  return static_cast<int>(code == 0 ? ExitCode::kOk : ExitCode::kUsage);
}

std::string DescribeCommands(const Registry& registry) {
  constexpr std::size_t kNameColumns = 17;
  std::string help = WrapText("", registry.parser()->get_description(), 0) +
                     "\nUsage: sluice COMMAND [ARGUMENT ...]\n\nSubcommands:\n";
  for (const char* heading :
       {kServerHeading, kTasksHeading, kMessagesHeading, kWorkersHeading, kOtherHeading}) {
    help += fmt::format(" {}:\n", heading);
    for (const CLI::App* command : registry.commands()) {
      if (command->get_group() != heading) continue;
      help += WrapText("  " + command->get_name(), command->get_description(), kNameColumns);
    }
  }
  return help +
         "\n`sluice COMMAND --help` describes a command, and --version prints the version.\n";
}

/// Requires: all commands are added, because a later one would inherit the program's formatter.
void SetHelp(const Registry& registry, bool is_short) {
  for (const StandaloneCommand& command : registry.standalone()) {
    command.parser->formatter_fn(
        [help = command.help, is_short](const auto&...) { return help(is_short); });
  }
  registry.parser()->formatter_fn(
      [&registry](const auto&...) { return DescribeCommands(registry); });
}

CommandResult RunParsedCommand(const Registry& registry) {
  try {
    return registry.RunParsed();
  } catch (const nlohmann::json::type_error& error) {  // a nested field of Google's resources
    return NotSluice("the other side", error.what());
  }
}

/// Runs the parsed command, and prints its error.
int RunAndPrintError(const Registry& registry) {
  try {
    const CommandResult result = RunParsedCommand(registry);
    const ExitCode code = result.ok() ? *result : Fail(result.status());
    FlushOutput();
    return static_cast<int>(code);
  } catch (const std::system_error& error) {  // from the output
    return FailOutput(error.code());
  }
}

}  // namespace

int RunCommandLine(int argc, char** argv) {
  OpenStandardStreams();
  PrepareInterruptedExit();
  // Debian builds abseil with deadlock detection, which is slow: gRPC locks a dozen of its mutexes
  // for each call, in clients and servers.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  CLI::App app(
      "Sluice: durable task queues and messaging, with the Cloud Tasks, Pub/Sub and Cloud "
      "Scheduler APIs.",
      "sluice");
  app.set_version_flag("--version", VersionLine());
  app.require_subcommand(1);
  Registry registry(&app);
  AddAllCommands(registry);
  SetHelp(registry,
          /*is_short=*/std::find(argv, argv + argc, std::string_view("--help")) == argv + argc);
  for (const StandaloneCommand& command : registry.standalone()) {
    if (command.bypasses_parser && argc > 1 && command.parser->get_name() == argv[1])
      return static_cast<int>(command.run({argv + 2, argv + argc}));
  }
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  try {
    ParseLiterally(app, arguments);
  } catch (const CLI::ParseError& error) {
    return FailParse(app, error, arguments);
  }
  for (const StandaloneCommand& command : registry.standalone()) {
    if (!command.bypasses_parser && command.parser->parsed())
      return static_cast<int>(command.run({argv + 2, argv + argc}));
  }
  return RunAndPrintError(registry);
}

}  // namespace sluice::cli
