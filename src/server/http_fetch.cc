// SPDX-License-Identifier: Apache-2.0
#include "server/http_fetch.h"

#include <curl/curl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include "dispatch/curl_trust.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::server {
namespace {

constexpr long kConnectSecondsMax = 5;
constexpr long kStalledBytesPerSecond = 100;
constexpr long kTransferBufferBytes = 256L << 10;
constexpr int kSocketUnsentBytesMax = 256 << 10;

using CurlHandle = std::unique_ptr<CURL, void (*)(CURL*)>;

/// A handle of libcurl owns its open connections.
struct KeptConnection {
  CurlHandle handle{nullptr, &::curl_easy_cleanup};
  env::MonotonicTime idle_since;
  bool is_open = false;
};

KeptConnection& KeptConnectionOfThread() {
  thread_local KeptConnection kept;
  return kept;
}

struct FetchState {
  const FetchRequest* request = nullptr;
  FetchResponse response = {};
  /// Whether the body waits for "100 Continue". Until then, the request can safely be resent.
  bool holds_body_back = false;
  std::string_view unsent_body = {};  // if it is held back
  bool may_have_arrived = false;      // the whole of a request that must not be resent
  bool is_resend_refused = false;
  bool is_connection_open = false;  // after the response
};

int AbortIfResent(void* state, char* /*server_ip*/, char* /*own_ip*/, int /*server_port*/,
                  int /*own_port*/) {
  FetchState& fetch = *static_cast<FetchState*>(state);
  fetch.is_resend_refused = fetch.may_have_arrived;
  if (!fetch.holds_body_back) fetch.may_have_arrived = true;
  return fetch.is_resend_refused ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

std::size_t ReadHeldBody(char* data, std::size_t size, std::size_t count, void* state) {
  FetchState& fetch = *static_cast<FetchState*>(state);
  fetch.may_have_arrived = true;
  const std::size_t copied = fetch.unsent_body.copy(data, size * count);
  fetch.unsent_body.remove_prefix(copied);
  return copied;
}

/// libcurl sees no progress while the kernel sends what it has buffered. On a slow link, a buffer
/// of megabytes would look like a stall.
int LimitUnsentBytes(void* /*state*/, curl_socket_t socket, curlsocktype /*purpose*/) {
  ::setsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kSocketUnsentBytesMax,
               sizeof kSocketUnsentBytesMax);
  return CURL_SOCKOPT_OK;  // the connection also works without the limit
}

std::size_t AppendToBody(char* data, std::size_t size, std::size_t count, void* state) {
  FetchState& fetch = *static_cast<FetchState*>(state);
  std::string& body = fetch.response.body;
  if (body.size() + size * count > fetch.request->response_bytes_max) return 0;  // aborts
  body.append(data, size * count);
  return size * count;
}

int AbortIfCancelled(void* state, curl_off_t /*to_receive*/, curl_off_t /*received*/,
                     curl_off_t /*to_send*/, curl_off_t /*sent*/) {
  return static_cast<FetchState*>(state)->request->is_cancelled() ? 1 : 0;
}

void SetConnectionOptions(CURL* curl, const FetchRequest& request) {
  ::curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  ::curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  ::curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, kConnectSecondsMax);
  if (request.timeout.has_value()) {
    const long milliseconds = absl::ToInt64Milliseconds(*request.timeout);
    ::curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, milliseconds);
  }
  if (request.stall_max.has_value()) {
    const long seconds = absl::ToInt64Seconds(*request.stall_max);
    ::curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, kStalledBytesPerSecond);
    ::curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, seconds);
    ::curl_easy_setopt(curl, CURLOPT_SOCKOPTFUNCTION, &LimitUnsentBytes);
  }
  if (request.uses_large_buffers) {
    ::curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, kTransferBufferBytes);
    ::curl_easy_setopt(curl, CURLOPT_UPLOAD_BUFFERSIZE, kTransferBufferBytes);
  }
  // Nobody reads a kept connection. With HTTP/2, a stopping server would wait for its reply.
  if (request.reuse_within) {
    ::curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  }
  if (!request.may_use_proxy) ::curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
  if (!request.verifies_host_name) ::curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
  if (!request.certificate_file.empty()) {
    ::curl_easy_setopt(curl, CURLOPT_SSLCERT, request.certificate_file.c_str());
    ::curl_easy_setopt(curl, CURLOPT_SSLKEY, request.certificate_key_file.c_str());
  }
}

