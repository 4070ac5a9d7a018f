// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/queue_events.h"

#include <string>
#include <string_view>

#include "base/value_text.h"
#include "core/tasks/flows/queue_options.h"

namespace sluice::engine {
namespace {

/// Only keys need this: names and times have no special characters.
std::string EscapedForJson(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    escaped +=
        byte < ' ' || c == '"' || c == '\\' ? fmt::format("\\u{:04x}", byte) : std::string(1, c);
  }
  return escaped;
}

std::string LastErrorField(const core::QueueEvent& event) {
  if (event.http_status != 0)
    return fmt::format(R"(,"last_error":"HTTP_STATUS","http_status":{})", event.http_status);
  if (event.last.code == 0) return "";
  const bool is_timeout =
      event.last.code == static_cast<std::int32_t>(absl::StatusCode::kDeadlineExceeded);
  return fmt::format(R"(,"last_error":"{}")", is_timeout ? "TIMEOUT" : "NO_CONNECTION");
}

}  // namespace

StatusOr<core::JobMessage> MessageOfEvent(const core::QueueEvent& event) {
  using Type = core::QueueEvent::Type;
  SLUICE_ASSIGN_OR_RETURN(const TopicName topic,
                          core::TopicOfOption(event.queue.location.project, "events", event.topic));
  const std::string queue = event.queue.ToString();
  const char* const type = event.type == Type::kKeyFailing     ? "key.failing"
                           : event.type == Type::kKeyRecovered ? "key.recovered"
                           : event.type == Type::kKeyForgotten ? "key.forgotten"
                                                               : "task.dead_letter";
  std::string data = fmt::format(R"({{"type":"{}","time":"{}","queue":"{}","key":"{}")", type,
                                 TimeText(event.time), queue, EscapedForJson(event.key));
  if (event.type == Type::kDeadLetter) {
    data += fmt::format(R"(,"task":"{}","outcome":"{}","attempts":{})", event.task_id,
                        event.end == core::TaskEnd::kExpired ? "EXPIRED" : "EXHAUSTED",
                        event.dispatch_count);
    if (event.sequence != 0) data += fmt::format(R"(,"dead_letter":"{}")", event.sequence);
  } else {
    data += fmt::format(R"(,"failing_since":"{}")", TimeText(event.failing_since));
  }
  return core::JobMessage{.topic = topic.ToString(),
                          .data = data + LastErrorField(event) + "}",
                          .attributes = {{"key", event.key}, {"queue", queue}, {"type", type}}};
}

}  // namespace sluice::engine
