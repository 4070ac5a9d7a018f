// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which request headers of an HTTP task are set by the service and which by the caller, which bytes
// a header may contain, and how values are compared. Checked when a task is created (headers of the
// service are not stored) and again when it is sent.
//
// Pure functions; any thread.

#include <string_view>

namespace sluice {

/// The User-Agent of every HTTP task; also part of the stored task.
inline constexpr std::string_view kTaskUserAgent = "Google-Cloud-Tasks";
/// Every request of a job has these three headers.
inline constexpr std::string_view kJobHeader = "X-CloudScheduler";
inline constexpr std::string_view kJobNameHeader = "X-CloudScheduler-JobName";
inline constexpr std::string_view kJobTimeHeader = "X-CloudScheduler-ScheduleTime";
/// The User-Agent of an App Engine task, appended to the caller's.
inline constexpr std::string_view kAppEngineUserAgent =
    "AppEngine-Google; (+http://code.google.com/appengine)";

/// Compares header names, ignoring ASCII case.
[[nodiscard]] bool IsSameHeader(std::string_view a, std::string_view b);

/// Whether callers cannot set the header, ignoring case: it is computed from the request (Host,
/// Content-Length), replaced (User-Agent, X-CloudTasks-*), reserved (X-Google-*, X-AppEngine-*), or
/// belongs to the connection (Connection, Transfer-Encoding, Upgrade and others).
///
/// A stored task has its other headers, with their case, and `User-Agent: ` kTaskUserAgent.
[[nodiscard]] bool IsServiceHeader(std::string_view name);

/// A token of RFC 9110: at least one byte, no separators, no spaces.
[[nodiscard]] bool IsValidHeaderName(std::string_view name);

/// No control characters except the tab. Bytes above 127 are valid.
[[nodiscard]] bool IsValidHeaderValue(std::string_view value);

/// Whether the value of a Content-Type is `media_type`, ignoring case and parameters.
[[nodiscard]] bool IsMediaType(std::string_view content_type, std::string_view media_type);

}  // namespace sluice
