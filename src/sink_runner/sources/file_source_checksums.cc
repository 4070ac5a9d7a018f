// SPDX-License-Identifier: Apache-2.0

// The part of FileSource that notices when text that an earlier run has read has changed.

#include <sys/stat.h>
#define ZLIB_CONST  // as in input_decoder.cc, which shares this include in a unity build
#include <zlib.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "sink_runner/sources/file_source.h"

namespace sluice::sink_runner {

void FileSource::TextChecksum::Add(std::string_view text) {
  bytes += text.size();
  crc = static_cast<std::uint32_t>(
      crc32_z(crc, reinterpret_cast<const Bytef*>(text.data()), text.size()));
}

void FileSource::UpdateChecksum() {
  if (skip_left_ > 0) return;  // Skip does it
  for (const std::uint64_t end : {next_offset_, position_.offset}) {
    if (end > checksum_.bytes) {
      const std::size_t from = begin_ - (position_.offset - checksum_.bytes);
      checksum_.Add(std::string_view(buffer_).substr(from, end - checksum_.bytes));
    }
    if (checksum_.bytes == next_offset_) next_crc_ = checksum_.crc;
  }
}

Status FileSource::ReadChecksum() {
  constexpr std::uint64_t kPieceBytes = 256 << 10;
  while (checksum_.bytes < position_.offset) {
    const std::size_t bytes = std::min(kPieceBytes, position_.offset - checksum_.bytes);
    SLUICE_ASSIGN_OR_RETURN(const std::string text, input_->ReadAt(checksum_.bytes, bytes));
    if (text.empty()) return TooShort();
    checksum_.Add(text);
  }
  return {};
}

Status FileSource::CheckFinishedSources() const {
  for (const FinishedSource& source : finished_) {
    // A pipe cannot be read again, and a file may be removed once it has been read.
    struct stat file{};
    if (source.index >= names_.size() || names_[source.index] == "-" ||
        ::stat(names_[source.index].c_str(), &file) != 0 || !S_ISREG(file.st_mode)) {
      continue;
    }
    SLUICE_ASSIGN_OR_RETURN(const auto input, TextInput::Open(names_[source.index]));
    TextChecksum found;
    for (std::string text; !input->is_end() && found.bytes <= source.bytes; text.clear()) {
      SLUICE_RETURN_IF_ERROR(input->Read(absl::Seconds(1), &text).status());
      found.Add(text);
    }
    if (found.bytes == 0 || (found.bytes == source.bytes && found.crc == source.crc)) continue;
    return FailedPrecondition(
        "source {} has changed since it was read, but only the last source may grow. Restore the "
        "file, or start with another checkpoint directory",
        input->name());
  }
  return {};
}

}  // namespace sluice::sink_runner
