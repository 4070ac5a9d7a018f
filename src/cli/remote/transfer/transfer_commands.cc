// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/transfer/transfer_commands.h"

#include "base/names.h"
#include "cli/common/flags.h"
#include "cli/remote/transfer/task_export.h"

namespace sluice::cli {

void TransferCommands::AddTo(CLI::App* tasks) {
  export_ = tasks->add_subcommand(
      "export", "Write the waiting tasks of a queue to standard output, as JSON Lines.");
  export_
      ->add_option("--key", key_,
                   "Only tasks with this Sluice-Key, or with this HOST:PORT if they have none")
      ->check(&CheckNotEmpty);
  import_ = tasks->add_subcommand(
      "import", "Create the tasks of an export, which is read from standard input.");
  import_
      ->add_option("--rename-suffix", import_options_.rename_suffix,
                   "If the name of a task is reserved or taken, import it as ID-SUFFIX")
      ->type_name("SUFFIX")
      ->check(&CheckNotEmpty);
  import_->add_flag("--allow-running", import_options_.allows_running,
                    "Import into a running queue; repeating the import may then create duplicates");
  for (CLI::App* command : {export_, import_}) {
    command->add_option("QUEUE", queue_, "Q or projects/P/locations/L/queues/Q")->required();
    names_.AddLocationOptions(command);
    AddServerOption(command, &server_);
    command->footer("For Google's Cloud Tasks, use --server https://cloudtasks.googleapis.com.");
  }
}

CommandResult TransferCommands::Run() const {
  const std::string queue = names_.Queue(queue_);
  SLUICE_RETURN_IF_ERROR(QueueName::Parse(queue).status());
  return *export_ ? ExportTasks(server_, queue, key_)
                  : ImportTasks(server_, queue, import_options_);
}

}  // namespace sluice::cli