void SetBody(CURL* curl, const std::string& body, FetchState* state) {
  ::curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
  if (!state->holds_body_back) {
    ::curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body.data());
    return;
  }
  state->unsent_body = body;
  ::curl_easy_setopt(curl, CURLOPT_POST, 1L);
  ::curl_easy_setopt(curl, CURLOPT_READFUNCTION, &ReadHeldBody);
  ::curl_easy_setopt(curl, CURLOPT_READDATA, state);
}

StatusOr<FetchResponse> FetchWith(CURL* curl, FetchState* state) {
  const FetchRequest& request = *state->request;
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(nullptr, &::curl_slist_free_all);
  const CurlHandle reset(curl, &::curl_easy_reset);  // its options refer to local variables
  const auto add_header = [&headers](const char* header) {
    headers.reset(::curl_slist_append(headers.release(), header));
    SLUICE_CHECK(headers != nullptr, "libcurl allocates a header");
  };
  for (const std::string& header : request.headers) add_header(header.c_str());
  if (state->holds_body_back) add_header("Expect: 100-continue");
  const dispatch::CurlTrust trust(curl, request.ca_file);
  SetConnectionOptions(curl, request);
  ::curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  ::curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method);
  ::curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  if (request.body.has_value()) SetBody(curl, *request.body, state);
  ::curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, &AppendToBody);
  ::curl_easy_setopt(curl, CURLOPT_WRITEDATA, state);
  if (request.is_cancelled) {
    ::curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    ::curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, &AbortIfCancelled);
    ::curl_easy_setopt(curl, CURLOPT_XFERINFODATA, state);
  }
  if (!request.may_resend) {
    ::curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, &AbortIfResent);
    ::curl_easy_setopt(curl, CURLOPT_PREREQDATA, state);
  }
  const CURLcode code = ::curl_easy_perform(curl);
  // To resend a request, libcurl first connects again and rewinds the body, which can fail too.
  const bool was_closed = state->is_resend_refused || code == CURLE_GOT_NOTHING ||
                          code == CURLE_COULDNT_CONNECT || code == CURLE_SEND_FAIL_REWIND;
  if (was_closed && state->may_have_arrived) {
    return absl::UnknownError(
        "the connection was closed after the request was sent, so it may have taken effect");
  }
  if (code == CURLE_WRITE_ERROR) return absl::ResourceExhaustedError("the response is too large");
  if (code == CURLE_COULDNT_CONNECT) return absl::UnavailableError(::curl_easy_strerror(code));
  if (code == CURLE_PEER_FAILED_VERIFICATION) {
    return absl::UnknownError(
        "the server's certificate has expired, is for another host name, or has an issuer that is "
        "not trusted; to trust a private CA, set SSL_CERT_FILE to its certificate");
  }
  if (code != CURLE_OK) return absl::UnknownError(::curl_easy_strerror(code));
  curl_socket_t socket = CURL_SOCKET_BAD;
  ::curl_easy_getinfo(curl, CURLINFO_ACTIVESOCKET, &socket);
  state->is_connection_open = socket != CURL_SOCKET_BAD;
  ::curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &state->response.http_status);
  if (curl_header* header = nullptr;
      request.wanted_header != nullptr &&
      ::curl_easy_header(curl, request.wanted_header, 0, CURLH_HEADER, -1, &header) == CURLHE_OK) {
    state->response.header = header->value;
  }
  return std::move(state->response);
}

}  // namespace

StatusOr<FetchResponse> Fetch(const FetchRequest& request) {
  KeptConnection own;
  KeptConnection& connection = request.reuse_within ? KeptConnectionOfThread() : own;
  // A kept connection may be closing just now, so it carries only what can then be resent.
  const bool can_hold_body = connection.is_open && request.body && !request.body->empty();
  const bool is_reused =
      connection.handle != nullptr && (request.may_resend || can_hold_body) &&
      std::chrono::steady_clock::now() <= env::After(connection.idle_since, *request.reuse_within);
  if (!is_reused) {
    connection.handle.reset(::curl_easy_init());
    SLUICE_CHECK(connection.handle != nullptr, "libcurl allocates a handle");
  }
  FetchState state{.request = &request, .holds_body_back = is_reused && !request.may_resend};
  StatusOr<FetchResponse> response = FetchWith(connection.handle.get(), &state);
  connection.idle_since = std::chrono::steady_clock::now();
  connection.is_open = state.is_connection_open;
  if (!response.ok() || response->http_status >= 500) connection.handle.reset();
  return response;
}

void CloseKeptConnection() { KeptConnectionOfThread().handle.reset(); }

}  // namespace sluice::server
