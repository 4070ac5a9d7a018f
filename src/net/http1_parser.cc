// SPDX-License-Identifier: Apache-2.0
#include "net/http1_parser.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace sluice::net {
namespace {

constexpr const char* kFoldedValue = "a header value continues on the next line";

constexpr std::size_t kFieldSyntaxBytes = 4;  // ": " and CR LF
// A field takes 64 bytes however short it is.
constexpr std::size_t kFieldsMax = 500;
constexpr std::size_t kUsualFields = 12;
// A sentinel address that matches no input.
constexpr char kNowhere = 0;

// A request line may contain an absolute URL (RFC 9112 section 3.2.2). Reduces `target` to its path
// and query, and returns the authority.
std::string_view TakeAuthority(std::string_view* target) {
  if (!target->starts_with("http://") && !target->starts_with("https://")) return {};
  const std::size_t begin = target->find("//") + 2;
  const std::size_t end = std::min(target->find_first_of("/?", begin), target->size());
  const std::string_view authority = target->substr(begin, end - begin);
  target->remove_prefix(end);
  return authority;
}

}  // namespace

struct Http1Parser::Callbacks {
  static Http1Parser& Self(llhttp_t* parser) { return *static_cast<Http1Parser*>(parser->data); }

  static int OnBegin(llhttp_t* parser) {
    Self(parser).Begin();
    return HPE_OK;
  }

  static int OnTarget(llhttp_t* parser, const char* at, std::size_t size) {
    Self(parser).target_.append(at, size);
    return Self(parser).CountHeader(size);
  }

  static int OnName(llhttp_t* parser, const char* at, std::size_t size) {
    Http1Parser& self = Self(parser);
    auto& headers = self.request_.headers;
    if (!std::exchange(self.is_in_name_, true)) {
      if (const int error = self.CountHeader(kFieldSyntaxBytes); error != HPE_OK) return error;
      if (!self.has_header_) headers.emplace_back();
    }
    if (!self.has_header_) headers.back().name.append(at, size);
    return self.CountHeader(size);
  }

  static int OnNameEnd(llhttp_t* parser) {
    Self(parser).is_in_name_ = false;
    Self(parser).value_end_ = nullptr;
    return HPE_OK;
  }

  static int OnValue(llhttp_t* parser, const char* at, std::size_t size) {
    return Self(parser).AddToValue({at, size});
  }

  static int OnHeaderEnd(llhttp_t* parser) { return Self(parser).EndHeader(); }

  static int OnBody(llhttp_t* parser, const char* at, std::size_t size) {
    Http1Parser& self = Self(parser);
    self.body_bytes_ += size;
    if (!self.is_body_discarded_) self.request_.body.append(at, size);
    return HPE_OK;
  }

  static int OnRequestEnd(llhttp_t* parser) {
    Self(parser).has_begun_ = false;
    return HPE_PAUSED;
  }

  static const llhttp_settings_t* All() {
    static const llhttp_settings_t settings = [] {
      llhttp_settings_t all;
      llhttp_settings_init(&all);
      all.on_message_begin = OnBegin;
      all.on_url = OnTarget;
      all.on_header_field = OnName;
      all.on_header_field_complete = OnNameEnd;
      all.on_header_value = OnValue;
      all.on_headers_complete = OnHeaderEnd;
      all.on_body = OnBody;
      all.on_message_complete = OnRequestEnd;
      return all;
    }();
    return &settings;
  }
};

Http1Parser::Http1Parser(std::size_t header_bytes_max) : header_bytes_max_(header_bytes_max) {
  llhttp_init(&parser_, HTTP_REQUEST, Callbacks::All());
  parser_.data = this;
}

