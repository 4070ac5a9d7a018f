// SPDX-License-Identifier: Apache-2.0
#include "net/client/http_response_parser.h"

#include <utility>

#include "base/http_headers.h"

namespace sluice::net {
namespace {

// Any error code stops the parser; this one is for errors of its user.
constexpr int kStop = HPE_USER;

}  // namespace

std::string_view HttpClientResponse::FindHeader(std::string_view name) const {
  for (const HttpHeader& header : headers) {
    if (IsSameHeader(header.name, name)) return header.value;
  }
  return {};
}

HttpResponseParser::HttpResponseParser(const Limits& limits) : limits_(limits) {
  llhttp_init(&parser_, HTTP_RESPONSE, &Settings());
  parser_.data = this;
}

HttpResponseParser* HttpResponseParser::Of(llhttp_t* parser) {
  return static_cast<HttpResponseParser*>(parser->data);
}

const llhttp_settings_t& HttpResponseParser::Settings() {
  static const llhttp_settings_t settings = [] {
    llhttp_settings_t made;
    llhttp_settings_init(&made);
    made.on_header_field = [](llhttp_t* parser, const char* at, std::size_t size) {
      return Of(parser)->OnHeaderName({at, size});
    };
    made.on_header_field_complete = [](llhttp_t* parser) {
      Of(parser)->is_name_complete_ = true;
      return 0;
    };
    made.on_header_value = [](llhttp_t* parser, const char* at, std::size_t size) {
      return Of(parser)->OnHeaderText({at, size}, &HttpHeader::value);
    };
    made.on_body = [](llhttp_t* parser, const char* at, std::size_t size) {
      return Of(parser)->OnBody({at, size});
    };
    made.on_message_complete = [](llhttp_t* parser) { return Of(parser)->OnMessageComplete(); };
    return made;
  }();
  return settings;
}

void HttpResponseParser::Parse(std::string_view bytes) {
  if (IsDone()) return;
  const llhttp_errno_t result = llhttp_execute(&parser_, bytes.data(), bytes.size());
  if (is_complete_ && llhttp_get_error_pos(&parser_) != bytes.data() + bytes.size()) {
    is_reusable_ = false;
  }
  if (result == HPE_OK || IsDone()) return;
  error_ = Unavailable("the response is not valid HTTP ({})", llhttp_errno_name(result));
}

void HttpResponseParser::ParseEnd() {
  if (IsDone()) return;
  llhttp_finish(&parser_);  // completes a body that has no other end
  if (!IsDone()) {
    error_ = Unavailable("the connection was closed before the response was complete");
  }
}

StatusOr<HttpClientResponse> HttpResponseParser::Take() {
  if (!error_.ok()) return error_;
  return std::move(response_);
}

int HttpResponseParser::OnHeaderName(std::string_view text) {
  if (std::exchange(is_name_complete_, false)) {
    header_bytes_ += sizeof(HttpHeader);
    response_.headers.emplace_back();
  }
  return OnHeaderText(text, &HttpHeader::name);
}

int HttpResponseParser::OnHeaderText(std::string_view text, std::string HttpHeader::* part) {
  header_bytes_ += text.size();
  if (header_bytes_ > limits_.header_bytes_max) {
    return Fail(
        Unavailable("the response has more than {} bytes of headers", limits_.header_bytes_max));
  }
  (response_.headers.back().*part).append(text);
  return 0;
}

int HttpResponseParser::OnBody(std::string_view text) {
  if (text.size() > limits_.body_bytes_max - response_.body.size()) {
    return Fail(Unavailable("the response is larger than {} bytes", limits_.body_bytes_max));
  }
  response_.body.append(text);
  return 0;
}

int HttpResponseParser::OnMessageComplete() {
  response_.status = llhttp_get_status_code(&parser_);
  if (response_.status < 200) {  // the final response follows
    response_ = {};
    return 0;
  }
  is_complete_ = true;
  is_reusable_ = llhttp_should_keep_alive(&parser_) != 0;
  return HPE_PAUSED;
}

int HttpResponseParser::Fail(Status error) {
  error_ = std::move(error);
  return kStop;
}

}  // namespace sluice::net
