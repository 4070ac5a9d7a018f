// SPDX-License-Identifier: Apache-2.0
#include "cli/command_line.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fcntl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <map>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "base/printable.h"
#include "cli/common/admin_client.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/help_text.h"
#include "cli/common/output.h"
#include "cli/common/short_names.h"
#include "cli/consume/consume.h"
#include "cli/remote/backup.h"
#include "cli/remote/cluster.h"
#include "cli/remote/dead_letters.h"
#include "cli/remote/explain.h"
#include "cli/remote/jobs.h"
#include "cli/remote/keys.h"
#include "cli/remote/messages.h"
#include "cli/remote/queues.h"
#include "cli/remote/shards.h"
#include "cli/remote/subscriptions.h"
#include "cli/remote/task_bulk.h"
#include "cli/remote/task_history.h"
#include "cli/remote/tasks.h"
#include "cli/remote/topics.h"
#include "cli/remote/transfer/transfer_commands.h"
#include "cli/remote/wait.h"
#include "cli/serve/restore.h"
#include "cli/serve/secret.h"
#include "cli/serve/serve.h"
#include "cli/serve/serve_help.h"
#include "cli/serve/token.h"
#include "cli/sink/sink.h"
#include "cli/sink/sink_help.h"
#include "cli/suggestion.h"
#include "cli/version.h"
#include "cli/work/work.h"
#include "config/option_table.h"

namespace sluice::cli {
namespace {

/// The values of the flags of `serve`, by option key.
struct ServeFlags {
  std::map<std::string_view, std::string> values;
  std::map<std::string_view, std::vector<std::string>> lists;
  std::map<std::string_view, CLI::Option*> flags;

