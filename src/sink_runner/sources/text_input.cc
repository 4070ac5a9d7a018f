// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/text_input.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

namespace sluice::sink_runner {
namespace {

constexpr std::size_t kReadBytes = std::size_t{256} << 10;

}  // namespace

Status ReadError(std::string_view name, int error) {
  if (error == ENOENT) return NotFound("source {} does not exist", name);
  return FailedPrecondition("source {} cannot be read: {}", name,
                            std::system_category().message(error));
}

bool IsRegularFile(const std::string& name) { return RegularFileBytes(name).has_value(); }

std::optional<std::uint64_t> RegularFileBytes(const std::string& name) {
  struct stat facts{};
  const int result = name == "-" ? fstat(STDIN_FILENO, &facts) : stat(name.c_str(), &facts);
  if (result != 0 || !S_ISREG(facts.st_mode)) return std::nullopt;
  return facts.st_size;
}

StatusOr<std::unique_ptr<TextInput>> TextInput::Open(const std::string& name) {
  if (name == "-") {
    return std::unique_ptr<TextInput>(new TextInput("standard input", STDIN_FILENO));
  }
  // Non-blocking, because a named pipe may have no writer yet. Read waits for input with a timeout.
  const int descriptor = open(name.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (descriptor < 0) return ReadError(name, errno);
  std::unique_ptr<TextInput> input(new TextInput(name, descriptor));
  struct stat facts{};
  if (fstat(descriptor, &facts) == 0 && S_ISDIR(facts.st_mode)) {
    return FailedPrecondition("source {} is a directory", name);
  }
  return input;
}

TextInput::TextInput(std::string_view name, int descriptor) : name_(name), descriptor_(descriptor) {
  // Another process may have read the beginning of standard input.
  if (descriptor == STDIN_FILENO) begin_ = std::max<off_t>(lseek(descriptor, 0, SEEK_CUR), 0);
}

TextInput::~TextInput() {
  if (descriptor_ != STDIN_FILENO) Close();
}

void TextInput::Close() {
  if (descriptor_ >= 0) close(std::exchange(descriptor_, -1));
}

Status TextInput::OfSource(const Status& what) const {
  return WithMessage(what, fmt::format("source {} {}", name_, Message(what)));
}

StatusOr<bool> TextInput::CanSeek() {
  struct stat facts{};
  if (fstat(descriptor_, &facts) != 0 || !S_ISREG(facts.st_mode)) return false;
  SLUICE_ASSIGN_OR_RETURN(const std::string head, ReadAt(0, kInputStartBytes));
  const StatusOr<InputForm> form = DetectInputForm(head, true);
  if (!form.ok()) return OfSource(form.status());
  is_form_known_ = *form == InputForm::kPlain;
  return is_form_known_;
}

StatusOr<std::string> TextInput::ReadAt(std::uint64_t offset, std::size_t bytes) const {
  std::string text(bytes, '\0');
  const ssize_t n = pread(descriptor_, text.data(), bytes, begin_ + static_cast<off_t>(offset));
  if (n < 0) return ReadError(name_, errno);
  text.resize(static_cast<std::size_t>(n));
  return text;
}

Status TextInput::Seek(std::uint64_t offset) {
  const off_t place = begin_ + static_cast<off_t>(offset);
  if (lseek(descriptor_, place, SEEK_SET) == place) return {};
  return Internal("cannot seek in source {}", name_);
}

StatusOr<bool> TextInput::Read(Duration timeout, std::string* out) {
  if (decoder_ != nullptr) {  // the last input may contain more text
    const StatusOr<bool> has_more = decoder_->Take(out);
    if (!has_more.ok()) return OfSource(has_more.status());
    if (*has_more) return true;
  }
  pollfd wanted{.fd = descriptor_, .events = POLLIN, .revents = 0};
  const int ready = poll(&wanted, 1, static_cast<int>(absl::ToInt64Milliseconds(timeout)));
  if (ready == 0 || (ready < 0 && errno == EINTR)) return false;
  const std::size_t begin = out->size();
  out->resize(begin + kReadBytes);
  const ssize_t n = read(descriptor_, out->data() + begin, kReadBytes);
  const int error = errno;
  out->resize(begin + static_cast<std::size_t>(std::max<ssize_t>(n, 0)));
  if (n < 0) {
    if (error == EINTR || error == EAGAIN) return false;
    return Internal("source {} cannot be read: {}", name_, std::system_category().message(error));
  }
  read_bytes_ += static_cast<std::uint64_t>(n);
  if (!is_form_known_ || decoder_ != nullptr) {
    if (const Status status = Decode(begin, n == 0, out); !status.ok()) return OfSource(status);
  }
  is_end_ = n == 0 && out->size() == begin;
  return true;
}

bool TextInput::has_waiting_bytes() const {
  int bytes = 0;
  return ioctl(descriptor_, FIONREAD, &bytes) == 0 && bytes > 0;
}

bool TextInput::has_writer() const {
  pollfd events{.fd = descriptor_, .events = 0, .revents = 0};
  return poll(&events, 1, 0) <= 0 || (events.revents & POLLHUP) == 0;
}

bool TextInput::is_terminal() const { return isatty(descriptor_) == 1; }

std::uint64_t TextInput::FileOffset(std::uint64_t offset, std::uint64_t text_bytes) const {
  if (decoder_ != nullptr && text_bytes > 0) {
    const double share = static_cast<double>(offset) / static_cast<double>(text_bytes);
    offset = static_cast<std::uint64_t>(
        share * static_cast<double>(read_bytes_ - decoder_->pending_bytes()));
  }
  return static_cast<std::uint64_t>(begin_) + offset;
}

/// Replaces the input in `out` from `begin` on by its decoded text.
Status TextInput::Decode(std::size_t begin, bool is_end, std::string* out) {
  start_.append(*out, begin);
  out->resize(begin);
  if (!is_form_known_) {
    SLUICE_ASSIGN_OR_RETURN(const InputForm form, DetectInputForm(start_, is_end));
    if (form == InputForm::kTooShort) return {};
    is_form_known_ = true;
    if (form == InputForm::kDecoded) decoder_ = std::make_unique<InputDecoder>(start_);
  }
  const std::string bytes = std::exchange(start_, {});
  if (decoder_ == nullptr) {
    out->append(bytes);
    return {};
  }
  decoder_->Add(bytes, is_end);
  return decoder_->Take(out).status();
}

}  // namespace sluice::sink_runner
