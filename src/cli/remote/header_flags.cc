// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/header_flags.h"

#include "absl/strings/ascii.h"
#include "cli/common/terminal.h"
#include "config/header_options.h"

namespace sluice::cli {

StatusOr<std::map<std::string, std::string>> ParseHeaderFlags(
    const std::vector<std::string>& flags) {
  std::map<std::string, std::string> headers;
  for (const std::string& header : flags) {
    const std::size_t colon = header.find(':');
    if (colon == 0 || colon == std::string::npos) {
      return InvalidArgument("--header {}: expected NAME: VALUE", header);
    }
    std::string value = header.substr(colon + 1);
    absl::StripAsciiWhitespace(&value);
    const std::string name = header.substr(0, colon);
    headers[name] = value;
    const std::string warning = config::UnknownHeaderWarning(name);
    if (!warning.empty()) PrintError("warning: {}", warning);
  }
  return headers;
}

}  // namespace sluice::cli
