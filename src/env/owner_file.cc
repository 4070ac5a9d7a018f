// SPDX-License-Identifier: Apache-2.0
#include "env/owner_file.h"

#include <fmt/format.h>

#include <limits>
#include <memory>
#include <utility>

#include "sluice/status.h"

namespace sluice::env {
namespace {

constexpr std::size_t kOwnerTextBytesMax = 256;
/// A failed reading is repeated. So is one that took longer than kOwnerTrustTime, since the process
/// may have been frozen in the middle of it. The limit lets a server work on a disk that is always
/// that slow.
constexpr int kOwnerReadingsMax = 5;

/// Does not ask for the size, which a network file system may take from its cache.
StatusOr<std::string> ReadOwnerText(const File& file) {
  std::string text(kOwnerTextBytesMax, '\0');
  SLUICE_ASSIGN_OR_RETURN(const std::uint64_t bytes, file.ReadAt(0, text.size(), text.data()));
  text.resize(bytes);
  return text;
}

/// All texts of one owner have the same size, so that a beat needs no more space.
std::string TextAfterId(std::uint64_t beats, std::string_view mount) {
  return fmt::format(" {:020} {}\n", beats, mount);
}

}  // namespace

OwnerFile::OwnerFile(FileSystem& files, const Clock& clock, const std::string& dir,
                     std::uint64_t id, std::string mount)
    : files_(files),
      clock_(clock),
      path_(JoinPath(dir, kOwnerFileName)),
      draft_path_(JoinPath(dir, kOwnerDraftName)),
      id_(fmt::format("{:016x}", id)),
      mount_(std::move(mount)),
      trusted_until_us_(std::numeric_limits<std::int64_t>::min()),
      silent_from_us_(std::numeric_limits<std::int64_t>::min()) {}

Status OwnerFile::Take(const Sleep& sleep) {
  const Duration began = Now();
  const StatusOr<std::string> found = Read();
  // An owner on this mount would still have the lock. So a crash, or the restart of a node that
  // becomes a standby, costs no time.
  const bool has_ended = found.ok() && !mount_.empty() && found->ends_with(" " + mount_ + "\n");
  Status status = found.ok() && !has_ended ? AwaitSilence(*found, sleep) : found.status();
  if (absl::IsNotFound(status)) {
    status = Create();
  } else if (status.ok()) {
    status = Replace();
    // Even if the owner has ended, another one may be left: its predecessor, if it ended before its
    // first beat, or a successor that has come while this process was frozen.
    const bool is_alone = has_ended && !found->ends_with(TextAfterId(0, mount_)) &&
                          Now() - began < kOwnerHandOverTime;
    if (!is_alone) sleep(kOwnerHandOverTime);
  }
  SLUICE_RETURN_IF_ERROR(status);
  SLUICE_RETURN_IF_ERROR(Read().status());  // unlike an owner, a newcomer needs a proof
  return Beat().ok() ? Status() : InUse();
}

Status OwnerFile::Confirm() {
  bool is_read = true;
  for (int i = 0; i < kOwnerReadingsMax && !is_lost_; ++i) {
    if (absl::ToInt64Microseconds(Now()) < trusted_until_us_) return {};
    is_read = OpenIfOwn(OpenMode::kRead).ok();
  }
  if (!is_read && absl::ToInt64Microseconds(Now()) >= silent_from_us_) is_lost_ = true;
  return Verdict();
}

Status OwnerFile::Beat() {
  const Duration began = Now();
  if (const auto file = OpenIfOwn(OpenMode::kReadWrite); file.ok()) {
    ++beats_;
    // After a failed write, at worst a newcomer takes over.
    if (Write(**file).ok()) silent_from_us_ = absl::ToInt64Microseconds(began + kOwnerSilenceTime);
  }
  return Verdict();
}

void OwnerFile::Release() {
  if (Confirm().ok()) IgnoreError(files_.Remove(path_), "it only delays the next start");
}

std::string OwnerFile::Text() const { return id_ + TextAfterId(beats_, mount_); }

StatusOr<std::string> OwnerFile::Read() const {
  SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files_.Open(path_, OpenMode::kRead));
  return ReadOwnerText(*file);
}

Status OwnerFile::InUse() const {
  return FailedPrecondition("{} shows that another process uses the folder", path_);
}

// Errors: NOT_FOUND if the owner has stopped in the meantime.
Status OwnerFile::AwaitSilence(const std::string& found, const Sleep& sleep) const {
  for (Duration waited; waited < kOwnerSilenceTime; waited += kOwnerBeatInterval) {
    sleep(kOwnerBeatInterval);
    SLUICE_ASSIGN_OR_RETURN(const std::string text, Read());
    if (text != found) return InUse();
  }
  return {};
}

Status OwnerFile::Create() {
  const StatusOr<std::unique_ptr<File>> file = files_.Open(path_, OpenMode::kCreateNew);
  if (absl::IsAlreadyExists(file.status())) return InUse();
  return file.ok() ? Write(**file) : file.status();
}

// The name never vanishes, or a third process would start without a wait. And the file is a new
// one, so that a late beat of the old owner cannot reach it.
Status OwnerFile::Replace() {
  StatusOr<std::unique_ptr<File>> draft = files_.Open(draft_path_, OpenMode::kCreate);
  if (absl::IsResourceExhausted(draft.status())) SLUICE_RETURN_IF_ERROR(files_.Remove(path_));
  SLUICE_RETURN_IF_ERROR(draft.status());
  SLUICE_RETURN_IF_ERROR((*draft)->Truncate(0));
  Status written = Write(**draft);
  draft->reset();  // SMB cannot rename an open file
  // On a full disk, an incomplete file still displaces the owner.
  if (!written.ok() && !absl::IsResourceExhausted(written)) return written;
  const Status renamed = files_.Rename(draft_path_, path_);
  if (absl::IsNotFound(renamed)) return InUse();  // another newcomer has used the draft
  return renamed.ok() ? written : renamed;
}

Status OwnerFile::Write(File& file) const {
  SLUICE_RETURN_IF_ERROR(file.WriteAt(0, Text()));
  return file.SyncData();  // which sends it to the other machines
}

// It opens the file each time, because NFS looks for changes only then.
StatusOr<std::unique_ptr<File>> OwnerFile::OpenIfOwn(OpenMode mode) {
  const Duration began = Now();
  StatusOr<std::unique_ptr<File>> file = files_.Open(path_, mode);
  const StatusOr<std::string> text = file.ok() ? ReadOwnerText(**file) : file.status();
  if (text.ok() ? !text->starts_with(id_) : absl::IsNotFound(text.status())) is_lost_ = true;
  SLUICE_RETURN_IF_ERROR(Verdict());
  SLUICE_RETURN_IF_ERROR(text.status());
  trusted_until_us_ = absl::ToInt64Microseconds(began + kOwnerTrustTime);
  return file;
}

Status OwnerFile::Verdict() const {
  if (!is_lost_) return {};
  return absl::AbortedError(fmt::format(
      "another process has taken over the folder, or {} was deleted or cannot be read", path_));
}

}  // namespace sluice::env
