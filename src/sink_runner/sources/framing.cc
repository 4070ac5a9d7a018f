// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/framing.h"

#include <algorithm>
#include <utility>

#include "base/text_encoding.h"
#include "sink_runner/options/blank.h"

namespace sluice::sink_runner {
namespace {

constexpr char kRecordSeparator = '\x1e';

}  // namespace

Framing FramingOf(std::string_view head, bool is_whole) {
  is_whole = is_whole || head.size() >= kFramingBytes;
  head = head.substr(0, kFramingBytes);
  if (head.starts_with(kUtf8ByteOrderMark)) head.remove_prefix(kUtf8ByteOrderMark.size());
  const Framing unless_more_comes = is_whole ? Framing::kLines : Framing::kUnknown;
  head.remove_prefix(std::min(head.find_first_not_of(kBlank), head.size()));
  if (head.empty()) return unless_more_comes;
  if (head.front() == kRecordSeparator) return Framing::kValues;
  if (head.front() == '[') {
    // An array contains objects; other lines may also begin with a bracket, such as those of a log.
    const std::size_t first = head.find_first_not_of(kBlank, 1);
    if (first == std::string_view::npos) return is_whole ? Framing::kValues : Framing::kUnknown;
    return head[first] == '{' || head[first] == ']' ? Framing::kValues : Framing::kLines;
  }
  if (head.front() != '{') return Framing::kLines;
  const std::size_t line_end = head.find_first_of(kLineBreaks);
  if (line_end == std::string_view::npos && !is_whole) return Framing::kUnknown;
  const std::string_view line = head.substr(0, line_end);
  const std::size_t end = ValueScanner().FindEnd(line, 0);
  if (end == std::string_view::npos) {
    // The first line of an indented object is only its bracket; otherwise the line is incomplete.
    const bool is_alone = line.find_first_not_of(kBlank, 1) == std::string_view::npos;
    return is_alone ? Framing::kValues : Framing::kLines;
  }
  // Another object on the same line, or the comma of a list without brackets.
  std::size_t next = line.find_first_not_of(kBlank, end);
  if (next != std::string_view::npos && line[next] == ',') {
    next = line.find_first_not_of(kBlank, next + 1);
    if (next == std::string_view::npos) return Framing::kValues;
  }
  const bool has_another = next != std::string_view::npos && line[next] == '{';
  return has_another ? Framing::kValues : Framing::kLines;
}

std::size_t ValueScanner::End(std::size_t at) {
  *this = {};
  return at;
}

std::size_t ValueScanner::FindEnd(std::string_view text, std::size_t at) {
  for (; at < text.size(); ++at) {
    const char c = text[at];
    // JSON does not contain this character, so it ends a truncated text.
    if (c == kRecordSeparator && is_inside_) return End(at);
    if (is_quoted_) {
      if (std::exchange(is_escaped_, false)) continue;
      if (c == '\\') {
        is_escaped_ = true;
      } else if (c == '"') {
        is_quoted_ = false;
        if (depth_ == 0) return End(at + 1);
      }
      continue;
    }
    if (c == '{' || c == '[') {
      ++depth_;
    } else if (c == '}' || c == ']') {
      if (depth_ == 0) return End(is_inside_ ? at : at + 1);  // the bracket of an enclosing array
      if (--depth_ == 0) return End(at + 1);
    } else if (c == '"') {
      is_quoted_ = true;
    } else if (depth_ == 0 && is_inside_ && kBetweenValues.find(c) != std::string_view::npos) {
      return End(at);
    }
    is_inside_ = true;
  }
  return std::string_view::npos;
}

}  // namespace sluice::sink_runner
