// SPDX-License-Identifier: Apache-2.0
#pragma once

// Watches files by reading them every second, and reports their content when it changes. A change
// is reported only after two reads in a row agree, because a half-written file can look valid.
//
// Threading: the callbacks run on the watch's own thread, and the destructor waits for them.
// Ownership: the file system must outlive this object.

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "env/file_system.h"
#include "env/text_file.h"
#include "env/thread_pool.h"

namespace sluice::env {

/// Watches whatever `read` returns, such as several files that belong together.
template <typename Value>
class ContentWatch {
 public:
  using Content = Value;

  /// `known` is the content that the caller has already used.
  ContentWatch(std::function<Content()> read, Content known,
               std::function<void(const Content&)> on_change)
      : read_(std::move(read)), on_change_(std::move(on_change)), content_(std::move(known)) {
    Schedule(/*is_pending=*/false);
  }

 private:
  void Schedule(bool is_pending) {
    reader_.PostAfter(absl::Milliseconds(is_pending ? 200 : 1000), [this, is_pending] {
      const Content before = std::exchange(content_, read_());
      if (is_pending && content_ == before) on_change_(content_);
      Schedule(content_ != before);
    });
  }

  const std::function<Content()> read_;
  const std::function<void(const Content&)> on_change_;
  Content content_;
  ThreadPool reader_{{.name = "file-watch"}};
};

/// Watches one text file.
class FileWatch : public ContentWatch<StatusOr<std::string>> {
 public:
  FileWatch(FileSystem& files, std::string path, std::uint64_t bytes_max, Content known,
            std::function<void(const Content&)> on_change)
      : ContentWatch([&files, path = std::move(path),
                      bytes_max] { return ReadTextFile(files, path, bytes_max); },
                     std::move(known), std::move(on_change)) {}
};

}  // namespace sluice::env