Http1Parser::Result Http1Parser::Next(std::string_view* bytes) {
  if (llhttp_get_errno(&parser_) == HPE_PAUSED) llhttp_resume(&parser_);
  if (value_end_ != nullptr) {
    // A value that reached the end of the previous input continues at the start of this one.
    value_end_ = value_end_ == bytes_end_ ? bytes->data() : &kNowhere;
  }
  bytes_end_ = bytes->data() + bytes->size();
  const llhttp_errno_t error = llhttp_execute(&parser_, bytes->data(), bytes->size());
  if (error == HPE_OK) {
    bytes->remove_prefix(bytes->size());
    return Result::kNeedMore;
  }
  if (error != HPE_PAUSED) return is_too_large_ ? Result::kHeaderTooLarge : Result::kInvalid;
  bytes->remove_prefix(static_cast<std::size_t>(llhttp_get_error_pos(&parser_) - bytes->data()));
  return has_begun_ ? Result::kHeader : Result::kRequest;
}

HeaderFault Http1Parser::error() const {
  const llhttp_errno_t code = llhttp_get_errno(&parser_);
  const std::string_view reason = llhttp_get_error_reason(&parser_);
  // llhttp reports a wrong line ending after the version with the same code.
  if (code == HPE_INVALID_VERSION && !reason.starts_with("Expected CRLF")) {
    return {505, "the version of HTTP is not supported"};
  }
  if (code == HPE_INVALID_METHOD) return {501, "the method of the request is unknown"};
  if (code == HPE_INVALID_TRANSFER_ENCODING) {
    // Perhaps the second one. llhttp refuses some codings before their text is complete.
    if (auto fault = FindHeaderFault(request_, is_http_1_0_)) return *std::move(fault);
    return {501, "this Transfer-Encoding is not supported: only chunked is"};
  }
  // Version 9 refuses a folded header before our callback sees it.
  const bool is_folded = reason == "Unexpected whitespace after header value";
  return {400, fmt::format("the request is malformed: {}", is_folded ? kFoldedValue : reason)};
}

void Http1Parser::DiscardBody() {
  is_body_discarded_ = true;
  std::string().swap(request_.body);
}

std::size_t Http1Parser::held_bytes() const {
  return header_bytes_ + request_.headers.capacity() * sizeof(HttpHeader) + request_.body.size();
}

void Http1Parser::Begin() {
  request_ = {};
  request_.headers.reserve(kUsualFields);
  target_.clear();
  header_bytes_ = body_bytes_ = 0;
  has_begun_ = true;
  has_header_ = is_in_name_ = is_body_discarded_ = false;
}

int Http1Parser::CountHeader(std::size_t bytes) {
  header_bytes_ += bytes;
  is_too_large_ = header_bytes_ > header_bytes_max_ || request_.headers.size() > kFieldsMax;
  return is_too_large_ ? HPE_USER : HPE_OK;
}

int Http1Parser::AddToValue(std::string_view part) {
  if (value_end_ != nullptr && value_end_ != part.data()) {
    return Refuse(kFoldedValue);
  }
  value_end_ = part.data() + part.size();
  if (!has_header_) request_.headers.back().value.append(part);
  return CountHeader(part.size());
}

int Http1Parser::EndHeader() {
  if (parser_.http_major != 1) return Refuse("the version of HTTP is not 1.0 or 1.1");
  parser_.upgrade = 0;  // an upgrade may be declined silently
  has_header_ = true;
  is_http_1_0_ = parser_.http_minor == 0;
  is_kept_alive_ = llhttp_should_keep_alive(&parser_) != 0;
  request_.method = llhttp_method_name(static_cast<llhttp_method_t>(parser_.method));
  for (HttpHeader& header : request_.headers) {
    header.value.resize(header.value.find_last_not_of(" \t") + 1);
  }
  std::string_view target = target_;
  request_.authority = TakeAuthority(&target);
  const std::size_t mark = target.find('?');
  request_.path = target.substr(0, mark);
  if (request_.path.empty()) request_.path = "/";
  if (mark != std::string_view::npos) request_.query = target.substr(mark + 1);
  return HPE_PAUSED;
}

int Http1Parser::Refuse(const char* reason) {
  llhttp_set_error_reason(&parser_, reason);
  return HPE_USER;
}

}  // namespace sluice::net
