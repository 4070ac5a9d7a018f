// SPDX-License-Identifier: Apache-2.0

// `sluice secret create|derive`: secrets for signed deliveries. Needs no running server.

#include <openssl/rand.h>

#include <CLI/CLI.hpp>
#include <string>

#include "base/text_encoding.h"
#include "cli/common/exit_code.h"
#include "cli/common/input_data.h"
#include "cli/common/terminal.h"
#include "cli/serve/commands.h"
#include "dispatch/signing_secrets.h"
#include "env/posix/file_system.h"
#include "env/text_file.h"
#include "sluice/status.h"

namespace sluice::cli {
namespace {

StatusOr<std::string> RandomSecret() {
  constexpr int kBytes = 32;
  std::string secret(kBytes, '\0');
  if (RAND_priv_bytes(reinterpret_cast<unsigned char*>(secret.data()), kBytes) == 1) return secret;
  return Internal("cannot generate random bytes");
}

StatusOr<std::string> ReadSecretsFile(const std::string& path) {
  if (path == "-") {
    // /dev/stdin cannot be opened if it is a socket, or another user's pipe.
    SLUICE_ASSIGN_OR_RETURN(const std::string bytes,
                            ReadInputData(path, dispatch::kSigningFileBytesMax));
    StatusOr<std::string> text = TextFileToUtf8(bytes);
    if (!text.ok()) return InvalidArgument("standard input {}", kIsOtherWideText);
    return text;
  }
  env::PosixFileSystem files;
  return env::ReadTextFile(files, path, dispatch::kSigningFileBytesMax);
}

StatusOr<std::string> DerivedSecret(const std::string& file, const std::string& reference) {
  // Without a label, this would print the secret from which all others are derived.
  const auto parsed = core::ParseSignHeader(reference);
  if (!parsed.ok() || parsed->size() != 1 || parsed->front().label.empty()) {
    return InvalidArgument(
        "expected NAME/LABEL, each of letters, digits, hyphens or underscores, such as "
        "hooks/customer-42");
  }
  const auto [name, label] = parsed->front();
  const StatusOr<std::string> text = ReadSecretsFile(file);
  if (!text.ok()) return InvalidArgument("{}", Message(text.status()));
  const StatusOr<dispatch::SecretTable> table = dispatch::ParseSecretTable(*text);
  if (!table.ok()) return InvalidArgument("{}: {}", file, Message(table.status()));
  const auto line = table->signing.find(name);
  if (line == table->signing.end()) return NotFound("{} has no secret \"{}\"", file, name);
  return dispatch::DeriveSigningKey(line->second.secrets.front(), label);
}

CommandResult PrintSecret(const StatusOr<std::string>& secret) {
  SLUICE_RETURN_IF_ERROR(secret.status());
  PrintLine("{}", dispatch::SecretText(*secret));
  return ExitCode::kOk;
}

struct DeriveFlags {
  std::string file;
  std::string reference;
};

}  // namespace

void AddSecretCommands(Registry& registry) {
  Registry& secret =
      registry.AddGroup("secret", "Create and derive the secrets that sign deliveries.");
  secret.Add(
      "create",
      "Print a new random secret, to add to the server's secrets file (dispatch.signing_secrets).",
      [] { return PrintSecret(RandomSecret()); });
  auto* const flags = secret.Make<DeriveFlags>();
  CLI::App* const derive =
      secret.Add("derive", "Print the secret with which one receiver verifies its requests.",
                 [flags] { return PrintSecret(DerivedSecret(flags->file, flags->reference)); });
  derive->add_option("FILE", flags->file, "The server's secrets file (dispatch.signing_secrets)")
      ->required();
  derive->add_option("REFERENCE", flags->reference, "NAME/LABEL, as in the header Sluice-Sign")
      ->required();
}

}  // namespace sluice::cli
