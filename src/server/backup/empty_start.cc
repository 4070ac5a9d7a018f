// SPDX-License-Identifier: Apache-2.0
#include "server/backup/empty_start.h"

#include <fmt/format.h>

#include <utility>

#include "base/value_text.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

constexpr char kEmptyStartName[] = "started-empty";
constexpr char kBesideBackupsLine[] = "beside-backups\n";
constexpr std::uint64_t kEmptyStartBytesMax = 4096;
constexpr Duration kEmptyStartReportSpan = absl::Hours(24);

Status SaveEmptyStart(env::FileSystem& files, const std::string& dir, Time time,
                      std::string_view finding) {
  return env::WriteFileAtomically(files, env::JoinPath(dir, kEmptyStartName),
                                  fmt::format("{}\n{}", TimeText(time), finding));
}

}  // namespace

Status EmptyStart::Record(env::FileSystem& files, const std::string& dir, Time now) {
  return SaveEmptyStart(files, dir, now, "");
}

Status EmptyStart::Forget(env::FileSystem& files, const std::string& dir) {
  const Status status = files.Remove(env::JoinPath(dir, kEmptyStartName));
  return absl::IsNotFound(status) ? Status() : status;
}

EmptyStart::EmptyStart(env::FileSystem& files, std::string dir)
    : files_(files), dir_(std::move(dir)) {
  const std::string text =
      env::ReadFile(files_, env::JoinPath(dir_, kEmptyStartName), kEmptyStartBytesMax).value_or("");
  const StatusOr<Time> time = ParseTime(text.substr(0, text.find('\n')));
  if (!time.ok()) return;
  time_ = *time;
  is_beside_backups_ = text.ends_with(kBesideBackupsLine);
}

void EmptyStart::Decide(bool is_beside_backups) {
  IgnoreError(is_beside_backups ? SaveEmptyStart(files_, dir_, *time_, kBesideBackupsLine)
                                : Forget(files_, dir_),
              "the next start looks again");
  if (!is_beside_backups) time_.reset();
  is_beside_backups_ = is_beside_backups;
}

bool EmptyStart::IsReported(Time now) const {
  return is_beside_backups_ && now < *time_ + kEmptyStartReportSpan;
}

}  // namespace sluice::server
