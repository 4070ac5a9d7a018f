// SPDX-License-Identifier: Apache-2.0
#include "net/client/http_response_reader.h"

#include <algorithm>
#include <charconv>
#include <system_error>

#include "base/http_headers.h"
#include "base/take_until.h"
#include "base/text.h"

namespace sluice::net {
namespace {

constexpr std::string_view kProtocolPrefix = "HTTP/";
/// The status must end within this many bytes. Other protocols may never send a line feed, so the
/// reader cannot wait for one.
constexpr std::size_t kStatusOffsetMax = 32;
constexpr std::size_t kStatusDigits = 3;
/// A reader that waits for its next response keeps no larger buffers than this.
constexpr std::size_t kIdleBufferBytesMax = 4096;

struct ResponseField {
  std::string_view name;
  std::string_view value;
};

/// Removes the first header line from `fields`.
ResponseField TakeField(std::string_view* fields) {
  std::string_view line = TakeUntil('\n', fields);
  const std::string_view name = TakeUntil(':', &line);
  return {Trimmed(name), Trimmed(line)};
}

bool ListsToken(std::string_view list, std::string_view token) {
  while (!list.empty()) {
    std::string_view item = TakeUntil(',', &list);
    if (IsSameHeader(Trimmed(TakeUntil(';', &item)), token)) return true;
  }
  return false;
}

/// What the headers say about the end of the body and of the connection.
struct Framing {
  std::optional<std::uint64_t> length;
  bool has_invalid_length = false;
  int encodings = 0;  // the number of Transfer-Encoding headers
  bool is_chunked = false;
  bool has_other_encoding = false;
  bool says_close = false;
  bool says_keep_alive = false;