  FlagValues Given() {
    FlagValues given;
    for (const auto& [key, flag] : flags) {
      if (flag->count() == 0) continue;
      const auto list = lists.find(key);
      given[key] =
          list == lists.end() ? values[key] : fmt::format("{}", fmt::join(list->second, ","));
    }
    return given;
  }
};

void AddServeFlags(CLI::App* serve, ServeFlags* out) {
  for (const config::Option& option : config::Options()) {
    const std::string name = config::FlagName(option);
    CLI::Option* flag = nullptr;
    switch (option.kind) {
      case OptionKind::kSwitch:
        flag = serve->add_flag(name, out->values[option.key], "");
        break;
      case OptionKind::kList:
        flag = serve->add_option(name, out->lists[option.key])->allow_extra_args(false);
        break;
      case OptionKind::kValue:
        flag = serve->add_option(name, out->values[option.key]);
        break;
    }
    if (option.kind != OptionKind::kSwitch) {
      flag->type_name(std::string(option.value_form));
    }
    out->flags[option.key] = flag;
  }
  serve->get_option("--data-dir")->excludes(serve->get_option("--in-memory"));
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

/// Each command appears below the first heading that names it, or else below the last.
std::string DescribeCommands(const CLI::App& app) {
  constexpr std::pair<std::string_view, std::string_view> kGroups[] = {
      {"Server", " serve backup restore cluster shards token secret "},
      {"Tasks and jobs", " queues tasks keys jobs sink "},
      {"Messages", " topics subscriptions publish pull "},
      {"Workers", " consume work "},
      {"Other", ""}};
  constexpr std::size_t kNameColumns = 17;
  std::string help = WrapText("", app.get_description(), 0) +
                     "\nUsage: sluice COMMAND [ARGUMENT ...]\n\nSubcommands:\n";
  auto left = app.get_subcommands([](const CLI::App*) { return true; });
  for (const auto& group : kGroups) {
    help += fmt::format(" {}:\n", group.first);
    std::erase_if(left, [&](const CLI::App* command) {
      const std::string& name = command->get_name();
      if (!group.second.empty() && group.second.find(' ' + name + ' ') == std::string_view::npos)
        return false;
      help += WrapText("  " + name, command->get_description(), kNameColumns);
      return true;
    });
  }
  return help +
         "\n`sluice COMMAND --help` describes a command, and --version prints the version.\n";
}

/// Requires: all commands are added, because a later one would inherit the formatter of `app`.
void SetHelp(CLI::App* app, bool is_short) {
  app->get_subcommand("serve")->formatter_fn(
      [is_short](const auto&...) { return ServeHelp(is_short); });
  app->get_subcommand("sink")->formatter_fn(
      [is_short](const auto&...) { return SinkHelp(is_short); });
  app->formatter_fn([app](const auto&...) { return DescribeCommands(*app); });
}

std::string VersionLine() { return fmt::format("sluice {} ({})", kVersion, kCommit); }

/// All subcommands except sink.
class Commands {
 public:
  /// This must outlive the parser.
  void AddTo(CLI::App* app) {
    serve_ = app->add_subcommand("serve", "Run the server.");
    serve_->add_flag("--check", is_check_);
    AddServeFlags(serve_, &serve_flags_);
    version_ =
        app->add_subcommand("version", "Print the version and the commit it was built from.");
    backup_ = app->add_subcommand("backup", "Back up a running server.");
    backup_
        ->add_option("DIR", backup_dir_,
                     "A new directory on the server's machine, or the bucket of its backup.to")
        ->required();
    restore_.AddTo(app);
    explain_ = app->add_subcommand("explain",
                                   "Explain why a task, a queue, a message or a job is waiting.");
    explain_
        ->add_option(
            "NAME", explained_,
            "queues/Q, queues/Q/tasks/T, subscriptions/S, topics/T, jobs/J, or a full name")
        ->required();
    names_.AddLocationOptions(explain_);
    explain_->add_option("MESSAGE_ID", message_, "A message in the subscription");
    AddJsonFlag(explain_, &explains_as_json_);
    for (CLI::App* command : {backup_, explain_}) AddServerOption(command, &server_);
    queues_.AddTo(app);
    CLI::App* tasks =
        app->add_subcommand("tasks", "Create, list, show, run, delete, export and import tasks.");
    tasks->require_subcommand(1);
    tasks_.AddTo(tasks);
    history_.AddTo(tasks);
    bulk_.AddTo(tasks);
    transfer_.AddTo(tasks);
    dead_letters_.AddTo(tasks);
    keys_.AddTo(app);
    jobs_.AddTo(app);
    topics_.AddTo(app);
    subscriptions_.AddTo(app);
    publish_.AddTo(app);
    pull_.AddTo(app);
    consume_.AddTo(app);
    wait_.AddTo(app);
    work_.AddTo(app);
    token_.AddTo(app);
    secret_.AddTo(app);
    cluster_.AddTo(app);
    shards_.AddTo(app);
  }

  [[nodiscard]] bool is_serve() const { return serve_->parsed(); }
  ExitCode RunServer() { return (is_check_ ? CheckServe : Serve)(serve_flags_.Given()); }

  /// Runs the parsed command, which is not serve. May throw std::system_error from fmt::print.
  CommandResult Run() {
    if (*backup_) return Backup(server_, backup_dir_);
    if (restore_.is_chosen()) return restore_.Run();
    if (*explain_)
      return Explain(server_, names_.Resource(explained_), message_, explains_as_json_);
    if (queues_.is_chosen()) return queues_.Run();
    if (tasks_.is_chosen()) return tasks_.Run();
    if (history_.is_chosen()) return history_.Run();
    if (bulk_.is_chosen()) return bulk_.Run();
    if (transfer_.is_chosen()) return transfer_.Run();
    if (dead_letters_.is_chosen()) return dead_letters_.Run();
    if (keys_.is_chosen()) return keys_.Run();
    if (jobs_.is_chosen()) return jobs_.Run();
    if (topics_.is_chosen()) return topics_.Run();
    if (subscriptions_.is_chosen()) return subscriptions_.Run();
    if (publish_.is_chosen()) return publish_.Run();
    if (pull_.is_chosen()) return pull_.Run();
    if (consume_.is_chosen()) return consume_.Run();
    if (wait_.is_chosen()) return wait_.Run();
    if (work_.is_chosen()) return work_.Run();
    if (token_.is_chosen()) return token_.Run();
    if (secret_.is_chosen()) return secret_.Run();
    if (cluster_.is_chosen()) return cluster_.Run();
    if (shards_.is_chosen()) return shards_.Run();
    if (*version_) fmt::print("{}\n", VersionLine());
    return ExitCode::kOk;
  }

 private:
  CLI::App* serve_ = nullptr;
  CLI::App* version_ = nullptr;
  CLI::App* backup_ = nullptr;
  CLI::App* explain_ = nullptr;
  ServeFlags serve_flags_;
  RestoreCommand restore_;
  bool is_check_ = false;
  std::string server_;
  std::string backup_dir_;
  std::string explained_;
  std::string message_;
  bool explains_as_json_ = false;
  ShortNames names_;
  QueueCommands queues_;
  TaskCommands tasks_;
  HistoryCommands history_;
  BulkCommands bulk_;
  TransferCommands transfer_;
  DeadLetterCommands dead_letters_;
  KeyCommands keys_;
  JobCommands jobs_;
  TopicCommands topics_;
  SubscriptionCommands subscriptions_;
  PublishCommand publish_;
  PullCommand pull_;
  ConsumeCommand consume_;
  WaitCommand wait_;
  WorkCommands work_;
  TokenCommands token_;
  SecretCommands secret_;
  ClusterCommands cluster_;
  ShardsCommand shards_;
};

}  // namespace

int RunCommandLine(int argc, char** argv) {
  OpenStandardStreams();
  // Debian builds abseil with deadlock detection, which is slow: gRPC locks a dozen of its mutexes
  // for each call, in clients and servers.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  Commands commands;
  CLI::App app(
      "Sluice: durable task queues and messaging, with the Cloud Tasks, Pub/Sub and Cloud "
      "Scheduler APIs.",
      "sluice");
  app.set_version_flag("--version", VersionLine());
  app.require_subcommand(1);
  commands.AddTo(&app);
  app.add_subcommand("sink", "Create tasks from a stream of records.");
  SetHelp(&app,
          /*is_short=*/std::find(argv, argv + argc, std::string_view("--help")) == argv + argc);
  if (argc > 1 && std::string_view(argv[1]) == "sink") {
    // Its keys have dots, which the parser would interpret as subcommands.
    return static_cast<int>(Sink({argv + 2, argv + argc}));
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return FailParse(app, error, {argv + 1, argv + argc});
  }
  // A server ignores errors of standard output.
  if (commands.is_serve()) return static_cast<int>(commands.RunServer());
  ExitCode code = ExitCode::kOk;
  try {
    const CommandResult result = commands.Run();
    code = result.ok() ? *result : Fail(result.status());
  } catch (const std::system_error& error) {  // from fmt::print
    return FailOutput(error.code());
  } catch (
      const nlohmann::json::type_error& error) {  // a nested field of one of Google's resources
    code = Fail(NotSluice("the other side", error.what()));
  }
  if (std::fflush(stdout) != 0) return FailOutput({errno, std::generic_category()});
  return static_cast<int>(code);
}

}  // namespace sluice::cli
