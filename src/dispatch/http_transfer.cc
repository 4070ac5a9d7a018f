// SPDX-License-Identifier: Apache-2.0
#include "dispatch/http_transfer.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>
#include <utility>

#include "dispatch/curl_trust.h"
#include "dispatch/delivery_marks.h"
#include "dispatch/redirect.h"
#include "dispatch/url.h"
#include "sluice/status.h"

namespace sluice::dispatch {
namespace {

constexpr long kKeepAliveIdleSeconds = 60;
// Many servers close a connection after five idle seconds, and a request that is sent at the same
// time fails. libcurl counts whole seconds and still reuses a connection at this age.
constexpr long kReuseIdleSecondsMax = 3;
constexpr std::int32_t kFinalStatusMin = 200;
constexpr std::int32_t kRedirectStatusMin = 300;
constexpr std::int32_t kStatusForbidden = 403;
constexpr std::size_t kKeptLocationBytesMax = 1024;
constexpr std::size_t kKeptContentTypeBytesMax = 128;
// Behind a proxy, the local name servers may not respond for external names at all.
constexpr Duration kLookupTimeout = absl::Seconds(5);
constexpr auto kLookupLifetime = std::chrono::seconds(60);  // as in libcurl's DNS cache

// In libcurl's notation: do not send your default for this header.
char kNoAccept[] = "Accept:";
char kNoContentType[] = "Content-Type:";
char kNoExpect[] = "Expect:";

/// Messages may quote bytes from the network, and are stored in fields that must be UTF-8.
std::string Bounded(std::string message) {
  if (message.size() > kMessageBytesMax) message.resize(kMessageBytesMax);
  std::replace_if(message.begin(), message.end(), [](char c) { return c < 0x20 || c > 0x7e; }, '?');
  return message;
}

long Millis(Duration duration) { return std::max<long>(absl::ToInt64Milliseconds(duration), 1); }

Duration TotalTime(CURL* easy) {
  curl_off_t micros = 0;
  curl_easy_getinfo(easy, CURLINFO_TOTAL_TIME_T, &micros);
  return absl::Microseconds(micros);
}

std::int32_t StatusOf(CURL* easy) {
  long status = 0;
  curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
  return static_cast<std::int32_t>(status);
}

std::string HeaderStart(CURL* easy, const char* name, std::size_t bytes_max) {
  curl_header* header = nullptr;
  if (curl_easy_header(easy, name, 0, CURLH_HEADER, -1, &header) != CURLHE_OK) return {};
  return std::string(std::string_view(header->value).substr(0, bytes_max));
}

/// As seconds or as a date; libcurl reads both.
Duration RetryAfterOf(CURL* easy) {
  curl_off_t seconds = 0;
  curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &seconds);
  return absl::Seconds(std::max<curl_off_t>(seconds, 0));
}

}  // namespace

HttpTransfer::HttpTransfer(const HttpTransferOptions& options, CurlReactor* reactor,
                           RouteCache* routes)
    : options_(options),
      reactor_(reactor),
      routes_(routes),
      easy_(reactor->NewHandle()),
      parts_{.headers = headers_} {
  SetConstantOptions(options);
}

HttpTransfer::~HttpTransfer() {
  SLUICE_CHECK(exchange_ == nullptr, "a transfer is destroyed while it runs");
  curl_easy_cleanup(easy_);
}

HttpTransfer* HttpTransfer::Of(CURL* easy) {
  HttpTransfer* self = nullptr;
  curl_easy_getinfo(easy, CURLINFO_PRIVATE, &self);
  return self;
}

