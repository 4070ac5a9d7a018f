// SPDX-License-Identifier: Apache-2.0
#include "net/certificate_name.h"

#include <gtest/gtest.h>
#include <openssl/pem.h>

#include "net/testing/test_issuer.h"
#include "net/tls_context.h"

namespace sluice::net {
namespace {

std::string NameWith(const std::string& alternatives) {
  const std::string pem = testing::TestIssuer().Issue(alternatives).certificate_pem;
  const BioPtr in(BIO_new_mem_buf(pem.data(), -1));
  const CertificatePtr certificate(PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr));
  return certificate == nullptr ? "no certificate" : CertificateName(*certificate);
}

TEST(CertificateName, AnEmailAddressComesBeforeOtherNames) {
  EXPECT_EQ(NameWith("DNS:h,URI:spiffe://d/shop,email:a@b.example"), "a@b.example");
  EXPECT_EQ(NameWith("DNS:h,URI:spiffe://d/shop"), "spiffe://d/shop");
  EXPECT_EQ(NameWith("IP:127.0.0.1,DNS:h,DNS:i"), "h");
}

TEST(CertificateName, LongNamesAreIgnored) {
  EXPECT_EQ(NameWith("URI:x:" + std::string(511, 'a') + ",DNS:h"), "h");
}

}  // namespace
}  // namespace sluice::net
