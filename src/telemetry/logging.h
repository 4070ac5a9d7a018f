// SPDX-License-Identifier: Apache-2.0
#pragma once

// Structured log on standard error, one line for each event. As text
//   2030-01-31T10:00:00.123456Z INFO queue_created queue=projects/p/... rate=10
// or as a JSON object with the members time, level, event and the fields. Event names are words
// with underscores, to be easy to search for. Never log bodies, headers or tokens.
//
// Threading: any thread. The lane and the I/O threads call only PostInfo, because the other methods
// wait for their line: up to a second with an OutputQueue, and otherwise without a limit.
// Failure: lines that cannot be written are lost without an error.

#include <fmt/format.h>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>

#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"
#include "telemetry/output_queue.h"

namespace sluice::telemetry {

enum class LogLevel : std::uint8_t { kDebug, kInfo, kWarn, kError, kOff };
enum class LogFormat : std::uint8_t { kText, kJson };

inline constexpr std::size_t kLogValueBytesMax = 4096;  // longer values are cut

class Logger {
 public:
  /// A key with a string, number or boolean.
  class Field {
   public:
    Field(std::string_view key, std::string_view text) : key_(key), value_(text) {}
    Field(std::string_view key, const char* text) : Field(key, std::string_view(text)) {}
    Field(std::string_view key, const std::string& text) : Field(key, std::string_view(text)) {}
    Field(std::string_view key, bool value)
        : key_(key), value_(value ? "true" : "false"), is_text_(false) {}
    template <class Number>
      requires std::integral<Number> || std::floating_point<Number>
    Field(std::string_view key, Number value)
        : key_(key), value_(fmt::format("{}", value)), is_text_(false) {}

   private:
    friend class Logger;
    std::string_view key_;
    std::string value_;
    bool is_text_ = true;
  };
  using Fields = std::initializer_list<Field>;
  /// Gets lines without the line break; for tests.
  using LineSink = std::function<void(std::string_view)>;

  /// Writes to `queue`, as a running server must, or else straight to standard error. `clock` is
  /// for the timestamps. Both must outlive this.
  Logger(LogLevel level, LogFormat format, const env::Clock& clock, OutputQueue* queue = nullptr);
  Logger(LogLevel level, LogFormat format, const env::Clock& clock, LineSink sink);
  Logger(const Logger&) = delete;
  Logger& operator=(const Logger&) = delete;

  void Debug(std::string_view event, Fields fields = {}) { Log(LogLevel::kDebug, event, fields); }
  void Info(std::string_view event, Fields fields = {}) { Log(LogLevel::kInfo, event, fields); }
  void Warn(std::string_view event, Fields fields = {}) { Log(LogLevel::kWarn, event, fields); }
  void Error(std::string_view event, Fields fields = {}) { Log(LogLevel::kError, event, fields); }
  void Log(LogLevel level, std::string_view event, Fields fields);
  /// Like Info, but does not wait for the line. It is for events that can be frequent.
  void PostInfo(LineKind kind, std::string_view event, Fields fields) {
    Post(kind, LogLevel::kInfo, event, fields);
  }
  /// Writes `text` as it is, at any level, and waits like Log. Requires: the logger has a queue.
  void WriteText(std::string text);

  /// How many lines of any kind were dropped because the reader did not keep up.
  [[nodiscard]] std::uint64_t lines_dropped() const;

 private:
  static std::string FormatLine(LogFormat format, Time time, LogLevel level, std::string_view event,
                                Fields fields);
  /// Returns whether the line went to the queue.
  bool Post(LineKind kind, LogLevel level, std::string_view event, Fields fields);
  void Enqueue(LineKind kind, Time now, std::string text);

  const LogLevel level_;
  const LogFormat format_;
  const env::Clock& clock_;
  OutputQueue* const queue_ = nullptr;
  env::Mutex line_mutex_;
  LineSink on_line_ ABSL_GUARDED_BY(line_mutex_);  // used if there is no queue
};

}  // namespace sluice::telemetry
