// SPDX-License-Identifier: Apache-2.0
#pragma once

// Error handling. Sluice's functions report expected failures by returning Abseil's Status or
// StatusOr. The status codes are the canonical codes that gRPC and Google's APIs use, and each code
// tells the caller what to do next (see "Errors" in Sluice's CONTRIBUTING.md).
//
// SLUICE_CHECK is for programming errors and for states that would corrupt data. It aborts the
// process, even in release builds.
//
// Threading: these functions may be called from any thread.

#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace sluice {

using absl::Status;
using absl::StatusOr;

/// Ignores a status on purpose. `why` documents the reason in the calling code.
inline void IgnoreError(const Status& status, std::string_view why) {
  static_cast<void>(status);
  static_cast<void>(why);
}

/// Returns the message of `status` as a std::string_view, which is valid as long as `status` is.
/// This function exists because Abseil may be built with a string_view type of its own, which does
/// not convert to the standard type.
inline std::string_view Message(const Status& status) {
  return {status.message().data(), status.message().size()};
}

/// Defines one function for each status code below. The function returns a status with that code
/// and a message in the syntax of fmt::format, for example `InvalidArgument("queue {} ...", id)`.
#define SLUICE_STATUS_FACTORY(name, code)                                                    \
  template <typename... Args>                                                                \
  [[nodiscard]] Status name(fmt::format_string<Args...> format, Args&&... args) {            \
    return Status(absl::StatusCode::code, fmt::format(format, std::forward<Args>(args)...)); \
  }
SLUICE_STATUS_FACTORY(InvalidArgument, kInvalidArgument)
SLUICE_STATUS_FACTORY(NotFound, kNotFound)
SLUICE_STATUS_FACTORY(AlreadyExists, kAlreadyExists)
SLUICE_STATUS_FACTORY(FailedPrecondition, kFailedPrecondition)
SLUICE_STATUS_FACTORY(ResourceExhausted, kResourceExhausted)
SLUICE_STATUS_FACTORY(Unavailable, kUnavailable)
SLUICE_STATUS_FACTORY(Unimplemented, kUnimplemented)
SLUICE_STATUS_FACTORY(OutOfRange, kOutOfRange)
SLUICE_STATUS_FACTORY(DataLoss, kDataLoss)
SLUICE_STATUS_FACTORY(Aborted, kAborted)
SLUICE_STATUS_FACTORY(Cancelled, kCancelled)
SLUICE_STATUS_FACTORY(DeadlineExceeded, kDeadlineExceeded)
SLUICE_STATUS_FACTORY(Internal, kInternal)
#undef SLUICE_STATUS_FACTORY

/// Returns `error` with another message, which usually quotes the old one. The code stays, and so
/// do the details (Abseil's payloads) by which callers recognise the error.
[[nodiscard]] Status WithMessage(const Status& error, std::string_view message);
/// The common case of WithMessage, which gives "PREFIX: MESSAGE". OK stays OK.
[[nodiscard]] Status WithPrefix(std::string_view prefix, const Status& error);

/// Prints the location, the condition and the message to standard error, then aborts the process.
/// SLUICE_CHECK calls this function.
[[noreturn]] void CheckFailed(std::string_view file, int line, std::string_view condition,
                              std::string_view message);

}  // namespace sluice

/// Aborts the process if `condition` is false. Use it for conditions that data integrity depends
/// on.
#define SLUICE_CHECK(condition, message)                                \
  do {                                                                  \
    if (!(condition)) [[unlikely]]                                      \
      ::sluice::CheckFailed(__FILE__, __LINE__, #condition, (message)); \
  } while (false)

/// Evaluates `expression`, which yields a Status. If that status is an error, the calling function
/// returns it.
#define SLUICE_RETURN_IF_ERROR(expression)                                                         \
  do {                                                                                             \
    if (::absl::Status sluice_status_ = (expression); !sluice_status_.ok()) return sluice_status_; \
  } while (false)

#define SLUICE_CONCAT_INNER(a, b) a##b
#define SLUICE_CONCAT(a, b) SLUICE_CONCAT_INNER(a, b)
/// Evaluates `expression`, which yields a StatusOr, and assigns its value to `target`, which may be
/// a declaration. If there is an error instead of a value, the calling function returns that error.
/// The macro expands to several statements, so use it only inside braces.
#define SLUICE_ASSIGN_OR_RETURN(target, expression)        \
  auto SLUICE_CONCAT(sluice_or_, __LINE__) = (expression); \
  if (!SLUICE_CONCAT(sluice_or_, __LINE__).ok())           \
    return SLUICE_CONCAT(sluice_or_, __LINE__).status();   \
  target = *std::move(SLUICE_CONCAT(sluice_or_, __LINE__))
