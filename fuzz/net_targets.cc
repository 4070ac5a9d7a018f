// SPDX-License-Identifier: Apache-2.0
#include "net_targets.h"

#include <fcntl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "net/client/http_response_reader.h"
#include "net/grpc_framing.h"
#include "net/grpc_wire.h"
#include "net/gzip.h"
#include "net/server.h"
#include "net/testing/response_summary.h"
#include "net/testing/test_server.h"

namespace sluice::fuzz {
namespace {

constexpr std::size_t kMessageBytesMax = std::size_t{64} * 1024;

// Returns the messages of a call, as they come.
class EchoStream final : public net::GrpcHandler {
 public:
  explicit EchoStream(net::GrpcCall* call) : call_(call) {}

 private:
  void OnMessage(std::string_view message) override { call_->Send(net::ToGrpcPayload(message)); }
  void OnHalfClose() override {
    call_->Finish({});
    delete this;
  }
  void OnCancel() override { delete this; }

  net::GrpcCall* const call_;
};

class EchoStreamMethod final : public net::GrpcMethod {
 public:
  net::GrpcHandler* Begin(net::GrpcCall* call) override { return new EchoStream(call); }
};

class EchoUnaryMethod final : public net::GrpcMethod {
 public:
  net::GrpcHandler* Begin(net::GrpcCall* call) override {
    return new net::testing::TestCall(call, &echo_);
  }

 private:
  const net::testing::TestCall::Function echo_ = [](auto& call) { call.Reply(call.request()); };
};

class EchoHttp final : public net::HttpHandler {
 public:
  void Handle(net::HttpRequest request, net::HttpResponder responder) override {
    responder.Send({.status = 200, .body = std::move(request.body)});
  }
};

// One server for all inputs, so that what a connection leaves behind is noticed.
class ServedBytes {
 public:
  ServedBytes() {
    net::ServerOptions options;
    options.message_bytes_max = kMessageBytesMax;
    net::GrpcMethods methods;
    methods.Add("/e/S", std::make_unique<EchoStreamMethod>());
    methods.Add("/e/U", std::make_unique<EchoUnaryMethod>());
    auto server = net::Server::Start(options, std::move(methods), &http_);
    SLUICE_CHECK(server.ok(), "the system has descriptors");
    server_ = *std::move(server);
  }

  // Sends the bytes and the end of the stream, and waits until the server has closed.
  void Serve(std::string_view bytes, bool is_http2) {
    std::array<int, 2> pair{};
    SLUICE_CHECK(::socketpair(AF_UNIX, SOCK_STREAM, 0, pair.data()) == 0,
                 "the system has descriptors");
    const net::UniqueFd client(pair[0]);
    net::UniqueFd served(pair[1]);
    SLUICE_CHECK(::fcntl(served.get(), F_SETFL, O_NONBLOCK) == 0, "sockets may not block");
    server_->Serve({std::make_unique<net::SocketStream>(std::move(served)), is_http2});
    while (!bytes.empty()) {
      const ssize_t sent = ::send(client.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent <= 0) break;  // the server has closed already
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    ::shutdown(client.get(), SHUT_WR);
    std::array<char, 4096> answer;
    while (::recv(client.get(), answer.data(), answer.size(), 0) > 0) {
    }
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    while (server_->connections() > 0 || server_->memory_bytes() > 0) {
      SLUICE_CHECK(std::chrono::steady_clock::now() < deadline,
                   "a connection whose client has left must end and give its memory back");
      std::this_thread::yield();
    }
  }

 private:
  EchoHttp http_;
  std::unique_ptr<net::Server> server_;
};

void Serve(std::string_view bytes, bool is_http2) {
  static ServedBytes served;
  served.Serve(bytes, is_http2);
}

struct Body {
  std::vector<std::string> messages;
  net::GrpcMessageReader::Result end = net::GrpcMessageReader::Result::kNeedMore;

