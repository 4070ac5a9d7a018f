// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interfaces that a gRPC method implements. For unary methods see grpc_unary_call.h.
//
// Threading: methods and handlers run on the server's loop threads; a handler on that of its call.
// Ownership: the server owns its methods. A handler owns itself, and may delete itself after it
// finishes its call or gets OnCancel. Exactly one of the two happens.

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "sluice/status.h"

namespace sluice::net {

class GrpcCall;

class GrpcHandler {
 public:
  /// `message` is valid until the function returns.
  virtual void OnMessage(std::string_view message) = 0;
  /// The client sends no more messages.
  virtual void OnHalfClose() = 0;
  /// The send queue has dropped below its high watermark.
  virtual void OnDrained() {}
  /// The transport ended the call, for example on a disconnect or at the deadline.
  virtual void OnCancel() = 0;

 protected:
  ~GrpcHandler() = default;
};

class GrpcMethod {
 public:
  virtual ~GrpcMethod() = default;
  /// Starts a call, which may finish immediately.
  virtual GrpcHandler* Begin(GrpcCall* call) = 0;
  /// The server is stopping: ends long-lived streams and rejects new ones. Thread-safe.
  virtual void BeginDrain() {}
};

/// Admits or rejects calls before their bodies are read.
class GrpcGuard {
 public:
  virtual ~GrpcGuard() = default;
  /// Returns true, or finishes the call (GrpcCall::Finish). `path` is as sent, and names an
  /// existing method. May attach the client's identity to the call (GrpcCall::SetCaller).
  virtual bool Admit(std::string_view path, GrpcCall* call) = 0;
};

/// A server's methods by path, such as "/google.pubsub.v1.Publisher/Publish".
class GrpcMethods {
 public:
  /// Requires: the path has no method yet.
  void Add(std::string path, std::unique_ptr<GrpcMethod> method) {
    SLUICE_CHECK(methods_.emplace(std::move(path), std::move(method)).second,
                 "a method is served once");
  }
  /// `guard` checks each call, and must outlive the server.
  void SetGuard(GrpcGuard* guard) { guard_ = guard; }
  [[nodiscard]] GrpcGuard* guard() const { return guard_; }
  void BeginDrain() const {
    for (const auto& [path, method] : methods_) method->BeginDrain();
  }
  /// Null when there is none.
  [[nodiscard]] GrpcMethod* Find(std::string_view path) const {
    const auto found = methods_.find(absl::string_view(path.data(), path.size()));
    return found != methods_.end() ? found->second.get() : nullptr;
  }
  /// Unordered; valid until a method is added.
  [[nodiscard]] std::vector<std::string_view> Paths() const {
    std::vector<std::string_view> paths;
    paths.reserve(methods_.size());
    for (const auto& [path, method] : methods_) paths.emplace_back(path);
    return paths;
  }

 private:
  absl::flat_hash_map<std::string, std::unique_ptr<GrpcMethod>> methods_;
  GrpcGuard* guard_ = nullptr;
};

}  // namespace sluice::net
