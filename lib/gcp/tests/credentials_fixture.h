// SPDX-License-Identifier: Apache-2.0
#pragma once

// Credentials with a clock and files of the test's own, and with a server on a loopback port in
// place of all token endpoints. Connections lead to loopback ports only, whatever the host is.
//
// Threading: the test's thread; the HTTP client runs on a thread of its own.

#include <gtest/gtest.h>

#include <future>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>
#include <vector>

#include "credentials/google_credentials.h"
#include "env/memory/file_system.h"
#include "env/virtual_clock.h"
#include "net/testing/http_endpoint.h"
#include "net/testing/loopback_connector.h"
#include "sluice/env/mutex.h"

namespace sluice::gcp {

/// A new RSA key, PEM.
[[nodiscard]] std::string MakePrivateKey();

class CredentialsFixture : public testing::Test {
 protected:
  static constexpr const char* kServiceUrl =
      "https://pubsub.googleapis.com/google.pubsub.v1.Publisher";

  CredentialsFixture();
  ~CredentialsFixture() override;

  /// Saves a file, with its folders.
  void Save(const std::string& path, const std::string& content);
  /// The endpoint's next responses; the last one is used for all further requests.
  void RespondWith(std::vector<std::string> responses);
  /// The response of an OAuth endpoint.
  [[nodiscard]] static std::string Token(const std::string& token, int seconds = 3600);

  StatusOr<std::shared_ptr<GoogleCredentials>> Make(const Credentials& credentials);
  /// With the file in GOOGLE_APPLICATION_CREDENTIALS.
  StatusOr<std::shared_ptr<GoogleCredentials>> MakeFromFile(const std::string& content);
  /// The header `authorization` of a call.
  static StatusOr<std::string> Authorization(GoogleCredentials& credentials);
  /// The same for credentials in a file.
  StatusOr<std::string> AuthorizationFromFile(const nlohmann::json& file);

  env::VirtualClock clock_{absl::FromUnixSeconds(1'800'000'000)};
  env::MemoryFileSystem files_;
  CredentialsEnvironment environment_;
  std::map<std::string, std::string> variables_;  // of the process
  net::testing::HttpEndpoint endpoint_;
  const std::unique_ptr<net::EventLoop> loop_;

 private:
  std::string NextResponse();

  env::Mutex mutex_;
  std::vector<std::string> responses_ ABSL_GUARDED_BY(mutex_);
  std::size_t served_ ABSL_GUARDED_BY(mutex_) = 0;

  net::MemoryBudget budget_{std::size_t{1} << 24};
  net::testing::LoopbackConnector connector_;
  std::unique_ptr<net::HttpClient> http_;
  std::unique_ptr<ProgramRunner> programs_;
  std::thread thread_;
};

}  // namespace sluice::gcp
