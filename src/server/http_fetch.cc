// SPDX-License-Identifier: Apache-2.0
#include "server/http_fetch.h"

#include <curl/curl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <utility>

#include "net/certificate_files.h"
#include "server/curl_trust.h"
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
};

KeptConnection& KeptConnectionOfThread() {
  thread_local KeptConnection kept;
  return kept;
}

struct FetchState {
  const FetchRequest* request = nullptr;
  FetchResponse response = {};
};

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
}

/// Gives libcurl the text of a PEM file. It gets the path instead if it has another TLS library,
/// which may take no text; for a pipe, which not every request can read again; and for a key whose
/// passphrase it has to ask for.
Status SetPemFile(CURL* curl, const std::string& path, CURLoption as_text, CURLoption as_path) {
  std::error_code ignored;
  const bool takes_text = LibcurlSharesOpenSsl() && std::filesystem::is_regular_file(path, ignored);
  StatusOr<std::string> pem = takes_text ? net::PemFile(path).Read() : NotFound("{}", path);
  if (absl::IsInvalidArgument(pem.status())) return pem.status();
  if (!pem.ok() || pem->find("ENCRYPTED") != std::string::npos) {
    ::curl_easy_setopt(curl, as_path, path.c_str());
    return {};
  }
  curl_blob text{.data = pem->data(), .len = pem->size(), .flags = CURL_BLOB_COPY};
  ::curl_easy_setopt(curl, as_text, &text);
  return {};
}

StatusOr<FetchResponse> FetchWith(CURL* curl, const FetchRequest& request) {
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(nullptr, &::curl_slist_free_all);
  const CurlHandle reset(curl, &::curl_easy_reset);  // its options refer to local variables
  for (const std::string& header : request.headers) {
    headers.reset(::curl_slist_append(headers.release(), header.c_str()));
    SLUICE_CHECK(headers != nullptr, "libcurl allocates a header");
  }
  const CurlTrust trust(curl, request.ca_file);
  SetConnectionOptions(curl, request);
  if (!request.certificate_file.empty()) {
    SLUICE_RETURN_IF_ERROR(
        SetPemFile(curl, request.certificate_file, CURLOPT_SSLCERT_BLOB, CURLOPT_SSLCERT));
    SLUICE_RETURN_IF_ERROR(
        SetPemFile(curl, request.certificate_key_file, CURLOPT_SSLKEY_BLOB, CURLOPT_SSLKEY));
  }
  ::curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  ::curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method);
  ::curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  if (request.body.has_value()) {
    ::curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                       static_cast<curl_off_t>(request.body->size()));
    ::curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.body->data());
  }
  FetchState state{&request};
  ::curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, &AppendToBody);
  ::curl_easy_setopt(curl, CURLOPT_WRITEDATA, &state);
  if (request.is_cancelled) {
    ::curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    ::curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, &AbortIfCancelled);
    ::curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &state);
  }
  const CURLcode code = ::curl_easy_perform(curl);
  if (code == CURLE_GOT_NOTHING && !request.may_resend) {
    return absl::UnknownError(
        "the connection was closed after the request was sent, so it may have taken effect");
  }
  if (code == CURLE_WRITE_ERROR) return absl::ResourceExhaustedError("the response is too large");
  if (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY)
    return absl::UnimplementedError("the response is not HTTP/1.1");
  if (code == CURLE_COULDNT_CONNECT) return absl::UnavailableError(::curl_easy_strerror(code));
  if (code == CURLE_PEER_FAILED_VERIFICATION) {
    return absl::UnknownError(
        "the server's certificate has expired, is for another host name, or has an issuer that is "
        "not trusted; to trust a private CA, set SSL_CERT_FILE to its certificate");
  }
  // With TLS 1.3, a refusal arrives after the handshake, and libcurl has no error code for it.
  if ((code == CURLE_RECV_ERROR || code == CURLE_SEND_ERROR) && !request.certificate_file.empty()) {
    return absl::UnknownError(
        "the connection was lost, perhaps because the server has refused the client certificate; "
        "check its expiry and its issuer");
  }
  if (code != CURLE_OK) return absl::UnknownError(::curl_easy_strerror(code));
  ::curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &state.response.http_status);
  if (curl_header* header = nullptr;
      request.wanted_header != nullptr &&
      ::curl_easy_header(curl, request.wanted_header, 0, CURLH_HEADER, -1, &header) == CURLHE_OK) {
    state.response.header = header->value;
  }
  return std::move(state.response);
}

}  // namespace

StatusOr<FetchResponse> Fetch(const FetchRequest& request) {
  KeptConnection own;
  KeptConnection& connection = request.reuse_within ? KeptConnectionOfThread() : own;
  // A kept connection may be closing just now, so it carries only what may be resent.
  const bool is_reused =
      connection.handle != nullptr && request.may_resend &&
      std::chrono::steady_clock::now() <= env::After(connection.idle_since, *request.reuse_within);
  if (!is_reused) {
    connection.handle.reset(::curl_easy_init());
    SLUICE_CHECK(connection.handle != nullptr, "libcurl allocates a handle");
  }
  StatusOr<FetchResponse> response = FetchWith(connection.handle.get(), request);
  connection.idle_since = std::chrono::steady_clock::now();
  if (!response.ok() || response->http_status >= 500) connection.handle.reset();
  return response;
}

void CloseKeptConnection() { KeptConnectionOfThread().handle.reset(); }

}  // namespace sluice::server
