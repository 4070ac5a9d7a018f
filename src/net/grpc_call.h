// SPDX-License-Identifier: Apache-2.0
#pragma once

// One call as a server has it: finds the method, cuts the request's body into messages, keeps the
// deadline, and writes messages and status. What the call means is its handler's.
//
// Threading: the thread of the connection's loop. Other threads keep the call's token, post to the
// loop and look there whether the call still exists.
// Ownership: of the HTTP/2 session.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/event_loop.h"
#include "net/grpc_framing.h"
#include "net/grpc_handler.h"
#include "net/grpc_wire.h"
#include "net/http.h"
#include "net/http2_stream.h"
#include "net/memory_budget.h"
#include "net/read_gate.h"
#include "net/token_table.h"
#include "sluice/time.h"

namespace sluice::net {

/// What the calls of one loop share.
struct GrpcContext {
  EventLoop* loop = nullptr;
  MemoryBudget* budget = nullptr;
  const GrpcMethods* methods = nullptr;
  std::size_t message_bytes_max = 0;
  TokenTable<GrpcCall> calls = {};
  ReadGate gate{loop, budget};

  /// Around work that another thread will end by a post: the loop runs on until all is done.
  void BeginWork() { ++works; }
  void EndWork() {
    if (--works == 0 && is_stopping) loop->Stop();
  }
  std::size_t works = 0;
  bool is_stopping = false;
};

class GrpcCall final : public Http2Stream, private Timer, private ReadGate::Reader {
 public:
  /// `peer` outlives the call.
  GrpcCall(GrpcContext* context, const PeerInfo* peer);
  ~GrpcCall() override;

  // --- For the handler ---
  /// Sends the response's headers before its first message, for clients that wait for them.
  void SendInitialHeaders();
  /// Queues a message that has its prefix (grpc_message.h).
  void Send(Payload message);
  /// Ends the call after what is queued. The handler hears nothing more.
  void Finish(const GrpcStatus& status);
  /// Ends the call as if it had been broken off on the way. The handler hears nothing more.
  void Abort();
  /// The handler holds so many bytes for the call from now on.
  void HoldRequest(std::size_t bytes);
  /// Until ResumeReading, the handler gets neither messages nor the half-close, and the stream's
  /// window stays shut: the client can send what it has room for, and no more.
  void PauseReading() { is_paused_ = true; }
  /// May call the handler for what has arrived in the meantime.
  void ResumeReading();
  /// Adds a field to the response's headers, before the first Send, or to its trailers, before
  /// Finish. At most kMetadataFieldsMax each. `name`: in small letters, and a constant of the
  /// program.
  void AddHeader(std::string_view name, std::string value);
  void AddTrailer(std::string_view name, std::string value);
  static constexpr std::size_t kMetadataFieldsMax = 2;

  /// What the guard knows of the client, for the handler; null without a guard.
  void SetCaller(std::shared_ptr<const void> caller) { caller_ = std::move(caller); }
  [[nodiscard]] const std::shared_ptr<const void>& caller() const { return caller_; }

  /// Names the client for which a trusted proxy makes the call.
  void SetPeer(PeerInfo client) {
    proxied_peer_ = std::make_unique<PeerInfo>(std::move(client));
    peer_ = proxied_peer_.get();
  }

  /// The request's headers. Requires: called within GrpcGuard::Admit or GrpcMethod::Begin.
  [[nodiscard]] const HeaderBlock& request_headers() const { return *request_headers_; }

  [[nodiscard]] GrpcContext& context() { return *context_; }
  [[nodiscard]] const PeerInfo& peer() const { return *peer_; }
  /// Leads to the call until it is ended, by whomever.
  [[nodiscard]] Token token();
  /// The last time there is when the client sets none.
  [[nodiscard]] env::MonotonicTime deadline() const { return deadline_; }

 private:
  void OnHeaders(const HeaderBlock& headers) override;
  void OnData(std::string_view bytes) override;
  void OnEnd() override;
  void OnStop() override;
  void OnBodyTaken() override;
  void OnDrained() override;
  void OnTime() override;
  void ReadOn() override;
  void GiveUp() override;

  /// Ends the call in the handler's place.
  void FinishOver(const GrpcStatus& status);
  /// The call is decided: from now on it has neither handler, deadline nor token.
  void Settle();
  void ReadField(std::string_view name, std::string_view value);
  /// Removes whole messages from the front of `bytes`, until reading is paused.
  void ReadMessages(std::string_view* bytes);
  /// Lets the client send so many bytes more, at once or when it is this call's turn.
  void OpenWindowInTurn(std::size_t bytes);
  void TakeMessage(GrpcMessageReader::Result result);
  void TakeCompressed();
  void EndRequest();
  void AccountForRequest();
  void SendResponseHeaders();
  void SendStatus(const GrpcStatus& status, bool is_only);

  struct Metadata {
    std::vector<std::pair<std::string_view, std::string>> headers;
    std::vector<std::pair<std::string_view, std::string>> trailers;
  };
  Metadata& metadata() {
    if (metadata_ == nullptr) metadata_ = std::make_unique<Metadata>();
    return *metadata_;
  }

  GrpcContext* const context_;
  const PeerInfo* peer_;
  std::unique_ptr<PeerInfo> proxied_peer_;
  GrpcMethod* method_ = nullptr;
  GrpcHandler* handler_ = nullptr;
  GrpcMessageReader reader_;
  const HeaderBlock* request_headers_ = nullptr;
  std::shared_ptr<const void> caller_;
  std::unique_ptr<Metadata> metadata_;  // of the response, when the handler has added some
  std::unique_ptr<GrpcStatus> error_;   // found in the headers, or waits for queued messages
  env::MonotonicTime deadline_ = env::MonotonicTime::max();
  std::size_t request_bytes_ = 0;
  std::size_t shut_bytes_ = 0;    // of the stream's window
  std::string unread_;            // arrived while reading was paused
  std::size_t unread_begin_ = 0;  // what lies before it was read
  Token token_;
  bool is_gzip_ = false;  // what messages that are marked as compressed are
  bool is_post_ = false;
  bool has_headers_sent_ = false;
  bool is_paused_ = false;
  bool is_reading_ = false;
  bool is_end_unread_ = false;  // the half-close came while reading was paused
  bool is_settled_ = false;
};

}  // namespace sluice::net
