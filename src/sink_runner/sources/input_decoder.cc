// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/input_decoder.h"

#define ZLIB_CONST  // for const input
#include <zlib.h>

#include <algorithm>
#include <array>
#include <utility>

namespace sluice::sink_runner {
namespace {

using namespace std::string_view_literals;

constexpr std::size_t kPartBytes = std::size_t{256} << 10;
constexpr std::string_view kGzip = "\x1f\x8b";

struct Foreign {
  std::string_view magic;
  std::string_view name;
  std::string_view command;  // converts it to text
};
constexpr std::array kForeign = {
    Foreign{"\x28\xb5\x2f\xfd", "zstd data", "zstd -dc"},
    Foreign{"BZh", "bzip2 data", "bzip2 -dc"},
    Foreign{"\xfd"
            "7zXZ\0"sv,
            "xz data", "xz -dc"},
    Foreign{"PK\x03\x04", "a zip archive", "unzip -p"},
};

}  // namespace

StatusOr<InputForm> DetectInputForm(std::string_view head, bool is_whole) {
  const auto may_become = [&](std::string_view magic) {
    return head.size() < magic.size() && magic.starts_with(head);
  };
  const bool is_open =
      head.size() < 2 || may_become(kGzip) || may_become(kUtf8ByteOrderMark) ||
      may_become("\xff\xfe\0\0"sv) ||
      std::ranges::any_of(kForeign, [&](const Foreign& form) { return may_become(form.magic); });
  if (is_open && !is_whole) return InputForm::kTooShort;
  if (head.starts_with(kGzip)) return InputForm::kDecoded;
  for (const Foreign& form : kForeign) {
    if (!head.starts_with(form.magic)) continue;
    return FailedPrecondition("is {}; convert it: {} FILE | sluice sink --from -", form.name,
                              form.command);
  }
  const TextEncoding encoding = DetectTextEncoding(head).encoding;
  if (encoding == TextEncoding::kOtherWide) return FailedPrecondition("{}", kIsOtherWideText);
  return encoding == TextEncoding::kUtf8 ? InputForm::kPlain : InputForm::kDecoded;
}

void InputDecoder::EndInflate::operator()(z_stream_s* stream) const {
  ::inflateEnd(stream);
  delete stream;
}

InputDecoder::InputDecoder(std::string_view head) {
  if (!head.starts_with(kGzip)) return;
  constexpr int kGzipAlone = 16;  // zlib's flag for the gzip format only
  inflate_.reset(new z_stream{});
  SLUICE_CHECK(::inflateInit2(inflate_.get(), kGzipAlone + MAX_WBITS) == Z_OK, "zlib has memory");
}

InputDecoder::~InputDecoder() = default;

StatusOr<bool> InputDecoder::Take(std::string* out) {
  const std::size_t before = out->size();
  while (out->size() == before) {
    SLUICE_ASSIGN_OR_RETURN(const std::string part, NextPart());
    SLUICE_RETURN_IF_ERROR(AddText(part, out));
    if (part.empty()) break;
  }
  return out->size() > before;
}

StatusOr<std::string> InputDecoder::NextPart() {
  if (inflate_ != nullptr) return Unpack();
  used_ = 0;
  return std::exchange(packed_, {});
}

StatusOr<std::string> InputDecoder::Unpack() {
  std::string part(kPartBytes, '\0');
  inflate_->next_out = reinterpret_cast<Bytef*>(part.data());
  inflate_->avail_out = static_cast<uInt>(part.size());
  while (inflate_->avail_out > 0) {
    // There may be several gzip members, and zero padding after the last.
    if (!is_inside_) {
      used_ = std::min(packed_.find_first_not_of('\0', used_), packed_.size());
      if (used_ == packed_.size()) break;
      if (packed_[used_] != kGzip[0]) {
        return FailedPrecondition("has other data after its gzip data");
      }
      ::inflateReset(inflate_.get());
      is_inside_ = true;
    }
    inflate_->next_in = reinterpret_cast<const Bytef*>(packed_.data()) + used_;
    inflate_->avail_in = static_cast<uInt>(packed_.size() - used_);
    const int result = ::inflate(inflate_.get(), Z_NO_FLUSH);
    used_ = packed_.size() - inflate_->avail_in;
    if (result == Z_STREAM_END) {
      is_inside_ = false;
    } else if (result == Z_BUF_ERROR) {  // needs more input
      break;
    } else if (result != Z_OK) {
      return FailedPrecondition("has damaged gzip data ({})",
                                inflate_->msg == nullptr ? "unknown reason" : inflate_->msg);
    }
  }
  if (used_ == packed_.size()) {
    packed_.clear();
    used_ = 0;
  }
  part.resize(part.size() - inflate_->avail_out);
  if (part.empty() && is_ended_ && is_inside_) {
    return FailedPrecondition(
        "ends within its gzip data: it is truncated, or is still being written");
  }
  return part;
}

Status InputDecoder::AddText(std::string_view part, std::string* out) {
  const bool is_end = part.empty() && is_ended_;
  if (!has_begun_) {
    start_ += part;
    SLUICE_ASSIGN_OR_RETURN(const InputForm form, DetectInputForm(start_, is_end));
    if (form == InputForm::kTooShort) return {};
    if (inflate_ != nullptr && start_.starts_with(kGzip)) {
      return FailedPrecondition(
          "is compressed twice; convert it: gzip -dc FILE | sluice sink --from -");
    }
    const DetectedEncoding text = DetectTextEncoding(start_);
    if (text.encoding != TextEncoding::kUtf8) {
      utf16_.emplace(text.encoding == TextEncoding::kUtf16Big);
      start_.erase(0, text.mark_bytes);
    }
    has_begun_ = true;
    const std::string start = std::exchange(start_, {});
    return AddText(start, out);
  }
  if (!utf16_) {
    out->append(part);
    return {};
  }
  utf16_->Read(part, out);
  if (is_end) utf16_->End(out);
  return {};
}

}  // namespace sluice::sink_runner
