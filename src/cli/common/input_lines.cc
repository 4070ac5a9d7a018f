// SPDX-License-Identifier: Apache-2.0
#include "cli/common/input_lines.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "sink_runner/sources/text_input.h"

namespace sluice::cli {
namespace {

constexpr Duration kReadTimeout = absl::Minutes(1);  // then it reads again

/// Splits text that arrives in pieces. A line is handled as soon as its end has arrived.
class LineSplitter {
 public:
  explicit LineSplitter(const LineHandler* handler) : handler_(*handler) {}

  Status Add(std::string_view text) {
    while (!text.empty()) {
      ReportLineNumber();
      if (std::exchange(follows_cr_, false) && text.front() == '\n') {
        text.remove_prefix(1);
        continue;
      }
      const auto end = std::ranges::find_if(text, [](char c) { return c == '\n' || c == '\r'; });
      line_.append(text.begin(), end);
      if (line_.size() > handler_.line_bytes_max) {
        return InvalidArgument("standard input has a line of {} bytes; the limit is {}",
                               line_.size(), handler_.line_bytes_max);
      }
      if (end == text.end()) break;
      follows_cr_ = *end == '\r';
      text = {end + 1, text.end()};
      SLUICE_RETURN_IF_ERROR(EndLine());
    }
    return absl::OkStatus();
  }

  Status EndLine() {
    ReportLineNumber();
    ++number_;
    const std::string line = std::exchange(line_, {});
    if (line.find_first_not_of(" \t\f\v") == std::string::npos) return absl::OkStatus();
    if (handler_.on_invalid_utf8 && !has_reported_ && !IsUtf8(line)) {
      has_reported_ = true;
      handler_.on_invalid_utf8(number_);
    }
    return handler_.take(line);
  }

 private:
  void ReportLineNumber() const {
    if (handler_.line_number != nullptr) *handler_.line_number = number_ + 1;
  }

  const LineHandler& handler_;
  std::string line_;  // incomplete
  std::size_t number_ = 0;
  bool follows_cr_ = false;
  bool has_reported_ = false;
};

}  // namespace

Status ReadInputLines(const LineHandler& handler) {
  SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<sink_runner::TextInput> input,
                          sink_runner::TextInput::Open("-"));
  LineSplitter lines(&handler);
  std::string text;
  bool has_begun = false;
  Duration timeout = kReadTimeout;
  while (!input->is_end()) {
    SLUICE_ASSIGN_OR_RETURN(const bool has_read, input->Read(timeout, &text));
    if (!has_begun) {
      const bool has_part = text.size() < kUtf8ByteOrderMark.size();
      if (has_part && kUtf8ByteOrderMark.starts_with(text) && !input->is_end()) continue;
      if (text.starts_with(kUtf8ByteOrderMark)) text.erase(0, kUtf8ByteOrderMark.size());
      has_begun = true;
    }
    SLUICE_RETURN_IF_ERROR(lines.Add(text));
    text.clear();
    if (input->is_end()) SLUICE_RETURN_IF_ERROR(lines.EndLine());
    const bool may_delay = handler.flush_delay && has_read && !input->is_end();
    timeout = may_delay ? handler.flush_delay() : absl::ZeroDuration();
    if (timeout > absl::ZeroDuration()) continue;
    SLUICE_RETURN_IF_ERROR(handler.flush());
    timeout = kReadTimeout;
  }
  return absl::OkStatus();
}

Status ReadInputKeys(const std::function<Status(std::string_view)>& take,
                     std::function<Status()> flush) {
  // Above the limit of keys, so that a longer one is reported like any invalid key.
  constexpr std::size_t kKeyLineBytesMax = 64 << 10;
  const auto take_line = [&take](std::string_view line) {
    const absl::string_view key = absl::StripAsciiWhitespace({line.data(), line.size()});
    return key.empty() ? absl::OkStatus() : take({key.data(), key.size()});
  };
  return ReadInputLines(
      {.line_bytes_max = kKeyLineBytesMax, .take = take_line, .flush = std::move(flush)});
}

}  // namespace sluice::cli
