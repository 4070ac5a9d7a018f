// SPDX-License-Identifier: Apache-2.0
#include "env/text_file.h"

#include "base/text_encoding.h"

namespace sluice::env {

StatusOr<std::string> ReadTextFile(FileSystem& fs, const std::string& path,
                                   std::uint64_t bytes_max) {
  SLUICE_ASSIGN_OR_RETURN(const std::string bytes, ReadFile(fs, path, bytes_max));
  StatusOr<std::string> text = TextFileToUtf8(bytes);
  if (!text.ok()) return InvalidArgument("file {} {}", path, kIsOtherWideText);
  return text;
}

}  // namespace sluice::env
