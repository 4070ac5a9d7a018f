// SPDX-License-Identifier: Apache-2.0
#include "credentials_fixture.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <utility>

namespace sluice::gcp {

using net::testing::MakeHttpResponse;

std::string MakePrivateKey() {
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(EVP_RSA_gen(2048), EVP_PKEY_free);
  const std::unique_ptr<BIO, decltype(&BIO_free)> memory(BIO_new(BIO_s_mem()), BIO_free);
  PEM_write_bio_PKCS8PrivateKey(memory.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  char* data = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

CredentialsFixture::CredentialsFixture()
    : endpoint_([this](const std::string&) { return NextResponse(); }),
      loop_(*net::EventLoop::Make()),
      http_(std::make_unique<net::HttpClient>(loop_.get(), &budget_, &connector_)),
      programs_(std::make_unique<ProgramRunner>(loop_.get())),
      thread_([this] { loop_->Run(); }) {}

CredentialsFixture::~CredentialsFixture() {
  loop_->Stop();
  thread_.join();
}

void CredentialsFixture::Save(const std::string& path, const std::string& content) {
  for (std::size_t end = path.find('/', 1); end != std::string::npos;
       end = path.find('/', end + 1)) {
    EXPECT_TRUE(files_.CreateDirectory(path.substr(0, end)).ok());
  }
  EXPECT_TRUE(env::WriteFileAtomically(files_, path, content).ok());
}

void CredentialsFixture::RespondWith(std::vector<std::string> responses) {
  const env::MutexLock lock(mutex_);
  responses_ = std::move(responses);
  served_ = 0;
}

std::string CredentialsFixture::NextResponse() {
  const env::MutexLock lock(mutex_);
  if (responses_.empty()) return MakeHttpResponse(500, "the test expects no request");
  return responses_[std::min(served_++, responses_.size() - 1)];
}

std::string CredentialsFixture::Token(const std::string& token, int seconds) {
  const nlohmann::json response = {
      {"access_token", token}, {"expires_in", seconds}, {"token_type", "Bearer"}};
  return MakeHttpResponse(200, response.dump());
}

StatusOr<std::shared_ptr<GoogleCredentials>> CredentialsFixture::Make(
    const Credentials& credentials) {
  const Variables variables = [this](const char* name) {
    const auto found = variables_.find(name);
    return found == variables_.end() ? std::string() : found->second;
  };
  return GoogleCredentials::Make(
      credentials, {.loop = loop_.get(),
                    .providers = {http_.get(), programs_.get(), &files_, &clock_, variables},
                    .environment = environment_});
}

StatusOr<std::shared_ptr<GoogleCredentials>> CredentialsFixture::MakeFromFile(
    const std::string& content) {
  environment_.application_credentials = "/home/credentials.json";
  Save(environment_.application_credentials, content);
  return Make({.kind = Credentials::Kind::kApplicationDefault});
}

StatusOr<std::string> CredentialsFixture::Authorization(GoogleCredentials& credentials) {
  std::promise<StatusOr<std::string>> header;
  credentials.Get(kServiceUrl,
                  [&](StatusOr<std::string> value) { header.set_value(std::move(value)); });
  return header.get_future().get();
}

StatusOr<std::string> CredentialsFixture::AuthorizationFromFile(const nlohmann::json& file) {
  SLUICE_ASSIGN_OR_RETURN(const std::shared_ptr<GoogleCredentials> credentials,
                          MakeFromFile(file.dump()));
  return Authorization(*credentials);
}

}  // namespace sluice::gcp
