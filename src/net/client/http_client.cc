// SPDX-License-Identifier: Apache-2.0
#include "net/client/http_client.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/http_headers.h"
#include "net/client/http_request_session.h"
#include "net/connection.h"

namespace sluice::net {
namespace {

constexpr int kProgressBytesPerSecondMin = 100;
// A stall is noticed up to one check late.
constexpr int kProgressChecksPerStall = 20;

StatusOr<std::string> Serialize(const HttpClientRequest& request, const HttpUrl& url,
                                bool is_last) {
  std::string text = fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n{}", request.method, url.target,
                                 url.HostHeader(), is_last ? "Connection: close\r\n" : "");
  for (const HttpHeader& header : request.headers) {
    if (!IsValidHeaderName(header.name) || !IsValidHeaderValue(header.value)) {
      return InvalidArgument("a header of the request to {} has an invalid character",
                             url.Address());
    }
    text.append(header.name).append(": ").append(header.value).append("\r\n");
  }
  if (!request.body.empty() || request.method != "GET") {
    text.append(fmt::format("Content-Length: {}\r\n", request.body.size()));
  }
  return text.append("\r\n").append(request.body);
}

bool IsSameServer(const HttpUrl& a, const HttpUrl& b) {
  return a.is_tls == b.is_tls && a.host == b.host && a.port == b.port;
}

}  // namespace

/// A request, until its result is delivered.
class HttpClient::Exchange final : public Timer {
 public:
  /// With `is_stall_limit`, the time of `limit` begins again whenever the exchange makes progress.
  Exchange(HttpClient* client, HttpUrl url, std::string request, Duration limit,
           bool is_stall_limit, Done done)
      : client_(client),
        url_(std::move(url)),
        limit_(limit),
        is_stall_limit_(is_stall_limit),
        request_(std::move(request)),
        done_(std::move(done)) {}
  ~Exchange() override { client_->loop_->timers().Clear(this); }

  [[nodiscard]] const HttpUrl& url() const { return url_; }
  [[nodiscard]] std::string TakeRequest() { return std::move(request_); }
  [[nodiscard]] Done TakeDone() { return std::move(done_); }
  /// Null before it is connected, and after its connection has returned to the pool.
  [[nodiscard]] PooledConnection* link() const { return link_; }
  void set_link(PooledConnection* link) { link_ = link; }

  void StartTimer();
  void OnConnected(StatusOr<std::unique_ptr<ByteStream>> stream);
  void Fail(const Status& error) {
    client_->Finish(this, WithPrefix(fmt::format("request to {}", url_.Address()), error));
  }

 private:
  void OnTimer() override;
  void SetTimer();
  [[nodiscard]] std::int64_t TransferredBytes() const;

  HttpClient* const client_;
  const HttpUrl url_;
  const Duration limit_;
  const bool is_stall_limit_;
  env::MonotonicTime deadline_;
  std::int64_t bytes_at_start_ = 0;  // when the time of `limit_` last began
  std::string request_;
  Done done_;
  PooledConnection* link_ = nullptr;
};

