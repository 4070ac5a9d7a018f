// SPDX-License-Identifier: Apache-2.0
#pragma once

// Selects the CA certificates of a libcurl handle.

#include <curl/curl.h>

#include <string>

namespace sluice::dispatch {

/// Trusts only the PEM file `ca_file`, or if that is empty the defaults of env/posix/ca_bundle.h.
void SetTrustedCertificates(CURL* easy, const std::string& ca_file = {});

}  // namespace sluice::dispatch
