// SPDX-License-Identifier: Apache-2.0
#include "dispatch/curl_trust.h"

#include "env/posix/ca_bundle.h"

namespace sluice::dispatch {

void SetTrustedCertificates(CURL* easy, const std::string& ca_file) {
  if (!ca_file.empty()) {
    curl_easy_setopt(easy, CURLOPT_CAINFO, ca_file.c_str());
    curl_easy_setopt(easy, CURLOPT_CAPATH, nullptr);
    return;
  }
  const env::CaLocation location = env::FindCaCertificates();
  // Null also removes libcurl's built-in path, which is an error where that file does not exist.
  curl_easy_setopt(easy, CURLOPT_CAINFO, location.file);
  if (location.directory != nullptr) curl_easy_setopt(easy, CURLOPT_CAPATH, location.directory);
}

}  // namespace sluice::dispatch