  /// RFC 9110 (8.6) lets a recipient accept a length that is repeated, also within one header.
  void AddLengths(std::string_view list) {
    has_invalid_length |= list.empty();
    while (!list.empty()) {
      const auto each = ParseNumber<std::uint64_t>(Trimmed(TakeUntil(',', &list)));
      has_invalid_length |= !each.has_value() || length.value_or(*each) != *each;
      length = each;
    }
  }
};

Framing FramingOf(std::string_view fields, bool is_forwarded) {
  Framing framing;
  while (!fields.empty()) {
    const auto [name, value] = TakeField(&fields);
    if (IsSameHeader(name, "content-length")) {
      framing.AddLengths(value);
    } else if (IsSameHeader(name, "transfer-encoding")) {
      ++framing.encodings;
      framing.is_chunked |= ListsToken(value, "chunked");
      framing.has_other_encoding |= !IsSameHeader(value, "chunked");
    } else if (IsSameHeader(name, "connection") ||
               (is_forwarded && IsSameHeader(name, "proxy-connection"))) {
      framing.says_close |= ListsToken(value, "close");
      framing.says_keep_alive |= ListsToken(value, "keep-alive");
    }
  }
  return framing;
}

void ClearBuffer(std::string* buffer) {
  if (buffer->capacity() > kIdleBufferBytesMax) std::string().swap(*buffer);
  buffer->clear();
}

}  // namespace

void HttpResponseReader::Reset(Request request) {
  request_ = request;
  state_ = {};
  for (std::string* buffer : {&line_, &status_text_, &fields_, &body_}) ClearBuffer(buffer);
}

std::size_t HttpResponseReader::Read(std::string_view bytes) {
  std::size_t used = 0;
  while (used < bytes.size() && !is_done()) {
    const Part part = state_.part;
    const bool is_body = part == Part::kBody || part == Part::kBodyUntilEnd || part == Part::kChunk;
    used += is_body ? ReadBody(bytes.substr(used)) : ReadLine(bytes.substr(used));
  }
  if (used < bytes.size()) state_.is_persistent = false;
  return used;
}

void HttpResponseReader::ReadEnd() {
  state_.is_persistent = false;
  // No further digit can follow a status that the connection has ended with.
  if (state_.part == Part::kStatus && !line_.empty()) FindStatus(line_ + ' ');
  if (state_.part == Part::kBodyUntilEnd) Complete();
  if (!is_done()) Abandon(Problem::kCutOff);
}

std::size_t HttpResponseReader::ReadLine(std::string_view bytes) {
  const bool is_of_chunk = state_.part == Part::kChunkSize || state_.part == Part::kChunkEnd;
  const std::size_t room =
      limits_.header_bytes_max - (is_of_chunk ? line_.size() : state_.head_bytes);
  if (room == 0) {
    Abandon(Problem::kHeadTooLong);
    return 0;
  }
  bytes = bytes.substr(0, room);
  if (const std::size_t end = bytes.find('\n'); end != std::string_view::npos)
    bytes = bytes.substr(0, end + 1);
  if (!is_of_chunk) state_.head_bytes += bytes.size();
  line_.append(bytes);
  if (state_.part == Part::kStatus) FindStatus(line_);
  if (is_done() || !line_.ends_with('\n')) return bytes.size();

  // RFC 9112 (2.2) allows a line feed alone in the head, but not around a chunk.
  std::string_view line = std::string_view(line_).substr(0, line_.size() - 1);
  if (line.ends_with('\r')) {
    line.remove_suffix(1);
  } else if (is_of_chunk) {
    NoteMalformed();
  }
  // A program on Windows that writes CRLF in text mode sends two carriage returns.
  for (; line.ends_with('\r'); line.remove_suffix(1)) NoteMalformed();
  OnLine(line);
  line_.clear();
  return bytes.size();
}

void HttpResponseReader::FindStatus(std::string_view start) {
  if (start == "\r" || start == "\r\n" || start == "\n") return;  // an empty line
  start = start.substr(0, kStatusOffsetMax);
  const std::size_t known = std::min(start.size(), kProtocolPrefix.size());
  if (!IsSameHeader(start.substr(0, known), kProtocolPrefix.substr(0, known)))
    return Abandon(Problem::kNotHttp);
  const std::size_t begin = start.find_first_not_of(" \t", start.find_first_of(" \t"));
  const std::size_t end = start.find_first_not_of("0123456789", begin);
  if (end == std::string_view::npos) {
    if (start.size() == kStatusOffsetMax || start.ends_with('\n')) Abandon(Problem::kNotHttp);
    return;
  }
  if (end - begin != kStatusDigits || start[begin] == '0') return Abandon(Problem::kNotHttp);
  state_.status = ParseNumber<int>(start.substr(begin, kStatusDigits)).value_or(0);
  state_.part = Part::kReason;
  fields_.clear();  // of an interim response
}

void HttpResponseReader::OnLine(std::string_view line) {
  switch (state_.part) {
    case Part::kStatus:  // an empty line before the status line
      return NoteMalformed();
    case Part::kReason:
      return OnStatusLine(line);
    case Part::kHeader:
      return line.empty() ? OnHeadEnd() : OnHeader(line);
    case Part::kChunkSize:
      return OnChunkSize(line);
    case Part::kChunkEnd:
      state_.part = Part::kChunkSize;
      if (!line.empty()) Abandon(Problem::kMalformed);
      return;
    default:  // the trailer, whose fields we ignore
      if (line.empty()) return Complete();
      if (!line.contains(':')) NoteMalformed();
  }
}

void HttpResponseReader::OnStatusLine(std::string_view line) {
  const std::string_view version = TakeUntil(' ', &line);
  state_.is_http_1_1 = version == "HTTP/1.1";
  const bool is_valid = (state_.is_http_1_1 || version == "HTTP/1.0") &&
                        std::min(line.find(' '), line.size()) == kStatusDigits &&
                        IsValidHeaderValue(line);
  if (!is_valid) NoteMalformed();
  status_text_ = Trimmed(line);
  state_.part = Part::kHeader;
}

void HttpResponseReader::OnHeader(std::string_view line) {
  const std::size_t colon = line.find(':');
  const bool has_colon = colon != std::string_view::npos;
  if (!has_colon || !IsValidHeaderName(line.substr(0, colon)) || !IsValidHeaderValue(line))
    NoteMalformed();
  if ((line.starts_with(' ') || line.starts_with('\t')) && !fields_.empty()) {
    fields_.back() = ' ';  // the line continues the previous header
  } else if (!has_colon) {
    return;
  }
  fields_.append(Trimmed(line)).push_back('\n');
}

void HttpResponseReader::OnHeadEnd() {
  if (status() == 0) {
    state_.part = Part::kStatus;
    return;
  }
  const Framing framing = FramingOf(fields_, request_.is_forwarded);
  state_.is_persistent = (state_.is_http_1_1 || framing.says_keep_alive) && !framing.says_close;
  if (request_.expects_no_body || status() == 304) return Complete();

  const bool is_encoded = framing.encodings > 0;
  const bool is_plainly_chunked = framing.encodings == 1 && !framing.has_other_encoding &&
                                  !framing.length.has_value() && state_.is_http_1_1;
  if (framing.has_invalid_length || (is_encoded && !is_plainly_chunked)) NoteMalformed();
  if (status() == 204) {
    // This status has no body, but a receiver that announces one may still send it.
    if (is_encoded || framing.length.value_or(0) > 0) NoteMalformed();
    Complete();
  } else if (framing.is_chunked) {
    state_.part = Part::kChunkSize;
  } else if (framing.has_invalid_length) {
    Abandon(Problem::kMalformed);
  } else if (framing.length.has_value()) {
    state_.bytes_left = *framing.length;
    state_.part = Part::kBody;
    if (state_.bytes_left == 0) Complete();
  } else {
    state_.part = Part::kBodyUntilEnd;
  }
}

void HttpResponseReader::OnChunkSize(std::string_view line) {
  const char* const line_end = line.data() + line.size();
  const auto [end, error] = std::from_chars(line.data(), line_end, state_.bytes_left, 16);
  if (error != std::errc()) return Abandon(Problem::kMalformed);
  const std::string_view rest(end, line_end);
  if (!rest.empty() && !Trimmed(rest).starts_with(';')) NoteMalformed();
  state_.part = state_.bytes_left == 0 ? Part::kTrailer : Part::kChunk;
}

std::size_t HttpResponseReader::ReadBody(std::string_view bytes) {
  const std::size_t room = limits_.body_bytes_max - state_.body_bytes;
  if (room == 0) {
    Abandon(Problem::kBodyTooLong);
    return 0;
  }
  const bool has_length = state_.part != Part::kBodyUntilEnd;
  bytes = bytes.substr(0, has_length ? std::min<std::uint64_t>(state_.bytes_left, room) : room);
  state_.body_bytes += bytes.size();
  const std::size_t kept_max = status() >= 300          ? limits_.kept_failure_bytes_max
                               : request_.keeps_success ? limits_.body_bytes_max
                                                        : limits_.kept_success_bytes_max;
  // Growing by steps could take twice the memory.
  if (body_.empty() && state_.part == Part::kBody)
    body_.reserve(std::min({std::size_t{state_.bytes_left}, room, kept_max}));
  body_.append(bytes.substr(0, kept_max - body_.size()));
  if (!has_length) return bytes.size();
  state_.bytes_left -= bytes.size();
  if (state_.bytes_left == 0 && state_.part == Part::kBody) Complete();
  if (state_.bytes_left == 0 && state_.part == Part::kChunk) state_.part = Part::kChunkEnd;
  return bytes.size();
}

void HttpResponseReader::Complete() {
  state_.is_complete = true;
  state_.part = Part::kNothing;
}

void HttpResponseReader::Abandon(Problem problem) {
  state_.problem = problem;
  state_.part = Part::kNothing;
}

std::optional<std::string_view> HttpResponseReader::Header(std::string_view name) const {
  for (std::string_view fields = fields_; !fields.empty();) {
    const ResponseField field = TakeField(&fields);
    if (IsSameHeader(field.name, name)) return field.value;
  }
  return std::nullopt;
}

std::vector<HttpHeader> HttpResponseReader::Headers() const {
  std::vector<HttpHeader> headers;
  for (std::string_view fields = fields_; !fields.empty();) {
    const ResponseField field = TakeField(&fields);
    headers.push_back({std::string(field.name), std::string(field.value)});
  }
  return headers;
}

}  // namespace sluice::net
