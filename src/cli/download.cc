// SPDX-License-Identifier: Apache-2.0
#include "cli/download.h"

#include <curl/curl.h>

#include <memory>

#include "dispatch/curl_trust.h"

namespace sluice::cli {
namespace {

constexpr long kDownloadConnectSecondsMax = 5;
constexpr long kSecondsMax = 10;
constexpr long kStatusOk = 200;
constexpr long kStatusNotFound = 404;
constexpr long kStatusGone = 410;

struct Document {
  std::string text;
  std::size_t bytes_max = 0;
};

std::size_t Collect(char* data, std::size_t size, std::size_t count, void* document) {
  auto& into = *static_cast<Document*>(document);
  if (into.text.size() + size * count > into.bytes_max) return 0;  // ends the transfer
  into.text.append(data, size * count);
  return size * count;
}

int GoOn(void* is_stopping, curl_off_t /*total*/, curl_off_t /*now*/, curl_off_t /*to_send*/,
         curl_off_t /*sent*/) {
  return static_cast<const std::atomic<bool>*>(is_stopping)->load() ? 1 : 0;
}

}  // namespace

StatusOr<std::string> Download(const std::string& url, std::size_t bytes_max,
                               const std::atomic<bool>& is_stopping) {
  const std::unique_ptr<CURL, void (*)(CURL*)> curl(::curl_easy_init(), &::curl_easy_cleanup);
  SLUICE_CHECK(curl != nullptr, "libcurl gives a handle");
  Document document{{}, bytes_max};
  ::curl_easy_setopt(curl.get(), CURLOPT_URL, url.c_str());
  ::curl_easy_setopt(curl.get(), CURLOPT_PROTOCOLS_STR, "http,https");
  dispatch::SetTrustedCertificates(curl.get());
  ::curl_easy_setopt(curl.get(), CURLOPT_NOSIGNAL, 1L);
  ::curl_easy_setopt(curl.get(), CURLOPT_CONNECTTIMEOUT, kDownloadConnectSecondsMax);
  ::curl_easy_setopt(curl.get(), CURLOPT_TIMEOUT, kSecondsMax);
  ::curl_easy_setopt(curl.get(), CURLOPT_WRITEFUNCTION, &Collect);
  ::curl_easy_setopt(curl.get(), CURLOPT_WRITEDATA, &document);
  ::curl_easy_setopt(curl.get(), CURLOPT_NOPROGRESS, 0L);
  ::curl_easy_setopt(curl.get(), CURLOPT_XFERINFOFUNCTION, &GoOn);
  ::curl_easy_setopt(curl.get(), CURLOPT_XFERINFODATA, &is_stopping);
  if (const CURLcode code = ::curl_easy_perform(curl.get()); code != CURLE_OK) {
    return Unavailable(
        "{}: {}", url,
        code == CURLE_WRITE_ERROR ? "the document is too large" : ::curl_easy_strerror(code));
  }
  long http_status = 0;
  ::curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &http_status);
  if (http_status == kStatusNotFound || http_status == kStatusGone) {
    return NotFound("{}: HTTP {}", url, http_status);
  }
  if (http_status != kStatusOk) return Unavailable("{}: HTTP {}", url, http_status);
  return std::move(document.text);
}

}  // namespace sluice::cli
