// SPDX-License-Identifier: Apache-2.0
#include "net/tls_server_context.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>

#include <string>

#include "net/testing/test_issuer.h"

namespace sluice::net {
namespace {

using ::testing::HasSubstr;
using testing::TestIdentity;
using testing::TestIssuer;

// The message of the refusal.
std::string Refusal(const std::string& certificate_pem, const std::string& key_pem) {
  const auto context = TlsServerContext::Make(certificate_pem, key_pem);
  if (context.ok()) return "accepted";
  EXPECT_EQ(context.status().code(), absl::StatusCode::kInvalidArgument);
  return std::string(Message(context.status()));
}

std::string Damaged(std::string pem) {
  const std::size_t middle = pem.size() / 2;
  return pem.replace(middle, 4, "!!!!");
}

// The key encrypted with a passphrase.
std::string Protected(const std::string& key_pem) {
  const BioPtr in(BIO_new_mem_buf(key_pem.data(), -1));
  const KeyPtr key(PEM_read_bio_PrivateKey(in.get(), nullptr, nullptr, nullptr));
  const BioPtr out(BIO_new(BIO_s_mem()));
  EXPECT_EQ(PEM_write_bio_PKCS8PrivateKey(out.get(), key.get(), EVP_aes_256_cbc(), "secret", 6,
                                          nullptr, nullptr),
            1);
  char* data = nullptr;
  const long size = BIO_get_mem_data(out.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

TEST(TlsServerContext, AChainWithItsKeyIsAccepted) {
  const TestIssuer issuer;
  const TestIdentity server = issuer.Issue();
  EXPECT_EQ(Refusal(server.certificate_pem, server.key_pem), "accepted");
  EXPECT_EQ(Refusal(server.certificate_pem + issuer.certificate_pem(), server.key_pem), "accepted");
  // As in files that hold both.
  const std::string both = server.key_pem + server.certificate_pem;
  EXPECT_EQ(Refusal(both, both), "accepted");
}

TEST(TlsServerContext, ARefusalNamesItsCause) {
  const TestIssuer issuer;
  const TestIdentity server = issuer.Issue();
  const TestIdentity other = issuer.Issue();
  const std::string& certificate = server.certificate_pem;
  EXPECT_THAT(Refusal("", server.key_pem), HasSubstr("certificate: there is none"));
  EXPECT_THAT(Refusal(server.key_pem, server.key_pem), HasSubstr("certificate: there is none"));
  EXPECT_THAT(Refusal(Damaged(certificate), server.key_pem), HasSubstr("certificate: it is damag"));
  EXPECT_THAT(Refusal(certificate.substr(0, 200), server.key_pem), HasSubstr("it is damaged"));
  EXPECT_THAT(Refusal(certificate + Damaged(issuer.certificate_pem()), server.key_pem),
              HasSubstr("an issuer's certificate is damaged"));
  EXPECT_THAT(Refusal(certificate, ""), HasSubstr("private key: there is none"));
  EXPECT_THAT(Refusal(certificate, certificate), HasSubstr("private key: there is none"));
  EXPECT_THAT(Refusal(certificate, Damaged(server.key_pem)), HasSubstr("private key: it is damag"));
  EXPECT_THAT(Refusal(certificate, other.key_pem), HasSubstr("does not belong to"));
  EXPECT_THAT(Refusal(certificate, Protected(server.key_pem)), HasSubstr("by a passphrase"));
  // An issuer's certificate first is a common mistake.
  EXPECT_THAT(Refusal(issuer.certificate_pem() + certificate, server.key_pem),
              HasSubstr("does not belong to the (first) certificate"));
}

}  // namespace
}  // namespace sluice::net
