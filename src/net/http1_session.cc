// SPDX-License-Identifier: Apache-2.0
#include "net/http1_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/http_headers.h"
#include "net/http1_response.h"
#include "net/http_header_rules.h"
#include "net/http_refusals.h"

namespace sluice::net {
namespace {

// A body that is too large is read and dropped up to this multiple of the limit: the client may
// read the response only after it has sent everything.
constexpr std::size_t kDiscardFactor = 2;
constexpr auto kBudgetPollInterval = std::chrono::milliseconds(50);

}  // namespace

Http1Session::Http1Session(HttpContext* context, const PeerInfo* peer)
    : context_(context), peer_(peer), parser_(context->options.header_bytes_max) {}

Http1Session::~Http1Session() {
  context_->loop->timers().Clear(this);
  context_->gate.Leave(this);
  if (exchange_ != nullptr) exchange_->Abandon();
}

void Http1Session::Start() {
  Enter(Phase::kHeader);
  SetTimer();
}

void Http1Session::Receive(std::string_view bytes) {
  Read(&bytes);
  if (!is_last_) pipelined_.append(bytes);
  SetTimer();
}

bool Http1Session::ReceiveEof() {
  if (phase_ != Phase::kWork && phase_ != Phase::kResponse) return false;
  is_last_ = true;
  if (exchange_ != nullptr) exchange_->OnInputEnded();
  return true;
}

void Http1Session::Produce(Output* output) {
  if (std::exchange(must_send_continue_, false)) output->Add("HTTP/1.1 100 Continue\r\n\r\n");
  while (phase_ == Phase::kResponse) {
    if (response_) Write(output);
    if (output->size() > 0) break;  // called again when the output is flushed
    Enter(is_last_ ? Phase::kClosed : Phase::kIdle);
    if (!is_last_) ReadPipelined();
  }
  SetTimer();
}

void Http1Session::BeginDrain() {
  is_last_ = true;
  if (!std::exchange(is_draining_, true) && context_->options.lingers_in_drain) return;
  if (IsRequestOpen() || phase_ == Phase::kClosed) return;
  Enter(Phase::kClosed);
  CloseConnection();
}

bool Http1Session::ExpectsLastRequest(Duration idle_max) const {
  if (!is_draining_ || phase_ != Phase::kIdle) return false;
  const Duration left = absl::FromChrono(deadline_ - context_->loop->now());
  return DeadlineOf(phase_) - left < idle_max;
}

void Http1Session::Cancel() {
  is_draining_ = true;
  if (phase_ == Phase::kResponse || !IsRequestOpen()) return BeginDrain();
  if (exchange_ != nullptr) std::exchange(exchange_, nullptr)->Abandon();
  Refuse(ServerIsStopping());
}

std::size_t Http1Session::held_bytes() const {
  return pipelined_.size() + parser_.held_bytes() + (response_ ? response_->body.size() : 0) +
         (exchange_ != nullptr ? exchange_->request_bytes() : 0);
}

void Http1Session::OnTimer() {
  timer_at_ = env::MonotonicTime::max();
  if (phase_ == Phase::kReady && context_->loop->now() < deadline_) {
    BeginWork();
  } else if (has_waited_for_memory_) {
    Refuse(NoMemoryForRequest());
  } else {
    Enter(Phase::kClosed);
    return CloseConnection();
  }
  SetTimer();
}

void Http1Session::UpdateReadGate() {
  const bool is_small = parser_.request().body.size() <= kSmallBodyBytes;
  if (is_small || !context_->budget->IsTightFor(held_bytes())) return context_->gate.Leave(this);
  is_read_paused_ = !context_->gate.MayRead(this);
  if (is_read_paused_) has_waited_for_memory_ = true;
}

void Http1Session::OnReadAllowed() {
  is_read_paused_ = false;
  WantOutput();  // makes the connection check WantsInput again
}

void Http1Session::OnReadTimeout() {
  Refuse(NoMemoryForRequest());
  SetTimer();
}

void Http1Session::OnResponse(HttpResponse response) {
  exchange_.reset();
  Respond(std::move(response));
}

bool Http1Session::IsRequestOpen() const {
  if (phase_ == Phase::kHeader)
    return parser_.has_begun();  // the first request may not have started
  return phase_ != Phase::kIdle && phase_ != Phase::kClosed;
}

void Http1Session::Enter(Phase phase) {
  context_->gate.Leave(this);
  is_read_paused_ = has_waited_for_memory_ = false;
  phase_ = phase;
  deadline_ = env::After(context_->loop->now(), DeadlineOf(phase));
}

Duration Http1Session::DeadlineOf(Phase phase) const {
  switch (phase) {
    case Phase::kIdle:
      return context_->options.idle_deadline;
    case Phase::kHeader:
      return context_->options.header_deadline;
    case Phase::kBody:
    case Phase::kReady:
      return context_->options.body_deadline;
    case Phase::kResponse:
      return context_->options.response_deadline;
    case Phase::kWork:
    case Phase::kClosed:
      return absl::InfiniteDuration();
  }
  return absl::InfiniteDuration();
}

// Called once per input, however many phases it caused.
void Http1Session::SetTimer() {
  const env::MonotonicTime when =
      phase_ == Phase::kReady ? std::min(deadline_, context_->loop->now() + kBudgetPollInterval)
                              : deadline_;
  if (std::exchange(timer_at_, when) == when) return;
  if (when == env::MonotonicTime::max()) {
    context_->loop->timers().Clear(this);
  } else {
    context_->loop->timers().Set(this, when);
  }
}

void Http1Session::Read(std::string_view* bytes) {
  while (phase_ == Phase::kIdle || phase_ == Phase::kHeader || phase_ == Phase::kBody) {
    switch (parser_.Next(bytes)) {
      case Http1Parser::Result::kNeedMore:
        if (phase_ == Phase::kIdle && parser_.has_begun()) Enter(Phase::kHeader);
        if (phase_ == Phase::kBody && CheckBody()) UpdateReadGate();
        return;
      case Http1Parser::Result::kHeader:
        HandleHeader(!bytes->empty());
        break;
      case Http1Parser::Result::kRequest:
        if (CheckBody()) HandleRequest();
        break;
      case Http1Parser::Result::kInvalid: {
        const HeaderFault fault = parser_.error();
        Refuse(ErrorResponse(fault.status, fault.text));
        break;
      }
      case Http1Parser::Result::kHeaderTooLarge:
        Refuse(HeaderTooLarge(context_->options));
        break;
    }
  }
}

void Http1Session::ReadPipelined() {
  std::string_view rest = std::string_view(pipelined_).substr(pipelined_offset_);
  Read(&rest);
  pipelined_offset_ = pipelined_.size() - rest.size();
  if (!rest.empty() && !is_last_) return;
  std::string().swap(pipelined_);
  pipelined_offset_ = 0;
}

void Http1Session::HandleHeader(bool has_more) {
  Enter(Phase::kBody);
  const HttpRequest& request = parser_.request();
  const HttpOptions& options = context_->options;
  is_head_ = request.method == "HEAD";
  if (!parser_.is_kept_alive()) is_last_ = true;
  if (const auto fault = FindHeaderFault(request, parser_.is_http_1_0())) {
    return Refuse(ErrorResponse(fault->status, fault->text));
  }
  if (!parser_.is_http_1_0() && request.FindHeader("Host") == nullptr) {
    return Refuse(ErrorResponse(400, "the request has no Host header"));
  }
  const std::size_t length = BodyLengthOf(request).value_or(0);
  const std::string* const expect = request.FindHeader("Expect");
  const bool expects_continue =
      !parser_.is_http_1_0() && expect != nullptr && IsSameHeader(*expect, "100-continue");
  if (length <= options.body_bytes_max) {
    const bool has_body = length > 0 || request.FindHeader("Transfer-Encoding") != nullptr;
    must_send_continue_ = expects_continue && has_body && !has_more;
    if (must_send_continue_) WantOutput();
    return;
  }
  if (expects_continue || length > options.body_bytes_max * kDiscardFactor) {
    return Refuse(BodyTooLarge(options));
  }
  refusal_ = BodyTooLarge(options);
  parser_.DiscardBody();
}

bool Http1Session::CheckBody() {
  const HttpOptions& options = context_->options;
  if (parser_.body_bytes() > options.body_bytes_max * kDiscardFactor) {
    Enter(Phase::kClosed);
    CloseConnection();
    return false;
  }
  if (parser_.body_bytes() > options.body_bytes_max && !refusal_) {
    refusal_ = BodyTooLarge(options);
    parser_.DiscardBody();
  }
  return true;
}

void Http1Session::HandleRequest() {
  if (refusal_) return Respond(*std::exchange(refusal_, std::nullopt));
  Enter(Phase::kReady);
  BeginWork();
}

void Http1Session::BeginWork() {
  if (context_->budget->IsExceeded()) {
    has_waited_for_memory_ = true;
    return;
  }
  Enter(Phase::kWork);
  HttpRequest& request = parser_.request();
  request.peer = peer_->address;
  request.is_tls = peer_->is_tls;
  request.is_loopback_listener = peer_->is_loopback_listener;
  request.certificate_name = peer_->certificate_name;
  exchange_ = HttpExchange::Begin(*context_, std::move(request), this);
}

void Http1Session::Respond(HttpResponse response) {
  response_ = std::move(response);
  must_send_continue_ = false;
  Enter(Phase::kResponse);
  AccountNow();
  WantOutput();
}

void Http1Session::Refuse(HttpResponse response) {
  is_last_ = true;
  Respond(std::move(response));
}

void Http1Session::Write(Output* output) {
  using ConnectionOption = Http1ResponseOptions::ConnectionOption;
  ConnectionOption option = ConnectionOption::kNone;
  if (is_last_) {
    option = ConnectionOption::kClose;
  } else if (parser_.is_http_1_0()) {
    option = ConnectionOption::kKeepAlive;
  }
  WriteHttp1Response(
      *std::exchange(response_, std::nullopt),
      {context_->date.At(context_->loop->now()), std::exchange(is_head_, false), option}, output);
}

}  // namespace sluice::net
