// SPDX-License-Identifier: Apache-2.0
#include "server/signing_file.h"

#include <utility>

namespace sluice::server {

Status SigningFile::Load() {
  if (path_.empty()) return {};
  content_ = env::ReadFile(files_, path_, dispatch::kSigningFileBytesMax);
  return Apply();
}

void SigningFile::Watch() {
  if (path_.empty()) return;
  reader_.PostAfter(absl::Milliseconds(is_pending_ ? 200 : 1000), [this] {
    Poll();
    Watch();
  });
}

// Content is applied after two equal reads, because a file that is being written can look valid.
void SigningFile::Poll() {
  StatusOr<std::string> content = env::ReadFile(files_, path_, dispatch::kSigningFileBytesMax);
  if (content != content_) {
    content_ = std::move(content);
    is_pending_ = true;
    return;
  }
  if (!std::exchange(is_pending_, false)) return;
  const Status status = Apply();
  has_failed_ = !status.ok();
  if (status.ok()) return log_.Info("signing_secrets_reloaded", {{"file", path_}});
  log_.Error("signing_secrets_refused",
             {{"reason", Message(status)}, {"effect", "the previous secrets stay in use"}});
}

Status SigningFile::Apply() {
  StatusOr<dispatch::SecretTable> table =
      content_.ok() ? dispatch::ParseSecretTable(*content_) : content_.status();
  if (!table.ok())
    return InvalidArgument("dispatch.signing_secrets {}: {}", path_, Message(table.status()));
  secrets_.Replace(*std::move(table));
  return {};
}

}  // namespace sluice::server
