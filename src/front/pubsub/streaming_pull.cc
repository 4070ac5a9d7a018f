// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/streaming_pull.h"

#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "front/access/entry_guard.h"
#include "front/errors_grpc.h"
#include "front/grpc_call.h"
#include "front/pubsub/pull_stream.h"
#include "net/grpc_call.h"
#include "net/timer_heap.h"

namespace sluice::front {
namespace {

// What an open stream holds beside its messages: this object, the PullStream, and the engine's
// receiver.
constexpr std::size_t kStreamBytes = std::size_t{4} * 1024;

constexpr std::chrono::seconds kKeepaliveInterval(1);

// How long an idle stream can outlive its credentials.
constexpr std::chrono::seconds kRecheckAccessAfter(2);
// Small responses count as written once less than this is left, which is one frame of HTTP/2. A
// larger response must leave completely, because all of it stays in memory until then.
constexpr std::size_t kWrittenBelowBytes = std::size_t{16} * 1024;
// A client has stopped reading if a write makes no progress for this many seconds. The kernel's
// buffers and the windows of HTTP/2 hide a slow client's progress until it has read about 2 MiB.
constexpr int kStalledSeconds = 30;

// As gRPC libraries write addresses.
std::string NameOf(const net::PeerInfo& peer) {
  return fmt::format("{}:{}", peer.address.starts_with('[') ? "ipv6" : "ipv4", peer.address);
}

}  // namespace

// PullStream starts operations with its lock, and their results must not reach it before it
// releases that. So operations and events of the call only change the state here, and Proceed
// reports what they have led to.
//
// Deletes itself when the stream has ended.
class StreamingPull::Stream final : public StreamTransport,
                                    public net::GrpcHandler,
                                    private net::LoopTask,
                                    private net::Timer {
 public:
  Stream(StreamingPull* method, net::GrpcCall* call)
      : method_(method),
        context_(call->context()),
        pull_(std::make_shared<PullStream>(method->parts_, this, CallerFrom(call->caller()))),
        peer_(NameOf(call->peer())),
        call_(call) {}

  void Begin() {
    context_.BeginWork();
    call_->PauseReading();
    method_->Add(this);
    if (method_->parts_.access != nullptr) access_timer_.Start();
    Proceed();
  }
  void EndForServer() { pull_->EndForServer(); }

 private:
  class AccessTimer final : public net::Timer {
   public:
    explicit AccessTimer(Stream* stream) : stream_(*stream) {}
    ~AccessTimer() override = default;

    void Start() {
      auto& loop = *stream_.context_.loop;
      loop.timers().Set(this, loop.now() + kRecheckAccessAfter);
    }
    void OnTimer() override {
      Start();
      stream_.pull_->RecheckAccess();
    }

   private:
    Stream& stream_;
  };

  /// Checks each second whether the current write makes progress.
  class StallTimer final : public net::Timer {
   public:
    explicit StallTimer(Stream* stream) : stream_(*stream) {}
    ~StallTimer() override = default;
    void OnWrite() {
      queued_bytes_ = 0;
      if (!is_running_) Start();
    }
    void OnTimer() override {
      is_running_ = false;
      if (!stream_.is_writing_ || stream_.call_ == nullptr) return;
      Start();
      const std::size_t queued = stream_.call_->queued_bytes();
      seconds_ = std::exchange(queued_bytes_, queued) == queued ? seconds_ + 1 : 0;
      stream_.is_stalled_ = seconds_ >= kStalledSeconds;
      stream_.Proceed();
    }

   private:
    void Start() {
      is_running_ = true;
      auto& loop = *stream_.context_.loop;
      loop.timers().Set(this, loop.now() + std::chrono::seconds(1));
    }

    Stream& stream_;
    bool is_running_ = false;
    std::size_t queued_bytes_ = 0;
    int seconds_ = 0;  // without progress
  };

  ~Stream() override = default;

  // --- GrpcHandler ---

  void OnMessage(std::string_view message) override {
    call_->PauseReading();
    is_paused_ = true;
    call_->HoldRequest(kStreamBytes + message.size());
    read_status_ = ParseRequest(message, std::exchange(request_, nullptr));
    has_read_ = true;
    Proceed();
  }
  void OnHalfClose() override {
    is_half_closed_ = true;
    Proceed();
  }
  void OnDrained() override { Proceed(); }
  void OnCancel() override {
    call_ = nullptr;
    Proceed();
  }

  // --- LoopTask ---

  void Run() override {
    is_woken_ = true;
    Proceed();
  }

  // --- Timer ---

  void OnTimer() override { pull_->OnKeepaliveTimer(); }

  // --- StreamTransport ---

  void WriteHeaders() override {
    call_->SendInitialHeaders();
    is_writing_ = true;
  }
  void Write(net::Payload response) override {
    written_below_bytes_ = response.size < kWrittenBelowBytes ? kWrittenBelowBytes : 1;
    call_->set_drained_below(written_below_bytes_);
    call_->Send(std::move(response));
    stall_timer_.OnWrite();
    is_writing_ = true;
  }
  void WriteEnd(const Status& status) override {
    net::GrpcCall* const call = std::exchange(call_, nullptr);
    is_writing_ = true;
    if (is_cancelled_) return call->Abort();
    call->Finish(ToGrpcStatus(status));
  }
  void Read(Request* request) override {
    request_ = request;
    call_->HoldRequest(kStreamBytes);
  }
  void Wake() override { context_.loop->Post(this); }
  void StartKeepaliveTimer() override {
    context_.loop->timers().Set(this, context_.loop->now() + kKeepaliveInterval);
  }
  // PullStream writes the end next.
  void Cancel() override { is_cancelled_ = true; }
  [[nodiscard]] std::string Peer() const override { return peer_; }
  void Leave() override { has_left_ = true; }

  void Proceed();
  bool ReportNext();

  StreamingPull* const method_;
  net::GrpcContext& context_;
  const std::shared_ptr<PullStream> pull_;
  const std::string peer_;
  net::GrpcCall* call_;  // null when the call is over
  AccessTimer access_timer_{this};
  StallTimer stall_timer_{this};

  Request* request_ = nullptr;  // where the next request goes, while PullStream reads
  Status read_status_;
  std::size_t written_below_bytes_ = kWrittenBelowBytes;
  bool is_cancelled_ = false;    // guarded by the lock of PullStream
  bool is_paused_ = true;        // the call does not read
  bool is_half_closed_ = false;  // no more requests will come
  bool is_proceeding_ = false;

  // What PullStream has not heard yet.
  bool is_new_ = true;
  bool has_read_ = false;
  bool is_writing_ = false;
  bool is_woken_ = false;
  bool is_stalled_ = false;
  bool is_over_reported_ = false;
  bool has_left_ = false;
};

void StreamingPull::Stream::Proceed() {
  if (std::exchange(is_proceeding_, true)) return;
  while (!has_left_ && ReportNext()) {
  }
  is_proceeding_ = false;
  if (!has_left_) return;
  method_->Remove(this);
  context_.loop->timers().Clear(this);
  context_.loop->timers().Clear(&access_timer_);
  context_.loop->timers().Clear(&stall_timer_);
  context_.EndWork();
  delete this;
}

// Returns false when there is nothing to report.
bool StreamingPull::Stream::ReportNext() {
  const bool is_over = call_ == nullptr;
  if (std::exchange(is_new_, false)) {
    pull_->Begin();
  } else if (is_over && !std::exchange(is_over_reported_, true)) {
    pull_->OnCallEnded();  // first, since nothing can be written or read any more
  } else if (std::exchange(is_woken_, false)) {
    pull_->OnWoken();
  } else if (is_writing_ && (is_over || call_->queued_bytes() < written_below_bytes_)) {
    is_writing_ = false;
    pull_->OnWritten(!is_over);
  } else if (std::exchange(is_stalled_, false)) {
    if (pull_->OnStalled() && call_ != nullptr) std::exchange(call_, nullptr)->AbortForMemory();
  } else if (std::exchange(has_read_, false)) {
    if (!read_status_.ok()) {
      pull_->OnInvalidRequest(std::move(read_status_));
    } else {
      pull_->OnRead(true);
    }
  } else if (request_ != nullptr && (is_over || is_half_closed_)) {
    request_ = nullptr;
    pull_->OnRead(false);
  } else if (request_ != nullptr && is_paused_) {
    is_paused_ = false;
    call_->ResumeReading();
  } else {
    return false;
  }
  return true;
}

net::GrpcHandler* StreamingPull::Begin(net::GrpcCall* call) {
  auto* const stream = new Stream(this, call);
  net::GrpcHandler* const handler = stream;
  stream->Begin();  // may end the call and delete the stream
  return handler;
}

void StreamingPull::BeginDrain() {
  const env::MutexLock lock(mutex_);
  is_draining_ = true;
  for (Stream* stream : streams_) stream->EndForServer();
}

void StreamingPull::Add(Stream* stream) {
  const env::MutexLock lock(mutex_);
  streams_.insert(stream);
  if (is_draining_) stream->EndForServer();
}

void StreamingPull::Remove(Stream* stream) {
  const env::MutexLock lock(mutex_);
  streams_.erase(stream);
}

}  // namespace sluice::front