/// A connection that serves an exchange or is idle.
class HttpClient::PooledConnection final : public Connection::Owner,
                                           public HttpRequestSession::Listener,
                                           public Timer {
 public:
  PooledConnection(HttpClient* client, Exchange* exchange, std::unique_ptr<ByteStream> stream)
      : client_(client), url_(exchange->url()), exchange_(exchange) {
    // The exchange has its own deadline.
    const KeepAlive keep_alive{.handshake_max = absl::InfiniteDuration()};
    connection_ = std::make_unique<Connection>(client->loop_, client->budget_, std::move(stream),
                                               keep_alive, this);
  }
  ~PooledConnection() override { client_->loop_->timers().Clear(this); }

  [[nodiscard]] bool Start() { return connection_->Start(); }
  [[nodiscard]] const HttpUrl& url() const { return url_; }
  [[nodiscard]] bool HasSession() const { return session_ != nullptr; }
  /// Written bytes count only once the peer has acknowledged them. The kernel can buffer megabytes,
  /// so an upload on a slow link would otherwise seem to stall.
  [[nodiscard]] std::int64_t TransferredBytes() const {
    if (session_ == nullptr) return 0;
    int unacked_bytes = 0;
    ::ioctl(connection_->stream().fd(), SIOCOUTQ, &unacked_bytes);
    return session_->TransferredBytes() - unacked_bytes;
  }

  void Begin(Exchange* exchange) {
    client_->loop_->timers().Clear(this);
    exchange_ = exchange;
    session_->Send(exchange->TakeRequest());
  }
  void StartIdleTimer() {
    EventLoop* const loop = client_->loop_;
    loop->timers().Set(this, env::After(loop->now(), client_->options_.idle_max));
  }
  /// At the end of the loop's round.
  void Close() { session_->Close(); }

 private:
  std::unique_ptr<Session> MakeSession(Connection* /*connection*/) override {
    const bool is_pooled = client_->options_.idle_connections_max > 0;
    auto session = std::make_unique<HttpRequestSession>(
        exchange_->TakeRequest(), client_->options_.response, is_pooled ? this : nullptr);
    session_ = session.get();
    return session;
  }

  void OnResponse() override {
    Exchange* const exchange = std::exchange(exchange_, nullptr);
    exchange->set_link(nullptr);
    StatusOr<HttpClientResponse> response = session_->TakeResponse();
    if (response.ok() && response->status >= 500) {
      Close();
    } else {
      client_->ReturnToPool(this);
    }
    client_->Finish(exchange, std::move(response));  // may begin the next exchange here
  }

  void OnEnd(Connection* connection) override {
    if (exchange_ == nullptr) {
      std::erase(client_->idle_, this);
      client_->links_.erase(this);
      return;
    }
    const bool is_done = session_ != nullptr && session_->HasResponse();
    // This includes a response that is delimited by EOF, which may be truncated.
    if (!is_done && !connection->error().ok()) return exchange_->Fail(connection->error());
    if (session_ == nullptr) {
      return exchange_->Fail(Unavailable("the connection was closed at once"));
    }
    StatusOr<HttpClientResponse> response = session_->TakeResponse();
    if (!response.ok()) return exchange_->Fail(response.status());
    client_->Finish(exchange_, std::move(response));
  }

  void OnMemoryExceeded() override {}  // exchanges are small and short-lived
  void OnTimer() override {            // idle timeout
    std::erase(client_->idle_, this);
    client_->links_.erase(this);
  }

  HttpClient* const client_;
  const HttpUrl url_;
  Exchange* exchange_;  // null while idle
  std::unique_ptr<Connection> connection_;
  HttpRequestSession* session_ = nullptr;  // the connection's; null during the handshake
};

void HttpClient::Exchange::OnConnected(StatusOr<std::unique_ptr<ByteStream>> stream) {
  if (!stream.ok()) return Fail(stream.status());
  auto link = std::make_unique<PooledConnection>(client_, this, *std::move(stream));
  link_ = link.get();
  client_->links_.emplace(link_, std::move(link));
  if (!link_->Start()) Fail(Unavailable("cannot add a file descriptor to epoll"));
}

std::int64_t HttpClient::Exchange::TransferredBytes() const {
  return is_stall_limit_ && link_ != nullptr ? link_->TransferredBytes() : 0;
}

void HttpClient::Exchange::StartTimer() {
  deadline_ = env::After(client_->loop_->now(), limit_);
  bytes_at_start_ = TransferredBytes();
  SetTimer();
}

void HttpClient::Exchange::SetTimer() {
  EventLoop* const loop = client_->loop_;
  const Duration wait = is_stall_limit_ ? limit_ / kProgressChecksPerStall : limit_;
  loop->timers().Set(this, std::min(deadline_, env::After(loop->now(), wait)));
}

