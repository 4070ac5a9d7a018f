// SPDX-License-Identifier: Apache-2.0
#pragma once

// Derives task ids from deduplication keys. A deduplication key is the string that the user's
// TaskIdExtractor returns for a record. Records with the same key get the same task name, so the
// queue rejects the duplicates.
//
// Threading: use each hasher from one thread at a time, because it reuses its digest context.

#include <memory>
#include <string>
#include <string_view>

namespace sluice::sink {

inline constexpr int kHashedIdLength = 64;

/// Computes the task id of a key, which is the key's SHA-256 digest in lower-case hexadecimal. Any
/// key gives a valid id, and equal keys give equal ids.
class TaskIdHasher {
 public:
  TaskIdHasher();
  ~TaskIdHasher();
  TaskIdHasher(const TaskIdHasher&) = delete;
  TaskIdHasher& operator=(const TaskIdHasher&) = delete;

  /// Appends the 64 characters of the id of `key` to `out`. Does not allocate if `out` has enough
  /// capacity.
  void AppendId(std::string_view key, std::string& out);

 private:
  struct Context;
  std::unique_ptr<Context> context_;
};

}  // namespace sluice::sink
