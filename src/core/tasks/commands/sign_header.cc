// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/commands/sign_header.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "base/sluice_headers.h"

namespace sluice::core {
namespace {

constexpr std::size_t kSecretNameBytesMax = 128;
constexpr std::size_t kSecretReferencesMax = 2;

Status MalformedSignHeader() {
  return InvalidArgument(
      "{} must be NAME or NAME/LABEL, or two of these separated by a space; names and labels have "
      "1 to {} letters, digits, hyphens or underscores, and are never the secret itself",
      kSignHeader, kSecretNameBytesMax);
}

}  // namespace

bool IsSecretName(std::string_view text) {
  return !text.empty() && text.size() <= kSecretNameBytesMax && !text.starts_with(kSecretPrefix) &&
         std::ranges::all_of(
             text, [](unsigned char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; });
}

StatusOr<std::vector<SecretReference>> ParseSignHeader(std::string_view value) {
  std::vector<SecretReference> references;
  for (std::size_t begin = value.find_first_not_of(' '); begin != std::string_view::npos;) {
    const std::size_t end = value.find(' ', begin);
    const std::string_view word = value.substr(begin, end - begin);
    begin = value.find_first_not_of(' ', end);
    const std::size_t slash = word.find('/');
    const bool has_label = slash != std::string_view::npos;
    const SecretReference reference{word.substr(0, slash), has_label ? word.substr(slash + 1) : ""};
    if (!IsSecretName(reference.name) || (has_label && !IsSecretName(reference.label)) ||
        references.size() == kSecretReferencesMax) {
      return MalformedSignHeader();
    }
    references.push_back(reference);
  }
  if (references.empty()) return MalformedSignHeader();
  return references;
}

Status CheckWebhookId(std::string_view id) {
  if (id.find_first_not_of(" \t") != std::string_view::npos &&
      id.find('.') == std::string_view::npos) {
    return {};
  }
  return InvalidArgument("the header {} of a signed task must not be empty or contain a dot",
                         kWebhookIdHeader);
}

}  // namespace sluice::core
