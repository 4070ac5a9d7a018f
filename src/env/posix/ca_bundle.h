// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the CA certificates that the system trusts. OpenSSL, libcurl and librdkafka know only the
// path of the system that built them, and packages carry these libraries to other distributions.
//
// Threading: any thread.

namespace sluice::env {

/// The path of the system's PEM bundle, or null if there is none that this process may read.
[[nodiscard]] const char* FindSystemCaBundle();

}  // namespace sluice::env
