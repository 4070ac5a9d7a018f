// SPDX-License-Identifier: Apache-2.0
#include "env/file_system.h"
#include "env/space_reserve.h"

namespace sluice::env {
namespace {

// Pieces of this size are written with direct I/O, since the content is rarely read soon and a copy
// into the page cache costs CPU time. For less, waiting for the disk costs more.
constexpr std::size_t kPieceBytes = 1U << 20;
constexpr std::size_t kPipeBytes = 64U << 10;  // the capacity of a pipe

/// Writes `parts` to an empty file.
Status Fill(File& file, std::span<const std::string_view> parts) {
  std::uint64_t at = 0;
  for (std::string_view part : parts) {
    while (!part.empty()) {
      const std::string_view piece = part.substr(0, kPieceBytes);
      const bool is_large = piece.size() == kPieceBytes;
      SLUICE_RETURN_IF_ERROR(is_large ? file.WriteOverZeros(at, piece) : file.WriteAt(at, piece));
      at += piece.size();
      part.remove_prefix(piece.size());
    }
  }
  return file.Truncate(at);
}

/// For a pipe, which has no size: reads until there are no more bytes.
StatusOr<std::string> ReadToEnd(const File& file, const std::string& path,
                                std::uint64_t bytes_max) {
  std::string content;
  std::uint64_t got = 0;
  do {
    const std::size_t end = content.size();
    content.resize(end + kPipeBytes);
    SLUICE_ASSIGN_OR_RETURN(got, file.ReadAt(end, kPipeBytes, content.data() + end));
    content.resize(end + got);
  } while (got == kPipeBytes && content.size() <= bytes_max);
  if (content.size() > bytes_max) {
    return ResourceExhausted("{} has more than {} bytes, at most so many are read", path,
                             bytes_max);
  }
  return content;
}

std::string DraftPath(const std::string& path) { return path + ".new"; }

}  // namespace

std::string JoinPath(std::string_view dir, std::string_view name) {
  std::string out(dir);
  if (!out.empty() && out.back() != '/') out.push_back('/');
  out.append(name);
  return out;
}

std::string ParentPath(std::string_view path) {
  while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);  // as a shell completes it
  const std::size_t slash = path.rfind('/');
  if (slash == std::string_view::npos) return ".";
  if (slash == 0) return "/";
  return std::string(path.substr(0, slash));
}

StatusOr<std::string> ReadFile(FileSystem& fs, const std::string& path, std::uint64_t bytes_max) {
  SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, fs.Open(path, OpenMode::kRead));
  SLUICE_ASSIGN_OR_RETURN(const std::uint64_t bytes, file->Size());
  if (bytes > bytes_max) {
    return ResourceExhausted("file {} has {} bytes, at most {} are read", path, bytes, bytes_max);
  }
  if (bytes == 0) return ReadToEnd(*file, path, bytes_max);  // the size of a pipe is 0, too
  std::string content(bytes, '\0');
  SLUICE_ASSIGN_OR_RETURN(const std::uint64_t got, file->ReadAt(0, bytes, content.data()));
  content.resize(got);
  return content;
}

Status RemoveTree(FileSystem& fs, const std::string& path) {
  // First, so that a symbolic link is removed and not the content of its target.
  Status removed = fs.Remove(path);
  if (!absl::IsFailedPrecondition(removed)) return removed;
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs.List(path));
  for (const std::string& name : names) {
    SLUICE_RETURN_IF_ERROR(RemoveTree(fs, JoinPath(path, name)));
  }
  return fs.Remove(path);
}

Status WriteFileAtomically(FileSystem& fs, const std::string& path, std::string_view content) {
  return WriteFileAtomically(fs, path, std::span(&content, 1));
}

Status WriteFileAtomically(FileSystem& fs, const std::string& path,
                           std::span<const std::string_view> parts) {
  // A draft is written from its start each time, so unlike other writes, this one can be repeated.
  SpaceReserve* const reserve = fs.space_reserve();
  const auto write = [&] { return WriteDraft(fs, path, parts); };
  SLUICE_RETURN_IF_ERROR(reserve == nullptr ? write() : reserve->Spend(0, write));
  return PublishDraft(fs, path);
}

Status WriteDraft(FileSystem& fs, const std::string& path,
                  std::span<const std::string_view> parts) {
  SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                          fs.Open(DraftPath(path), OpenMode::kCreate));
  SLUICE_RETURN_IF_ERROR(file->Truncate(0));
  SLUICE_RETURN_IF_ERROR(Fill(*file, parts));
  return file->SyncData();
}

Status PublishDraft(FileSystem& fs, const std::string& path) {
  SLUICE_RETURN_IF_ERROR(fs.Rename(DraftPath(path), path));
  return fs.SyncDirectory(ParentPath(path));
}

}  // namespace sluice::env
