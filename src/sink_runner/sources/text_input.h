// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the text of a file, a pipe or standard input. Plain text is returned unchanged. Gzip and
// UTF-16 are decoded (input_decoder.h); offsets in the text are then not offsets in the file.
//
// Threading: one thread. Failure: NOT_FOUND, FAILED_PRECONDITION and INTERNAL with the name of the
// source.

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sink_runner/sources/input_decoder.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink_runner {

/// The error for a source that cannot be opened or read; `error` is an `errno`.
[[nodiscard]] Status ReadError(std::string_view name, int error);

/// Whether the source is a regular file, unlike a pipe or a terminal, whose input may never end.
/// `name` is a path, or "-" for standard input.
[[nodiscard]] bool IsRegularFile(const std::string& name);
/// Returns the size of the source on disk, if it is a regular file.
[[nodiscard]] std::optional<std::uint64_t> RegularFileBytes(const std::string& name);

/// An open source.
class TextInput {
 public:
  /// `name` is a path, or "-" for standard input.
  static StatusOr<std::unique_ptr<TextInput>> Open(const std::string& name);
  ~TextInput();
  TextInput(const TextInput&) = delete;
  TextInput& operator=(const TextInput&) = delete;

  /// The name for messages.
  [[nodiscard]] std::string_view name() const { return name_; }

  /// Whether the input can seek, which is possible only for plain text files. Call it before the
  /// first Read.
  StatusOr<bool> CanSeek();
  /// Both require CanSeek. ReadAt returns fewer bytes at the end of the file.
  StatusOr<std::string> ReadAt(std::uint64_t offset, std::size_t bytes) const;
  Status Seek(std::uint64_t offset);

  /// Appends available text to `out`, waiting for it up to `timeout`. Returns false after a
  /// timeout. At the end of the input it appends nothing, returns true, and `is_end` is set.
  StatusOr<bool> Read(Duration timeout, std::string* out);
  /// Whether input is waiting to be read. Unlike Read, this takes nothing out of a pipe.
  [[nodiscard]] bool has_waiting_bytes() const;
  /// False once all writers have closed the pipe, so that no more can come than it holds.
  [[nodiscard]] bool has_writer() const;
  /// Closes even standard input, so that its writer gets an error instead of losing what it writes.
  void Close();
  [[nodiscard]] bool is_terminal() const;
  [[nodiscard]] bool is_end() const { return is_end_; }
  [[nodiscard]] bool is_decoded() const { return decoder_ != nullptr; }
  /// Returns the offset in the file that belongs to an offset in the text. For decoded input, it is
  /// an estimate from `text_bytes`, the length of all text that Read has returned.
  [[nodiscard]] std::uint64_t FileOffset(std::uint64_t offset, std::uint64_t text_bytes) const;

 private:
  TextInput(std::string_view name, int descriptor);
  Status Decode(std::size_t begin, bool is_end, std::string* out);
  [[nodiscard]] Status OfSource(const Status& what) const;

  const std::string name_;
  int descriptor_;   // -1 after Close
  off_t begin_ = 0;  // the initial file offset of standard input
  std::uint64_t read_bytes_ = 0;
  bool is_end_ = false;
  bool is_form_known_ = false;
  std::string start_;                      // input read before the format is known
  std::unique_ptr<InputDecoder> decoder_;  // null: plain text
};

}  // namespace sluice::sink_runner
