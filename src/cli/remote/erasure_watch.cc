// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/erasure_watch.h"

#include <utility>

#include "base/counted.h"
#include "cli/common/terminal.h"
#include "env/sleep.h"
#include "responses/tasks.h"

namespace sluice::cli {
namespace {

constexpr Duration kErasureQuestionInterval = absl::Seconds(1);
constexpr int kErasureQuestionsPerLine = 5;

}  // namespace

ErasureWatch::ErasureWatch(AdminRequest question, std::uint64_t id_count)
    : id_count_(id_count),
      line_({.text = [this] { return Text(); }}),
      thread_([this, question = std::move(question)](const std::stop_token& stop) {
        Watch(stop, question);
      }) {}

void ErasureWatch::CountDone(std::uint64_t ids) {
  ids_done_ += ids;
  read_ = 0;
  erased_ = 0;
}

std::string ErasureWatch::Text() const {
  std::string text =
      fmt::format("erasing: {} of {} done", ids_done_.load(), Counted(id_count_, "ID"));
  if (read_ == 0) return text;
  return fmt::format("{}; the server has read {} and erased {}", text,
                     Counted(read_.load(), "record"), erased_.load());
}

void ErasureWatch::Watch(const std::stop_token& stop, AdminRequest question) {
  question.stop = stop;
  for (int count = 1; env::SleepFor(kErasureQuestionInterval, stop); ++count) {
    if (const auto progress = CallAdmin<responses::ErasureProgress>(question); progress.ok()) {
      read_ = progress->read;
      erased_ = progress->erased;
    }
    if (!line_.is_live() && count % kErasureQuestionsPerLine == 0 && !stop.stop_requested())
      PrintError("{}", Text());
  }
}

}  // namespace sluice::cli
