// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the parts of a task that HTTP and App Engine requests have in common.
//
// Pure functions; any thread.

#include <string>
#include <string_view>

#include "google/cloud/tasks/v2/task.pb.h"

namespace sluice::cli {

/// The last part of the task's name.
[[nodiscard]] std::string_view IdOfTask(const google::cloud::tasks::v2::Task& task);

/// The value of the header, in whatever case its name is written, or null.
[[nodiscard]] const std::string* FindTaskHeader(const google::cloud::tasks::v2::Task& task,
                                                std::string_view name);

/// Whether two tasks have the same method, URL, body and `Sluice-Key`. Other headers do not count,
/// because services add and drop some when they store a task.
[[nodiscard]] bool HaveSameRequest(const google::cloud::tasks::v2::Task& a,
                                   const google::cloud::tasks::v2::Task& b);

}  // namespace sluice::cli
