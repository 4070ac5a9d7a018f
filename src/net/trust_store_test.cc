// SPDX-License-Identifier: Apache-2.0
#include "net/trust_store.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>

#include "net/testing/test_issuer.h"
#include "net/tls_client_context.h"

namespace sluice::net::trust_store_test {
namespace {

class TrustStoreTest : public ::testing::Test {
 protected:
  TrustStoreTest() {
    std::filesystem::create_directory(folder_);
    WriteNewCertificate(file_);
  }
  ~TrustStoreTest() override { std::filesystem::remove_all(folder_); }

  static void WriteNewCertificate(const std::string& path) {
    std::ofstream(path) << testing::TestIssuer().certificate_pem();
  }
  env::MonotonicTime Later() { return now_ += std::chrono::seconds(1); }

  const std::string folder_ = ::testing::TempDir() + "/trust" + std::to_string(::getpid());
  const std::string file_ = folder_ + "/bundle.pem";
  env::MonotonicTime now_;
};

TEST_F(TrustStoreTest, AllClientsOfAProcessShareOneLoad) {
  const auto first = TrustStore::Shared({.file = file_})->Current(now_);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(TlsClientContext::Make(file_).ok());
  EXPECT_EQ(TrustStore::Shared({.file = file_})->Current(now_).certificates, first.certificates);
}

TEST_F(TrustStoreTest, OnlyAChangeCausesAnotherLoad) {
  TrustStore store({.file = file_, .directories = "/missing:" + folder_});
  EXPECT_EQ(store.Current(now_).generation, 1u);
  std::ofstream(folder_ + "/unrelated") << "text";
  EXPECT_FALSE(store.HasChangedSince(1, Later()));
  WriteNewCertificate(file_);
  EXPECT_EQ(store.Current(now_).generation, 2u);
  WriteNewCertificate(folder_ + "/4042bcee.0");
  EXPECT_TRUE(store.HasChangedSince(2, Later()));
}

TEST_F(TrustStoreTest, AnInvalidBundleLeavesTheLoadedCertificatesInUse) {
  TrustStore store({.file = file_});
  const TrustStore::Snapshot first = store.Current(now_);
  std::ofstream(file_) << "-----BEGIN CERT";
  EXPECT_TRUE(absl::IsInvalidArgument(store.Current(now_).status));
  std::filesystem::remove(file_);
  EXPECT_TRUE(absl::IsNotFound(store.Current(now_).status));
  EXPECT_EQ(store.Current(Later()).certificates, first.certificates);
  WriteNewCertificate(file_);
  EXPECT_EQ(store.Current(now_).generation, 2u);
}

}  // namespace
}  // namespace sluice::net::trust_store_test