  bool operator==(const Body&) const = default;
};

Body ReadBody(std::string_view bytes, std::size_t part_bytes) {
  net::GrpcMessageReader reader(kMessageBytesMax);
  Body body;
  while (!bytes.empty()) {
    std::string_view part = bytes.substr(0, part_bytes);
    bytes.remove_prefix(part.size());
    for (;;) {
      const net::GrpcMessageReader::Result result = reader.Next(&part);
      if (result == net::GrpcMessageReader::Result::kNeedMore) break;
      body.end = result;
      if (result != net::GrpcMessageReader::Result::kMessage) return body;
      SLUICE_CHECK(reader.message().size() <= kMessageBytesMax, "no message exceeds the limit");
      body.messages.emplace_back(reader.message());
    }
  }
  return body;
}

std::string DecodeGrpcMessage(std::string_view value) {
  std::string text;
  for (std::size_t i = 0; i < value.size(); ++i) {
    SLUICE_CHECK(value[i] >= ' ' && value[i] <= '~', "a field's value must be printable");
    if (value[i] != '%') {
      text += value[i];
      continue;
    }
    text += static_cast<char>(std::stoi(std::string(value.substr(i + 1, 2)), nullptr, 16));
    i += 2;
  }
  return text;
}

}  // namespace

void FuzzHttp1(std::string_view input) { Serve(input, false); }

void FuzzHttp2(std::string_view input) {
  constexpr std::string_view kPreface("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0", 33);
  Serve(std::string(kPreface).append(input), true);
}

void FuzzGrpcBody(std::string_view input) {
  if (input.empty()) return;
  const std::size_t part_bytes = 1 + static_cast<unsigned char>(input[0]);
  input.remove_prefix(1);
  SLUICE_CHECK(ReadBody(input, part_bytes) == ReadBody(input, input.size()),
               "messages must not depend on how they arrive");
}

void FuzzGrpcFields(std::string_view input) {
  if (const std::optional<Duration> timeout = net::ParseGrpcTimeout(input)) {
    SLUICE_CHECK(*timeout >= absl::ZeroDuration(), "a timeout must not be negative");
  }
  SLUICE_CHECK(DecodeGrpcMessage(net::EncodeGrpcMessage(input)) == input,
               "a status message must round-trip");
  std::string bytes;
  SLUICE_CHECK(absl::Base64Unescape(net::EncodeBinaryField(input), &bytes) && bytes == input,
               "a binary field must round-trip");
}

void FuzzGzip(std::string_view input) {
  for (const net::Compression format : {net::Compression::kGzip, net::Compression::kDeflate}) {
    std::string text;
    const net::GunzipResult result = net::Gunzip(input, kMessageBytesMax, &text, format);
    SLUICE_CHECK(result != net::GunzipResult::kDone || text.size() <= kMessageBytesMax,
                 "no message exceeds the limit");
  }
}

void FuzzHttpResponse(std::string_view input) {
  constexpr net::HttpResponseReader::Limits kLimits = {
      .header_bytes_max = 200, .body_bytes_max = 20, .kept_failure_bytes_max = 5};
  net::HttpResponseReader whole(kLimits);
  const std::size_t used = whole.Read(input);
  SLUICE_CHECK(used == input.size() || (whole.is_done() && !whole.keeps_connection()),
               "bytes after the response must rule out the reuse of its connection");
  SLUICE_CHECK(whole.body().size() <= kLimits.body_bytes_max,
               "the body must stay within its limit");
  net::HttpResponseReader bytewise(kLimits);
  for (const char byte : input) {
    const int status = bytewise.status();
    bytewise.Read({&byte, 1});
    SLUICE_CHECK(status == 0 || bytewise.status() == status, "a final status must never change");
  }
  SLUICE_CHECK(net::testing::Summary(whole) == net::testing::Summary(bytewise),
               "the result must not depend on how the bytes arrive");
  whole.ReadEnd();
  bytewise.ReadEnd();
  SLUICE_CHECK(whole.is_done() && net::testing::Summary(whole) == net::testing::Summary(bytewise),
               "the end of the connection must end the response");
}

}  // namespace sluice::fuzz
