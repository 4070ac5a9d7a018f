// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstdint>

#include "absl/strings/strip.h"
#include "default_credentials.h"
#include "env/posix/file_system.h"
#include "env/text_file.h"
#include "sluice/gcp/credentials.h"

namespace sluice::gcp {
namespace {

constexpr std::uint64_t kTokenFileBytesMax = 1 << 16;

}  // namespace

ClientIdentity ClientIdentity::FromEnvironment() {
  return {.token_file = VariableOfProcess("SLUICE_TOKEN_FILE"),
          .certificate_file = VariableOfProcess("SLUICE_CLIENT_CERTIFICATE"),
          .certificate_key_file = VariableOfProcess("SLUICE_CLIENT_KEY")};
}

StatusOr<std::string> ReadTokenFile(const std::string& path) {
  env::PosixFileSystem files;
  StatusOr<std::string> token = env::ReadTextFile(files, path, kTokenFileBytesMax);
  if (!token.ok()) return Unavailable("the token file: {}", Message(token.status()));
  absl::StripAsciiWhitespace(&*token);
  if (!token->empty() && std::ranges::all_of(*token, [](char c) { return c > ' ' && c <= '~'; })) {
    return token;
  }
  return Unavailable("the token file {} must have one line, the token without spaces", path);
}

}  // namespace sluice::gcp
