// SPDX-License-Identifier: Apache-2.0
#include "cli/backup.h"

#include <filesystem>
#include <nlohmann/json.hpp>

#include "cli/admin_client.h"
#include "cli/terminal.h"

namespace sluice::cli {

CommandResult Backup(const std::string& server, const std::string& dir) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(dir, error);
  if (dir.empty() || error) return InvalidArgument("invalid directory name \"{}\"", dir);
  AdminRequest request;
  request.server = server;
  request.path = "/admin/v1/backup";
  request.json_body = BodyOf({{"dir", absolute.lexically_normal().string()}});
  request.has_timeout = false;
  const StatusOr<nlohmann::json> response = CallAdmin(request);
  if (!response.ok()) {
    return Status(response.status().code(),
                  fmt::format("backup failed: {}", Message(response.status())));
  }
  PrintLine("backup written to {}", response->value("dir", dir));
  return ExitCode::kOk;
}

}  // namespace sluice::cli
