// SPDX-License-Identifier: Apache-2.0

// `sluice backup DIR`: asks a running server to write a backup.

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "base/bucket_url.h"
#include "cli/common/admin_client.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/terminal.h"
#include "cli/remote/commands.h"
#include "responses/server.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kBackupPathAdvice =
    "; the server must be able to create this folder (with the Debian package, use "
    "/var/lib/sluice-backups/NAME)";

struct BackupFlags {
  std::string server;
  std::string dir;
};

/// `dir` may be relative to the current directory. The server must run on this machine.
CommandResult Backup(const std::string& server, const std::string& dir) {
  const bool is_bucket = BucketUrl::IsMeant(dir);
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(dir, error);
  if (dir.empty() || error) return InvalidArgument("invalid directory name \"{}\"", dir);
  AdminRequest request;
  request.server = server;
  request.path = "/admin/v1/backup";
  const std::string path = is_bucket ? dir : absolute.lexically_normal().string();
  request.json_body = BodyOf(requests::WriteBackup{.dir = path});
  request.has_timeout = false;
  const auto response = CallAdmin<responses::Backup>(request);
  if (!response.ok()) {
    const std::string_view reason = Message(response.status());
    const bool is_of_path = !is_bucket && reason.find(path + ": ") != std::string_view::npos;
    return WithMessage(response.status(), fmt::format("backup failed: {}{}", reason,
                                                      is_of_path ? kBackupPathAdvice : ""));
  }
  PrintLine("backup written to {}", response->dir);
  if (!is_bucket &&
      std::filesystem::status(path, error).type() == std::filesystem::file_type::not_found) {
    PrintError(
        "warning: only the server sees this folder; if it is inside a container or a service's "
        "private /tmp, copy the backup elsewhere before it is deleted");
  }
  return ExitCode::kOk;
}

}  // namespace

void AddBackupCommand(Registry& registry) {
  auto* const flags = registry.Make<BackupFlags>();
  CLI::App* const command =
      OnlyReportsItsWork(registry.Add("backup", "Back up a running server.",
                                      [flags] { return Backup(flags->server, flags->dir); }));
  command
      ->add_option("DIR", flags->dir,
                   "A new directory on the server's machine, or the bucket named in the server's "
                   "backup.to setting")
      ->required();
  AddServerOption(command, &flags->server);
}

}  // namespace sluice::cli
