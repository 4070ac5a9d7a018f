// SPDX-License-Identifier: Apache-2.0
#include "cli/programs/run_report.h"

#include <fmt/format.h>

#include "base/counted.h"
#include "cli/common/terminal.h"

namespace sluice::cli {
namespace {

constexpr std::chrono::seconds kRateWindow{10};

}  // namespace

void PrintShutdown(Duration grace) {
  PrintError("shutting down: running commands have {} to finish; a second signal kills them",
             absl::FormatDuration(grace));
}

void RunReport::Begin(std::string_view first_line) {
  std::call_once(has_begun_, [&] {
    began_ = Clock::now();
    PrintError("{}", first_line);
    line_.emplace(
        StatusLine::Options{.text = [this] { return StatusText(); }, .has_programs = true});
  });
}

void RunReport::Finish(std::string_view ending, std::string_view remark) {
  if (!line_) return;
  line_.reset();
  PrintSummary(ending, absl::FromChrono(Clock::now() - began_),
               fmt::format("{}{}{}", CountsText(), remark.empty() ? "" : "; ", remark));
}

std::string RunReport::CountsText() const {
  std::string text = fmt::format("{} done", counts_[kDone].load());
  if (const std::uint64_t count = counts_[kFailed]) text += ", " + Counted(count, "failed attempt");
  if (const std::uint64_t count = counts_[kPostponed]) text += fmt::format(", {} postponed", count);
  if (const std::uint64_t count = counts_[kDeadLetter])
    text += ", " + Counted(count, "dead letter");
  return text;
}

std::string RunReport::StatusText() {
  const Sample now{.time = Clock::now(), .done = counts_[kDone]};
  samples_.push_back(now);
  while (now.time - samples_.front().time > kRateWindow) samples_.pop_front();
  const std::chrono::duration<double> span = now.time - samples_.front().time;
  const auto done = static_cast<double>(now.done - samples_.front().done);
  const double rate = done > 0 ? done / span.count() : 0;
  return fmt::format("{}, {} running, {:.{}f}/s", CountsText(), running(), rate, rate < 10 ? 1 : 0);
}

}  // namespace sluice::cli
