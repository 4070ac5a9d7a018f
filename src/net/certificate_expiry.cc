// SPDX-License-Identifier: Apache-2.0
#include "net/certificate_expiry.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <ctime>

#include "net/tls_context.h"

namespace sluice::net {

std::optional<absl::Time> CertificateExpiry(std::string_view pem) {
  const BioPtr input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  std::optional<absl::Time> earliest;
  while (
      const CertificatePtr certificate{PEM_read_bio_X509(input.get(), nullptr, nullptr, nullptr)}) {
    std::tm end{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate.get()), &end) != 1) continue;
    earliest =
        std::min(earliest.value_or(absl::InfiniteFuture()), absl::FromTM(end, absl::UTCTimeZone()));
  }
  ERR_clear_error();  // OpenSSL reports the end of the input as an error
  return earliest;
}

}  // namespace sluice::net