void HttpTransfer::SetConstantOptions(const HttpTransferOptions& options) {
  curl_easy_setopt(easy_, CURLOPT_PRIVATE, this);
  curl_easy_setopt(easy_, CURLOPT_ERRORBUFFER, error_);
  curl_easy_setopt(easy_, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(easy_, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  curl_easy_setopt(easy_, CURLOPT_FOLLOWLOCATION, 0L);
  curl_easy_setopt(easy_, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(easy_, CURLOPT_PROXY, "");
  curl_easy_setopt(easy_, CURLOPT_NOPROXY, "");
  curl_easy_setopt(easy_, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  curl_easy_setopt(easy_, CURLOPT_SSL_VERIFYPEER, options.is_tls_verified ? 1L : 0L);
  curl_easy_setopt(easy_, CURLOPT_SSL_VERIFYHOST, options.is_tls_verified ? 2L : 0L);
  SetTrustedCertificates(easy_, options.ca_file);
  if (!options.client_certificate_file.empty()) {
    curl_easy_setopt(easy_, CURLOPT_SSLCERT, options.client_certificate_file.c_str());
    curl_easy_setopt(easy_, CURLOPT_SSLKEY, options.client_key_file.c_str());
    // A resumed session would keep the old certificate after a renewal.
    curl_easy_setopt(easy_, CURLOPT_SSL_SESSIONID_CACHE, 0L);
  }
  // A handler may work for half an hour without sending a byte. Keep-alive probes keep firewalls
  // and NAT from dropping the connection.
  curl_easy_setopt(easy_, CURLOPT_TCP_KEEPALIVE, 1L);
  curl_easy_setopt(easy_, CURLOPT_TCP_KEEPIDLE, kKeepAliveIdleSeconds);
  curl_easy_setopt(easy_, CURLOPT_TCP_KEEPINTVL, kKeepAliveIdleSeconds);
  curl_easy_setopt(easy_, CURLOPT_MAXAGE_CONN, kReuseIdleSecondsMax);
  curl_easy_setopt(easy_, CURLOPT_OPENSOCKETFUNCTION, &OnOpen);
  curl_easy_setopt(easy_, CURLOPT_OPENSOCKETDATA, this);
  curl_easy_setopt(easy_, CURLOPT_PREREQFUNCTION, &OnRequest);
  curl_easy_setopt(easy_, CURLOPT_PREREQDATA, this);
  curl_easy_setopt(easy_, CURLOPT_HEADERFUNCTION, &OnHead);
  curl_easy_setopt(easy_, CURLOPT_HEADERDATA, this);
  curl_easy_setopt(easy_, CURLOPT_WRITEFUNCTION, &OnBody);
  curl_easy_setopt(easy_, CURLOPT_WRITEDATA, this);
}

bool HttpTransfer::Begin(std::unique_ptr<HttpExchange> exchange) {
  exchange_ = std::move(exchange);
  headers_.Clear();
  parts_.url.clear();
  parts_.body = {};
  parts_.may_redirect = true;
  const Status status = exchange_->Describe(&parts_);
  if (!status.ok()) {
    result_ = {.message = Bounded(std::string(Message(status)))};
    return false;
  }
  time_left_ = parts_.deadline;
  time_used_ = absl::ZeroDuration();
  redirects_left_ = std::min(options_.redirects_max, kRedirectsMax);
  return StartHop();
}

bool HttpTransfer::StartHop() {
  route_ = routes_->Find(parts_.url);
  address_denial_.reset();
  has_allowed_address_ = false;
  has_private_address_ = false;
  curl_easy_setopt(easy_, CURLOPT_URL, parts_.url.c_str());
  if (!route_->NeedsLookup()) return Send();
  StartLookup();
  return true;
}

void HttpTransfer::StartLookup() {
  is_looking_up_ = true;
  SetProxy(nullptr);
  curl_easy_setopt(easy_, CURLOPT_CONNECT_ONLY, 1L);  // also prevents the reuse of a connection
  curl_easy_setopt(easy_, CURLOPT_TIMEOUT_MS, Millis(time_left_));
  curl_easy_setopt(easy_, CURLOPT_CONNECTTIMEOUT_MS, Millis(kLookupTimeout));
  cell_ = reactor_->Add(easy_);
}

bool HttpTransfer::FinishLookup() {
  is_looking_up_ = false;
  curl_easy_setopt(easy_, CURLOPT_CONNECT_ONLY, 0L);
  time_used_ += TotalTime(easy_);
  time_left_ = parts_.deadline - time_used_;
  // The proxy may choose any of the addresses, so all must be allowed. If only the proxy can
  // resolve the name, the rules for names decide.
  route_->failure = std::exchange(address_denial_, std::nullopt);
  if (!route_->failure.has_value() && !has_allowed_address_) {
    route_->failure = routes_->policy().Denial(route_->destination);
  }
  route_->has_exposed_addresses = has_allowed_address_ && !has_private_address_;
  route_->lookup_expiry = std::chrono::steady_clock::now() + kLookupLifetime;
  return Send();
}

bool HttpTransfer::Send() {
  if (route_->failure.has_value()) {
    result_ = {.latency = time_used_};
    SetHopFailure(*route_->failure);
    return false;
  }
  is_sent_ = false;
  head_bytes_ = 0;
  body_bytes_ = 0;
  is_head_complete_ = false;
  is_head_too_long_ = false;
  is_failure_ = false;
  body_start_.clear();
  error_[0] = '\0';
  SetProxy(route_->proxy);
  SetMethodAndBody();
  SetHeaders();
  curl_easy_setopt(easy_, CURLOPT_TIMEOUT_MS, Millis(time_left_));
  curl_easy_setopt(easy_, CURLOPT_CONNECTTIMEOUT_MS,
                   Millis(std::min(options_.connect_timeout, time_left_)));
  cell_ = reactor_->Add(easy_);
  return true;
}

void HttpTransfer::SetProxy(const HttpProxy* proxy) {
  if (std::exchange(proxy_, proxy) == proxy) return;
  curl_easy_setopt(easy_, CURLOPT_PROXY, proxy != nullptr ? proxy->url.c_str() : "");
  curl_easy_setopt(easy_, CURLOPT_PROXYPORT, proxy != nullptr ? long{proxy->port} : 0L);
}

void HttpTransfer::SetMethodAndBody() {
  // libcurl sets these three methods itself.
  const bool is_named_by_curl = parts_.method == core::HttpMethod::kPost ||
                                parts_.method == core::HttpMethod::kGet ||
                                parts_.method == core::HttpMethod::kHead;
  const char* const name = is_named_by_curl ? nullptr : core::MethodName(parts_.method);
  curl_easy_setopt(easy_, CURLOPT_CUSTOMREQUEST, name);
  if (HasBody(parts_.method)) {
    // With a null pointer libcurl would request the body from a callback. It sends the
    // Content-Length, also when it is zero.
    curl_easy_setopt(easy_, CURLOPT_POST, 1L);
    curl_easy_setopt(easy_, CURLOPT_POSTFIELDS, parts_.body.empty() ? "" : parts_.body.data());
    curl_easy_setopt(easy_, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(parts_.body.size()));
  } else if (parts_.method == core::HttpMethod::kHead) {
    curl_easy_setopt(easy_, CURLOPT_NOBODY, 1L);
  } else {
    curl_easy_setopt(easy_, CURLOPT_HTTPGET, 1L);
  }
}

void HttpTransfer::SetHeaders() {
  header_list_.clear();
  if (!headers_.Has("Accept")) header_list_.push_back({kNoAccept, nullptr});
  if (!headers_.Has("Content-Type")) header_list_.push_back({kNoContentType, nullptr});
  header_list_.push_back({kNoExpect, nullptr});
  for (std::size_t i = 0; i < headers_.count(); ++i) {
    header_list_.push_back({headers_.Line(i), nullptr});
  }
  for (std::size_t i = 0; i + 1 < header_list_.size(); ++i) {
    header_list_[i].next = &header_list_[i + 1];
  }
  curl_easy_setopt(easy_, CURLOPT_HTTPHEADER, header_list_.data());
}

/// After a refusal, libcurl continues with the next address of the host.
curl_socket_t HttpTransfer::OnOpen(void* self, curlsocktype /*purpose*/, curl_sockaddr* address) {
  auto* const transfer = static_cast<HttpTransfer*>(self);
  if (!transfer->MayConnect(&address->addr)) return CURL_SOCKET_BAD;
  return transfer->reactor_->OpenSocket(*address);
}

bool HttpTransfer::MayConnect(const sockaddr* address) {
  if (proxy_ != nullptr) return true;  // the proxy's own address
  const std::optional<IpAddress> resolved = IpAddress::Of(address);
  if (!resolved.has_value()) return false;
  const Destination destination = route_->destination.At(*resolved);
  std::optional<std::string> denial = routes_->policy().Denial(destination);
  if (denial.has_value()) {
    if (!address_denial_.has_value()) address_denial_ = std::move(denial);
    return false;
  }
  has_allowed_address_ = true;
  if (!is_looking_up_) return true;
  if (!routes_->policy().ExposesResponses(destination)) has_private_address_ = true;
  return false;
}

/// libcurl retries a request, up to five times, when a reused connection breaks before a response.
/// The target may have processed it already, so only the caller may decide to retry.
int HttpTransfer::OnRequest(void* self, char* /*target_ip*/, char* /*own_ip*/, int /*target_port*/,
                            int /*own_port*/) {
  const bool was_sent = std::exchange(static_cast<HttpTransfer*>(self)->is_sent_, true);
  return was_sent ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

std::size_t HttpTransfer::OnHead(char* data, std::size_t size, std::size_t count, void* self) {
  auto* const transfer = static_cast<HttpTransfer*>(self);
  const std::string_view line(data, size * count);
  transfer->head_bytes_ += line.size();
  if (transfer->head_bytes_ > transfer->options_.response_head_bytes_max) {
    transfer->is_head_too_long_ = true;
    return 0;  // ends the transfer
  }
  if (line == "\r\n" || line == "\n") {
    const std::int32_t status = StatusOf(transfer->easy_);
    if (status >= kFinalStatusMin) transfer->is_head_complete_ = true;
    transfer->is_failure_ = status >= kRedirectStatusMin;
  }
  return line.size();
}

std::size_t HttpTransfer::OnBody(char* data, std::size_t size, std::size_t count, void* self) {
  auto* const transfer = static_cast<HttpTransfer*>(self);
  transfer->body_bytes_ += size * count;
  if (transfer->is_failure_) {
    const std::size_t room = transfer->options_.kept_body_bytes_max - transfer->body_start_.size();
    transfer->body_start_.append(data, std::min(size * count, room));
  }
  // Any other return value ends the transfer and closes the connection.
  return transfer->body_bytes_ > transfer->options_.response_body_bytes_max ? 0 : size * count;
}

bool HttpTransfer::Continue(CURLcode code) {
  reactor_->Remove(easy_, cell_);
  if (is_looking_up_) return FinishLookup();
  SetResult(code);
  return FollowsRedirect();
}

bool HttpTransfer::FollowsRedirect() {
  if (!parts_.may_redirect || result_.http_status < kRedirectStatusMin) return false;
  curl_header* location = nullptr;
  if (curl_easy_header(easy_, "Location", 0, CURLH_HEADER, -1, &location) != CURLHE_OK) {
    return false;
  }
  if (options_.redirects_max == 0) ReportUnfollowedRedirect(location->value);
  if (redirects_left_ == 0) return false;
  std::optional<Redirect> redirect = FollowRedirect(parts_.method, parts_.url, result_.http_status,
                                                    location->value, options_.compatibility);
  if (!redirect.has_value()) return false;
  time_used_ = result_.latency;
  time_left_ = parts_.deadline - time_used_;
  if (time_left_ <= absl::ZeroDuration()) return false;
  --redirects_left_;
  parts_.url = std::move(redirect->url);
  parts_.method = redirect->method;
  if (!redirect->is_body_kept) {
    parts_.body = {};
    headers_.Remove("Content-Type");
  }
  if (!redirect->is_same_origin) {
    headers_.Remove("Authorization");
    headers_.Remove("Cookie");
  }
  return StartHop();
}

void HttpTransfer::ReportUnfollowedRedirect(std::string_view location) const {
  if (!FollowRedirect(parts_.method, parts_.url, result_.http_status, location).has_value()) return;
  // The setting decides, also in strict mode, which only changes its default.
  static_cast<void>(options_.compatibility.Follow(
      "redirect", fmt::format("{} responded with {}, which fails the attempt; Google follows the "
                              "redirect (see dispatch.follow_redirects)",
                              Origin(parts_.url), result_.http_status)));
}

void HttpTransfer::SetResult(CURLcode code) {
  result_ = {};
  result_.latency = time_used_ + TotalTime(easy_);
  // The status and the headers decide. A body that is endless, truncated or late does not change
  // the result.
  const std::int32_t status = StatusOf(easy_);
  if ((code == CURLE_OK || is_head_complete_) && status != 0) {
    if (IsDeniedByAdminApi(status)) return SetHopFailure(AdminApiDenial(route_->destination));
    result_.kind = HttpResult::Kind::kResponse;
    result_.http_status = status;
    result_.retry_after = RetryAfterOf(easy_);
    if (status >= kRedirectStatusMin) result_.response = KeepResponse(code == CURLE_OK);
    return;
  }
  if (code == CURLE_OPERATION_TIMEDOUT && !IsConnectTimeout()) {
    result_.kind = HttpResult::Kind::kTimedOut;
    result_.message =
        Bounded(fmt::format("no response from {} within the deadline of {} s", Origin(parts_.url),
                            absl::ToDoubleSeconds(parts_.deadline)));
    return;
  }
  if (address_denial_.has_value() && !has_allowed_address_) return SetHopFailure(*address_denial_);
  if (code == CURLE_ABORTED_BY_CALLBACK) {
    return SetHopFailure("the connection closed without a response");
  }
  if (is_head_too_long_) {
    return SetHopFailure(
        fmt::format("the response headers exceed {} bytes", options_.response_head_bytes_max));
  }
  const std::string_view why = error_[0] != '\0' ? error_ : curl_easy_strerror(code);
  if (proxy_ == nullptr) return SetHopFailure(why);
  SetHopFailure(fmt::format("through the proxy {}: {}", proxy_->address, why));
}

core::SharedResponse HttpTransfer::KeepResponse(bool is_body_complete) const {
  if (options_.kept_body_bytes_max == 0) return nullptr;
  auto response = std::make_shared<core::KeptResponse>();
  response->is_withheld = !MayKeepResponse();
  if (response->is_withheld) return response;
  response->is_truncated = !is_body_complete || body_bytes_ > body_start_.size();
  response->content_type = HeaderStart(easy_, "Content-Type", kKeptContentTypeBytesMax);
  response->location = HeaderStart(easy_, "Location", kKeptLocationBytesMax);
  response->body = body_start_;
  return response;
}

bool HttpTransfer::MayKeepResponse() const {
  if (options_.keeps_private_responses) return true;
  const OutboundPolicy& policy = routes_->policy();
  if (proxy_ != nullptr) {
    return route_->has_exposed_addresses || policy.ExposesResponses(route_->destination);
  }
  // The address of this connection, which may be older than the name's current one.
  char* peer = nullptr;
  curl_easy_getinfo(easy_, CURLINFO_PRIMARY_IP, &peer);
  const std::optional<IpAddress> address = IpAddress::Parse(peer != nullptr ? peer : "");
  return policy.ExposesResponses(address ? route_->destination.At(*address) : route_->destination);
}

bool HttpTransfer::IsDeniedByAdminApi(std::int32_t status) const {
  curl_header* header = nullptr;
  return status == kStatusForbidden &&
         curl_easy_header(easy_, kDeliveryDeniedHeader, 0, CURLH_HEADER, -1, &header) == CURLHE_OK;
}

bool HttpTransfer::IsConnectTimeout() const {
  // libcurl reports both timeouts with the same code. If the request was not started and the
  // deadline has not passed, it was the connect timeout.
  curl_off_t pretransfer_us = 0;
  curl_easy_getinfo(easy_, CURLINFO_PRETRANSFER_TIME_T, &pretransfer_us);
  return pretransfer_us == 0 && options_.connect_timeout < time_left_ &&
         result_.latency < parts_.deadline;
}

void HttpTransfer::SetHopFailure(std::string_view why) {
  result_.message = Bounded(fmt::format("{}: {}", Origin(parts_.url), why));
}

HttpTransfer::Ended HttpTransfer::Take() { return {std::move(exchange_), std::move(result_)}; }

void HttpTransfer::Abandon() {
  reactor_->Remove(easy_, cell_);
  exchange_.reset();
}

}  // namespace sluice::dispatch
