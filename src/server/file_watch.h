// SPDX-License-Identifier: Apache-2.0
#pragma once

// Watches a file by reading it every second, and reports its content when it changes. A change is
// reported only after two reads in a row agree, because a half-written file can look valid.
//
// Threading: the callback runs on the watch's own thread.
// Ownership: the file system must outlive this object.

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "env/file_system.h"
#include "env/thread_pool.h"

namespace sluice::server {

class FileWatch {
 public:
  using Content = StatusOr<std::string>;

  /// `known` is the content that the caller has already used.
  FileWatch(env::FileSystem& files, std::string path, std::uint64_t bytes_max, Content known,
            std::function<void(const Content&)> on_change)
      : files_(files),
        path_(std::move(path)),
        bytes_max_(bytes_max),
        on_change_(std::move(on_change)),
        content_(std::move(known)) {
    Schedule(/*is_pending=*/false);
  }

 private:
  void Schedule(bool is_pending) {
    reader_.PostAfter(absl::Milliseconds(is_pending ? 200 : 1000), [this, is_pending] {
      const Content before = std::exchange(content_, env::ReadFile(files_, path_, bytes_max_));
      if (is_pending && content_ == before) on_change_(content_);
      Schedule(content_ != before);
    });
  }

  env::FileSystem& files_;
  const std::string path_;
  const std::uint64_t bytes_max_;
  const std::function<void(const Content&)> on_change_;
  Content content_;
  env::ThreadPool reader_{{.name = "file-watch"}};
};

}  // namespace sluice::server
