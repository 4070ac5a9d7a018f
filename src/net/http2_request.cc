// SPDX-License-Identifier: Apache-2.0
#include "net/http2_request.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "base/http_headers.h"
#include "net/http_header_rules.h"
#include "net/http_refusals.h"

namespace sluice::net {
namespace {

// :status, date, content-type and content-length.
constexpr std::size_t kOwnFields = 4;

// Converts the request to its HTTP/1.1 form (RFC 9113 section 8.3.1).
HttpRequest ToRequest(const HeaderBlock& headers, const PeerInfo& peer) {
  HttpRequest request;
  request.headers.reserve(headers.size());
  for (std::size_t i = 0; i < headers.size(); ++i) {
    const std::string_view name = headers.name(i);
    const std::string_view value = headers.value(i);
    if (name == ":method") {
      request.method = value;
    } else if (name == ":path") {
      const std::size_t mark = value.find('?');
      request.path = value.substr(0, mark);
      if (mark != std::string_view::npos) request.query = value.substr(mark + 1);
    } else if (name == ":authority") {
      request.headers.push_back({"host", std::string(value)});
    } else if (!name.starts_with(':') && (name != "host" || value != headers.Find(":authority"))) {
      request.headers.push_back({std::string(name), std::string(value)});
    }
  }
  if (request.path.empty()) request.path = headers.Find(":authority");  // CONNECT
  request.peer = peer.address;
  request.is_tls = peer.is_tls;
  request.is_loopback_listener = peer.is_loopback_listener;
  request.certificate_name = peer.certificate_name;
  return request;
}

}  // namespace

std::unique_ptr<Http2Stream> Http2Request::CheckOrigin(HttpContext* context, const PeerInfo* peer,
                                                       const HeaderBlock& headers) {
  if (headers.Find("origin").empty()) return nullptr;
  std::optional<HttpResponse> refusal = context->handler->CheckOrigin(ToRequest(headers, *peer));
  if (!refusal) return nullptr;
  auto request = std::make_unique<Http2Request>(context, peer);
  request->refusal_ = std::move(refusal);
  return request;
}

Http2Request::~Http2Request() {
  context_->loop->timers().Clear(this);
  context_->gate.Leave(this);
  if (exchange_ != nullptr) exchange_->Abandon();
}

void Http2Request::OnHeaders(const HeaderBlock& headers) {
  request_ = ToRequest(headers, *peer_);
  is_head_ = request_.method == "HEAD";
  if (refusal_) return Respond(*std::exchange(refusal_, std::nullopt));
  if (const auto fault = FindHeaderFault(request_, false)) {
    return Respond(ErrorResponse(fault->status, fault->text));
  }
  if (BodyLengthOf(request_).value_or(0) > context_->options.body_bytes_max) {
    return Respond(BodyTooLarge(context_->options));
  }
  if (has_peer_ended()) return;
  head_bytes_ = HeadBytesOf(request_);
  SetHeldBytes(head_bytes_);
  SetTimer(context_->options.body_deadline);
}

void Http2Request::OnData(std::string_view bytes) {
  if (is_read_finished_) return;  // the window stays closed, and a reset follows the response
  if (request_.body.size() + bytes.size() > context_->options.body_bytes_max) {
    return Respond(BodyTooLarge(context_->options));
  }
  request_.body.append(bytes);
  SetHeldBytes(head_bytes_ + request_.body.size());
  withheld_window_bytes_ += bytes.size();
  if (request_.body.size() > kSmallBodyBytes && IsMemoryTight()) {
    if (!context_->gate.MayRead(this)) {
      has_waited_ = true;
      return;
    }
  } else {
    context_->gate.Leave(this);
  }
  OnReadAllowed();
}

void Http2Request::OnReadAllowed() { OpenWindow(std::exchange(withheld_window_bytes_, 0)); }

void Http2Request::OnReadTimeout() { Respond(NoMemoryForRequest()); }

void Http2Request::OnEnd() {
  if (is_read_finished_) return;
  EndReading();
  exchange_ = HttpExchange::Begin(*context_, std::move(request_), this);
  SetHeldBytes(exchange_->request_bytes());
}

void Http2Request::OnStop() {
  if (is_read_finished_ && exchange_ == nullptr) return;  // the response is being sent
  if (exchange_ != nullptr) std::exchange(exchange_, nullptr)->Abandon();
  Respond(ServerIsStopping());
}

void Http2Request::OnTimer() {
  if (!is_read_finished_ && has_waited_) return Respond(NoMemoryForRequest());
  Reset(NGHTTP2_CANCEL);
}

void Http2Request::OnResponse(HttpResponse response) {
  exchange_.reset();
  Respond(std::move(response));
}

void Http2Request::SetTimer(Duration from_now) {
  context_->loop->timers().Set(this, env::After(context_->loop->now(), from_now));
}

void Http2Request::EndReading() {
  is_read_finished_ = true;
  context_->loop->timers().Clear(this);
  context_->gate.Leave(this);
}

void Http2Request::Respond(HttpResponse response) {
  EndReading();
  std::exchange(request_, {});  // assigning would keep the buffers
  SetHeldBytes(0);
  if (response.headers.size() + kOwnFields > kHeaderFieldsMax) {
    response = ErrorResponse(500, "the response has too many headers");
  }
  SetTimer(context_->options.response_deadline);

  std::array<HeaderField, kHeaderFieldsMax> fields;
  std::size_t count = 0;
  const std::string status = std::to_string(response.status);
  const std::string length = std::to_string(response.body.size());
  fields[count++] = {":status", status};
  fields[count++] = {"date", context_->date.At(context_->loop->now())};
  if (!response.content_type.empty()) fields[count++] = {"content-type", response.content_type};
  const bool may_have_body = response.status != 204 && response.status != 304;
  if (may_have_body) fields[count++] = {"content-length", length};
  for (const HttpHeader& header : response.headers) {
    fields[count++] = {.name = header.name, .value = header.value, .is_name_copied = true};
  }
  const bool has_body = may_have_body && !is_head_ && !response.body.empty();
  SendHeaders({fields.data(), count}, !has_body);
  if (!has_body) return;
  SendData(Payload::Of(std::move(response.body)));
  EndBody();
}

}  // namespace sluice::net
