// SPDX-License-Identifier: Apache-2.0
#include "net/http1_response.h"

#include <array>
#include <charconv>
#include <cstddef>
#include <string>
#include <utility>

#include "net/payload.h"

namespace sluice::net {
namespace {

// Enough for a typical head.
constexpr std::size_t kHeadBytes = 512;

// RFC 9110 section 15. Others get no phrase, which is optional.
std::string_view PhraseOf(int status) {
  struct Phrase {
    int status;
    std::string_view text;
  };
  static constexpr std::array<Phrase, 28> kPhrases{{
      {200, "OK"},
      {201, "Created"},
      {202, "Accepted"},
      {204, "No Content"},
      {301, "Moved Permanently"},
      {302, "Found"},
      {303, "See Other"},
      {304, "Not Modified"},
      {307, "Temporary Redirect"},
      {308, "Permanent Redirect"},
      {400, "Bad Request"},
      {401, "Unauthorized"},
      {403, "Forbidden"},
      {404, "Not Found"},
      {405, "Method Not Allowed"},
      {406, "Not Acceptable"},
      {408, "Request Timeout"},
      {409, "Conflict"},
      {412, "Precondition Failed"},
      {413, "Content Too Large"},
      {415, "Unsupported Media Type"},
      {429, "Too Many Requests"},
      {431, "Request Header Fields Too Large"},
      {500, "Internal Server Error"},
      {501, "Not Implemented"},
      {503, "Service Unavailable"},
      {504, "Gateway Timeout"},
      {505, "HTTP Version Not Supported"},
  }};
  for (const Phrase& phrase : kPhrases) {
    if (phrase.status == status) return phrase.text;
  }
  return {};
}

void AppendNumber(std::size_t number, std::string* out) {
  std::array<char, 20> digits;
  out->append(digits.data(), std::to_chars(digits.begin(), digits.end(), number).ptr);
}

void AppendField(std::string_view name, std::string_view value, std::string* out) {
  out->append(name).append(": ").append(value).append("\r\n");
}

}  // namespace

void WriteHttp1Response(HttpResponse response, const Http1ResponseOptions& options,
                        Output* output) {
  const bool has_body = response.status != 204 && response.status != 304;
  std::string head;
  head.reserve(kHeadBytes);
  head += "HTTP/1.1 ";
  AppendNumber(static_cast<std::size_t>(response.status), &head);
  head.append(" ").append(PhraseOf(response.status)).append("\r\n");
  AppendField("Date", options.date, &head);
  using ConnectionOption = Http1ResponseOptions::ConnectionOption;
  if (options.connection == ConnectionOption::kClose) head += "Connection: close\r\n";
  if (options.connection == ConnectionOption::kKeepAlive) head += "Connection: keep-alive\r\n";
  if (!response.content_type.empty()) AppendField("Content-Type", response.content_type, &head);
  for (const HttpHeader& header : response.headers) AppendField(header.name, header.value, &head);
  if (has_body) {
    head += "Content-Length: ";
    AppendNumber(response.body.size(), &head);
    head += "\r\n";
  }
  head += "\r\n";
  output->Add(head);
  if (!has_body || options.is_head) return;
  const Payload body = Payload::Of(std::move(response.body));
  output->Add(body, 0, body.size);
}

}  // namespace sluice::net
