// SPDX-License-Identifier: Apache-2.0
#include "server/signing_file.h"

#include <utility>

#include "base/text_digest.h"
#include "env/text_file.h"

namespace sluice::server {

Status SigningFile::Load() {
  if (path_.empty()) return {};
  env::FileWatch::Content content =
      env::ReadTextFile(files_, path_, dispatch::kSigningFileBytesMax);
  SLUICE_RETURN_IF_ERROR(Apply(content));
  watch_.emplace(files_, path_, dispatch::kSigningFileBytesMax, std::move(content),
                 std::bind_front(&SigningFile::Reload, this));
  return {};
}

void SigningFile::Reload(const env::FileWatch::Content& content) {
  const Status status = Apply(content);
  has_failed_ = !status.ok();
  if (status.ok()) return log_.Info("signing_secrets_reloaded", {{"file", path_}});
  log_.Error("signing_secrets_refused",
             {{"reason", Message(status)}, {"effect", "the previous secrets stay in use"}});
}

Status SigningFile::Apply(const env::FileWatch::Content& content) {
  StatusOr<dispatch::SecretTable> table =
      content.ok() ? dispatch::ParseSecretTable(*content) : content.status();
  if (!table.ok())
    return InvalidArgument("dispatch.signing_secrets {}: {}", path_, Message(table.status()));
  // A shell empties a file before its command writes it, and requests would meanwhile fail with
  // 401.
  if (content->empty() && secrets_.headers() != nullptr) {
    return InvalidArgument(
        "dispatch.signing_secrets {}: the file is empty; to remove all its lines, leave a comment "
        "in it",
        path_);
  }
  for (const dispatch::SecretHeader& line : table->headers.all()) {
    log_.Info(
        "header_line",
        {{"resources", line.resources.text()}, {"origin", line.origin}, {"header", line.name}});
  }
  // DigestOfLines takes every `#` for a comment, but a header's value may contain one.
  digest_ = DigestOfLines(*content) + table->headers.digest();
  secrets_.Replace(*std::move(table));
  return {};
}

}  // namespace sluice::server
