// SPDX-License-Identifier: Apache-2.0
#include "cli/serve/secret.h"

#include <openssl/rand.h>

#include "base/status.h"
#include "cli/common/input_data.h"
#include "cli/common/terminal.h"
#include "dispatch/signing_secrets.h"

namespace sluice::cli {
namespace {

StatusOr<std::string> RandomSecret() {
  constexpr int kBytes = 32;
  std::string secret(kBytes, '\0');
  if (RAND_priv_bytes(reinterpret_cast<unsigned char*>(secret.data()), kBytes) == 1) return secret;
  return Internal("cannot generate random bytes");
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
  SLUICE_ASSIGN_OR_RETURN(const std::string text,
                          ReadInputData(file, dispatch::kSigningFileBytesMax));
  const StatusOr<dispatch::SecretTable> table = dispatch::ParseSecretTable(text);
  if (!table.ok()) return InvalidArgument("{}: {}", file, Message(table.status()));
  const auto line = table->find(name);
  if (line == table->end()) return NotFound("{} has no secret \"{}\"", file, name);
  return dispatch::DeriveSigningKey(line->second.secrets.front(), label);
}

}  // namespace

void SecretCommands::AddTo(CLI::App* app) {
  command_ = app->add_subcommand("secret", "Create and derive the secrets that sign deliveries.");
  command_->require_subcommand(1);
  command_->add_subcommand("create",
                           "Print a random secret for the file dispatch.signing_secrets.");
  derive_ = command_->add_subcommand(
      "derive", "Print the secret with which one receiver verifies its requests.");
  derive_->add_option("FILE", file_, "The server's file dispatch.signing_secrets")->required();
  derive_->add_option("REFERENCE", reference_, "NAME/LABEL, as in the header Sluice-Sign")
      ->required();
}

CommandResult SecretCommands::Run() const {
  SLUICE_ASSIGN_OR_RETURN(const std::string secret,
                          *derive_ ? DerivedSecret(file_, reference_) : RandomSecret());
  PrintLine("{}", dispatch::SecretText(secret));
  return ExitCode::kOk;
}

}  // namespace sluice::cli
