// SPDX-License-Identifier: Apache-2.0
#pragma once

// Detects the format of input from its first bytes, and decodes gzip and UTF-16 to UTF-8 text in
// parts. Memory is bounded by the size of a part, whatever the compression ratio.
//
// Threading: one thread. Failure: FAILED_PRECONDITION for other formats, with a command that
// converts them, and for damaged or truncated gzip data. Callers prepend the name of the source to
// the message.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/text_encoding.h"
#include "sluice/status.h"

struct z_stream_s;

namespace sluice::sink_runner {

enum class InputForm : std::uint8_t { kTooShort, kPlain, kDecoded };

/// The number of bytes that is always enough for DetectInputForm.
inline constexpr std::size_t kInputStartBytes = 8;

/// Detects the format. `is_whole` means that `head` is the complete input, so that kTooShort is
/// never returned.
StatusOr<InputForm> DetectInputForm(std::string_view head, bool is_whole);

/// Decodes input of the form kDecoded.
class InputDecoder {
 public:
  /// `head` is the beginning of the input, which must also be passed to Add.
  explicit InputDecoder(std::string_view head);
  ~InputDecoder();
  InputDecoder(const InputDecoder&) = delete;
  InputDecoder& operator=(const InputDecoder&) = delete;

  /// Adds input. Call it only after Take has returned false. `is_end` marks the current end of the
  /// input.
  void Add(std::string_view bytes, bool is_end) {
    packed_.append(bytes);
    is_ended_ = is_end;
  }

  /// Appends the next part of the text. Returns false if more input is needed.
  StatusOr<bool> Take(std::string* out);
  /// The bytes that were added, but are not decoded yet.
  [[nodiscard]] std::size_t pending_bytes() const { return packed_.size() - used_; }

 private:
  struct EndInflate {
    void operator()(z_stream_s* stream) const;
  };

  StatusOr<std::string> NextPart();
  StatusOr<std::string> Unpack();
  Status AddText(std::string_view part, std::string* out);

  std::string packed_;
  std::size_t used_ = 0;  // decoded bytes of packed_
  bool is_ended_ = false;
  std::unique_ptr<z_stream_s, EndInflate> inflate_;  // null: not compressed
  bool is_inside_ = false;                           // a gzip member; there may be several
  std::string start_;                                // buffers the text until its encoding is known
  bool has_begun_ = false;                           // the encoding is known
  std::optional<Utf16Decoder> utf16_;
};

}  // namespace sluice::sink_runner
