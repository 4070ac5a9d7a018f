// SPDX-License-Identifier: Apache-2.0
#include "server/scrubber.h"

#include <cstdint>
#include <limits>

#include "engine/recovery/verification.h"
#include "env/sleep.h"
#include "env/thread_name.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

constexpr std::uint64_t kScrubBytesPerSecond = 8u << 20;
constexpr Duration kScrubInterval = absl::Hours(24);
/// While there is damage or an error, so that the alert ends soon after the repair.
constexpr Duration kScrubRetry = absl::Seconds(10);
constexpr Duration kFirstScrubAfter = absl::Seconds(1);

constexpr const char* kAdviceForNode =
    "this node will replace its data with a copy as soon as another node can serve";
constexpr const char* kAdviceForMessages =
    "to lose nothing, restore the newest backup to another directory, and run `dd conv=notrunc "
    "if=COPY of=FILE` with its copy of the file. Or give the messages up: seek the subscriptions "
    "past them, and remove any snapshot or retention that keeps them. Until then, backups can fail";
constexpr const char* kAdviceForStart =
    "do not restart the server before this alert has ended. If it does not end by itself, restore "
    "the newest backup to another directory, and run `dd conv=notrunc if=COPY of=FILE` with its "
    "copy of the file";
constexpr const char* kAdviceForKeys =
    "copy the file from a backup. Or remove it and restart the server, which then generates new "
    "keys, so that earlier tokens become invalid";
constexpr const char* kAdviceForStore =
    "restore a backup; the server exits when it needs the damaged part, and backups can fail";

}  // namespace

void Scrubber::CheckSoon() {
  const env::MutexLock lock(mutex_);
  is_urgent_ = !has_found_damage_;
  changed_.NotifyAll();
}

void Scrubber::Wait(Duration span, const std::stop_token& stop) {
  env::WaitOrStop(mutex_, changed_, stop, span, [this] { return is_urgent_.load(); });
}

Status Scrubber::RunPass(const std::stop_token& stop, const char** advice) {
  std::uint64_t unpaid = 0;
  const auto check_running = [&stop](std::uint64_t /*bytes*/) {
    return stop.stop_requested() ? Unavailable("the server is stopping") : Status();
  };
  const auto pace = [&](std::uint64_t bytes) {
    if (unpaid >= kScrubBytesPerSecond / 8)
      Wait(absl::Seconds(std::exchange(unpaid, 0)) / kScrubBytesPerSecond, stop);
    unpaid += bytes;
    return check_running(0);
  };
  // This comes before all else, because it also moves later writes out of a damaged segment.
  const Status log_opens = parts_.check_log_opens();
  *advice = kAdviceForMessages;
  // A missing segment is found first, because that needs no reading of the log.
  SLUICE_RETURN_IF_ERROR(engine::VerifyMessages(parts_.store, parts_.files, parts_.log_dir,
                                                std::numeric_limits<std::uint32_t>::max(),
                                                check_running));
  SLUICE_RETURN_IF_ERROR(
      engine::VerifyMessages(parts_.store, parts_.files, parts_.log_dir, 0, pace));
  *advice = kAdviceForStart;
  SLUICE_RETURN_IF_ERROR(log_opens);
  *advice = kAdviceForKeys;
  SLUICE_RETURN_IF_ERROR(parts_.check_keys());
  *advice = kAdviceForStore;
  return parts_.store.VerifyFiles([&](const std::string&, std::uint64_t bytes) -> StatusOr<bool> {
    SLUICE_RETURN_IF_ERROR(pace(bytes));
    return true;
  });
}

void Scrubber::Run(const std::stop_token& stop) {
  env::NameThisThread("scrubber");
  env::LowerThreadPriority();
  Status reported;
  for (Wait(kFirstScrubAfter, stop); !stop.stop_requested();) {
    const bool was_urgent = is_urgent_;
    const char* advice = "";
    const Status status = RunPass(stop, &advice);
    if (stop.stop_requested()) return;
    const bool is_damage = absl::IsDataLoss(status);
    if (status.ok() || is_damage) has_found_damage_ = is_damage;
    if (was_urgent || is_damage) is_urgent_ = false;
    if (is_damage && status != reported) {
      parts_.log.Error("data_damaged", {{"reason", Message(status)},
                                        {"advice", parts_.give_way ? kAdviceForNode : advice}});
    } else if (status != reported) {
      if (status.ok()) {
        parts_.log.Info("data_verified");
      } else {
        parts_.log.Warn("data_not_verified", {{"reason", Message(status)}});
      }
    }
    reported = status;
    if (is_damage && parts_.give_way) parts_.give_way(status);
    Wait(status.ok() ? kScrubInterval : kScrubRetry, stop);
  }
}

}  // namespace sluice::server
