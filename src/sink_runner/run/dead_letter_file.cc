// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/dead_letter_file.h"

#include <fcntl.h>
#include <google/protobuf/util/json_util.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/json_codec.h"
#include "base/text.h"
#include "env/sleep.h"
#include "sink_runner/mapping/task_template.h"

namespace sluice::sink_runner {
namespace {

void AddRecord(const Record& record, nlohmann::json* line) {
  if (record.is_too_long) (*line)["is_cut"] = true;
  if (IsUtf8(record.text)) {
    (*line)["record"] = record.text;
  } else {
    (*line)["record_base64"] = absl::Base64Escape(record.text);
  }
  if (record.has_metadata()) (*line)["message"] = MetadataToJson(record);
}

constexpr Duration kRotationWaitMax = absl::Seconds(5);

/// Returns 0 if the file is missing or simulated.
ino_t InodeAt(const std::string& path) {
  struct stat file{};
  return ::stat(path.c_str(), &file) == 0 ? file.st_ino : 0;
}

class DeadLetterFile : public sink::DeadLetterQueue {
 public:
  DeadLetterFile(env::FileSystem& files, std::string path, std::function<const Record&()> record,
                 bool keeps_records)
      : files_(&files),
        path_(std::move(path)),
        record_(std::move(record)),
        keeps_records_(keeps_records) {}

  Status Open(const sink::HandlerContext& /*context*/) override {
    SLUICE_RETURN_IF_ERROR(CheckDeadLetterFile(path_));
    return Reopen();
  }

  Status Offer(const sink::FailedTask& failed) override {
    nlohmann::json line = {{"error", failed.message()},
                           {"place", record_().place},
                           {"queue", failed.destination_text()}};
    if (failed.cause()) line["cause"] = failed.cause()->ToString();
    if (failed.task() == nullptr || keeps_records_) AddRecord(record_(), &line);
    if (failed.task() != nullptr) {
      std::string text;
      const auto status = google::protobuf::util::MessageToJsonString(*failed.task(), &text);
      if (status.ok()) {
        line["task"] = ParseUnboundedJson<nlohmann::json>(text);
      } else {  // such as a time outside the range of the JSON format
        line["task_base64"] = absl::Base64Escape(failed.task()->SerializeAsString());
      }
    }
    const std::string text = SerializeJsonLossy(line) + "\n";
    SLUICE_RETURN_IF_ERROR(FollowRotation());
    return Append(text);
  }

  Status Flush() override { return file_->SyncData(); }

 private:
  /// Opens the file again if it was moved, removed, replaced or emptied. While the new file may not
  /// be opened, the old one stays in use, unless it was removed.
  Status FollowRotation() {
    SLUICE_ASSIGN_OR_RETURN(const std::uint64_t size, file_->Size());
    if (size == end_ && InodeAt(path_) == inode_) return {};
    SLUICE_RETURN_IF_ERROR(Flush());  // later flushes do not reach the old file
    // In a folder where only root may create files, logrotate first renames the old file, and then
    // creates the new one and hands it over.
    Status status;
    env::PollUntil(is_in_old_file_ ? absl::ZeroDuration() : kRotationWaitMax, [&] {
      status = Reopen();
      return !absl::IsPermissionDenied(status);
    });
    is_in_old_file_ = absl::IsPermissionDenied(status) && HasName();
    if (!is_in_old_file_) return status;
    end_ = size;  // it may have been emptied
    return {};
  }

  /// Whether the open file is still in a folder.
  [[nodiscard]] bool HasName() const {
    struct stat file{};
    return handle_ != nullptr && ::fstat(::fileno(handle_.get()), &file) == 0 && file.st_nlink > 0;
  }

  /// After an error, the previous file is still open.
  Status Reopen() {
    lock_.reset();
    auto lock = files_->Lock(path_);
    if (absl::IsFailedPrecondition(lock.status())) {
      return FailedPrecondition("the dead-letter file {} is in use by another run", path_);
    }
    SLUICE_ASSIGN_OR_RETURN(lock_, std::move(lock));
    const ino_t inode = InodeAt(path_);  // before the Open, so that a rotation between is noticed
    SLUICE_ASSIGN_OR_RETURN(auto file, files_->Open(path_, env::OpenMode::kCreate));
    SLUICE_RETURN_IF_ERROR(files_->SyncDirectory(env::ParentPath(path_)));
    SLUICE_ASSIGN_OR_RETURN(end_, file->Size());
    file_ = std::move(file);
    inode_ = inode;
    handle_.reset(std::fopen(path_.c_str(), "re"));
    if (end_ == 0) return {};
    char last = 0;
    SLUICE_ASSIGN_OR_RETURN(const std::uint64_t read, file_->ReadAt(end_ - 1, 1, &last));
    if (read == 1 && last == '\n') return {};
    return Append("\n");  // ends a line that a crash left incomplete
  }

  Status Append(std::string_view text) {
    SLUICE_RETURN_IF_ERROR(file_->WriteAt(end_, text));
    end_ += text.size();
    return {};
  }

  env::FileSystem* files_;
  std::string path_;
  std::function<const Record&()> record_;
  bool keeps_records_;
  std::unique_ptr<env::FileLock> lock_;  // two runs must not append: each keeps its own end_
  std::unique_ptr<env::File> file_;
  std::uint64_t end_ = 0;
  ino_t inode_ = 0;
  /// The same file as `file_`, to count its names.
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> handle_{nullptr, &std::fclose};
  bool is_in_old_file_ = false;  // after a rotation, while we may not open the new file
};

}  // namespace

// We write at an offset and sync, which pipes and devices refuse. A log in the same file would
// overwrite dead letters, unless it is appended.
Status CheckDeadLetterFile(const std::string& path) {
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0) return {};
  if (!S_ISREG(file.st_mode)) {
    return InvalidArgument(
        "dead-letter-file {} is not a regular file; name one, or use on-failure dead-letter-topic "
        "or drop",
        path);
  }
  struct stat log{};
  const bool is_log =
      ::fstat(STDERR_FILENO, &log) == 0 && log.st_dev == file.st_dev && log.st_ino == file.st_ino;
  if (!is_log || (::fcntl(STDERR_FILENO, F_GETFL) & O_APPEND) != 0) return {};
  return InvalidArgument(
      "dead-letter-file {} is also standard error, which would overwrite it; name another file",
      path);
}

std::unique_ptr<sink::DeadLetterQueue> MakeDeadLetterFile(env::FileSystem& files, std::string path,
                                                          std::function<const Record&()> record,
                                                          bool keeps_records) {
  return std::make_unique<DeadLetterFile>(files, std::move(path), std::move(record), keeps_records);
}

}  // namespace sluice::sink_runner