void HttpClient::Exchange::OnTimer() {
  const auto new_bytes = static_cast<double>(TransferredBytes() - bytes_at_start_);
  if (is_stall_limit_ && new_bytes > kProgressBytesPerSecondMin * absl::ToDoubleSeconds(limit_))
    return StartTimer();
  if (client_->loop_->now() < deadline_) return SetTimer();
  const char* const missing = link_ == nullptr       ? "no connection"
                              : !link_->HasSession() ? "no TLS handshake"
                              : is_stall_limit_      ? "no progress"
                                                     : "no complete response";
  Fail(DeadlineExceeded("{} within {}", missing, absl::FormatDuration(limit_)));
}

HttpClient::HttpClient(EventLoop* loop, MemoryBudget* budget, HttpConnector* connector,
                       const HttpClientOptions& options)
    : loop_(loop), budget_(budget), connector_(connector), options_(options) {}

HttpClient::~HttpClient() {
  is_closing_ = true;
  while (!exchanges_.empty()) {
    Exchange* const exchange = exchanges_.begin()->first;
    Finish(exchange, Cancelled("request to {}: the client is closed", exchange->url().Address()));
  }
}

void HttpClient::Send(const HttpClientRequest& request, Done done) {
  if (is_closing_) return done(Cancelled("the HTTP client is closed"));
  StatusOr<HttpUrl> url = HttpUrl::Parse(request.url);
  if (!url.ok()) return done(url.status());
  StatusOr<std::string> text = Serialize(request, *url, options_.idle_connections_max == 0);
  if (!text.ok()) return done(text.status());
  if (exchanges_.size() >= options_.exchanges_max) {
    return done(ResourceExhausted("request to {}: the limit of {} requests in flight is reached",
                                  url->Address(), exchanges_.size()));
  }
  const Duration limit = request.stall_max.value_or(options_.deadline + request.extra_time);
  const auto exchange = std::make_shared<Exchange>(this, *std::move(url), *std::move(text), limit,
                                                   request.stall_max.has_value(), std::move(done));
  exchanges_.emplace(exchange.get(), exchange);
  PooledConnection* const idle = TakeIdle(exchange->url());
  exchange->set_link(idle);
  exchange->StartTimer();
  if (idle != nullptr) return idle->Begin(exchange.get());
  const env::MonotonicTime connect_deadline = env::After(loop_->now(), options_.connect_deadline);
  connector_->Connect(exchange->url(), connect_deadline,
                      [weak = std::weak_ptr(exchange)](auto stream) {
                        if (const auto waiting = weak.lock())
                          waiting->OnConnected(std::move(stream));
                      });
}

void HttpClient::CloseIdleConnections() {
  for (PooledConnection* const link : std::exchange(idle_, {})) link->Close();
}

void HttpClient::ReturnToPool(PooledConnection* link) {
  idle_.push_back(link);
  link->StartIdleTimer();
  if (idle_.size() <= options_.idle_connections_max) return;
  idle_.front()->Close();
  idle_.erase(idle_.begin());
}

HttpClient::PooledConnection* HttpClient::TakeIdle(const HttpUrl& url) {
  const auto found = std::find_if(idle_.rbegin(), idle_.rend(), [&](const PooledConnection* link) {
    return IsSameServer(link->url(), url);
  });
  if (found == idle_.rend()) return nullptr;
  PooledConnection* const link = *found;
  idle_.erase(std::next(found).base());
  return link;
}

// Removes the exchange first, since the callback may send another request. A connection that is
// still attached to it cannot be reused.
void HttpClient::Finish(Exchange* exchange, StatusOr<HttpClientResponse> result) {
  Done done = exchange->TakeDone();
  links_.erase(exchange->link());
  exchanges_.erase(exchange);
  done(std::move(result));
}

}  // namespace sluice::net
