// SPDX-License-Identifier: Apache-2.0
#include "telemetry/logging.h"

#include <array>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/json_codec.h"
#include "base/printable.h"
#include "base/value_text.h"

namespace sluice::telemetry {
namespace {

constexpr std::string_view kCutMark = "...";

struct DropEvent {
  LogLevel level;
  std::string_view name;
};
/// The event that reports the dropped lines of each LineKind.
constexpr std::array<DropEvent, kLinesWaitingMax.size()> kDropEvents = {
    DropEvent{LogLevel::kError, "log_lines_dropped"},
    DropEvent{LogLevel::kError, "audit_events_dropped"},
    DropEvent{LogLevel::kWarn, "attempt_lines_dropped"}};

std::string_view LevelName(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return "DEBUG";
    case LogLevel::kInfo:
      return "INFO";
    case LogLevel::kWarn:
      return "WARN";
    case LogLevel::kError:
      return "ERROR";
    case LogLevel::kOff:
      break;
  }
  return "OFF";
}

void WriteToStandardError(std::string_view line) {
  std::fputs(fmt::format("{}\n", line).c_str(), stderr);
}

/// A JSON string without control characters for terminals. Bytes that are not UTF-8 become the
/// replacement character.
std::string Quoted(std::string_view text) {
  return PrintableJson(SerializeJsonLossy(nlohmann::json(text)));
}

bool NeedsQuotes(std::string_view text) {
  if (text.empty()) return true;
  for (const unsigned char c : text) {
    if (c <= ' ' || c == '"' || c == '=' || c == '\\' || c >= 0x7f) return true;
  }
  return false;
}

std::string Cut(std::string_view text) {
  if (text.size() <= kLogValueBytesMax) return std::string(text);
  return std::string(text.substr(0, kLogValueBytesMax)).append(kCutMark);
}

}  // namespace

Logger::Logger(LogLevel level, LogFormat format, const env::Clock& clock, OutputQueue* queue)
    : level_(level),
      format_(format),
      clock_(clock),
      queue_(queue),
      on_line_(WriteToStandardError) {}

Logger::Logger(LogLevel level, LogFormat format, const env::Clock& clock, LineSink sink)
    : level_(level), format_(format), clock_(clock), on_line_(std::move(sink)) {}

void Logger::Log(LogLevel level, std::string_view event, Fields fields) {
  if (Post(LineKind::kOther, level, event, fields)) queue_->Await();
}

void Logger::WriteText(std::string text) {
  Enqueue(LineKind::kOther, clock_.Now(), std::move(text));
  queue_->Await();
}

std::uint64_t Logger::lines_dropped() const {
  return queue_ == nullptr ? 0 : queue_->lines_dropped();
}

bool Logger::Post(LineKind kind, LogLevel level, std::string_view event, Fields fields) {
  if (level < level_) return false;
  const Time now = clock_.Now();
  std::string line = FormatLine(format_, now, level, event, fields);
  if (queue_ == nullptr) {
    const env::MutexLock lock(line_mutex_);
    on_line_(line);
    return false;
  }
  Enqueue(kind, now, std::move(line) + '\n');
  return true;
}

void Logger::Enqueue(LineKind kind, Time now, std::string text) {
  // The report has the time of the first line that is missing. It may outlive this logger.
  queue_->Post(kind, std::move(text), [format = format_, kind, now](std::uint64_t count) {
    const DropEvent& report = kDropEvents[static_cast<std::size_t>(kind)];
    return FormatLine(format, now, report.level, report.name, {{"count", count}}) + '\n';
  });
}

std::string Logger::FormatLine(LogFormat format, Time time, LogLevel level, std::string_view event,
                               Fields fields) {
  std::string line;
  if (format == LogFormat::kJson) {
    line = fmt::format(R"({{"time":"{}","level":"{}","event":{})", TimeText(time), LevelName(level),
                       Quoted(event));
    for (const Field& field : fields) {
      line += fmt::format(",{}:{}", Quoted(field.key_),
                          field.is_text_ ? Quoted(Cut(field.value_)) : field.value_);
    }
    line += '}';
  } else {
    line = fmt::format("{} {} {}", TimeText(time), LevelName(level), event);
    for (const Field& field : fields) {
      const std::string value = Cut(field.value_);
      line += fmt::format(" {}={}", field.key_, NeedsQuotes(value) ? Quoted(value) : value);
    }
  }
  return line;
}

}  // namespace sluice::telemetry
