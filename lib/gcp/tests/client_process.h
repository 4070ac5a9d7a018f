// SPDX-License-Identifier: Apache-2.0
#pragma once

// The client as users start it: the program gcp_create_task in a process of its own, which knows
// only the variables, files and servers of the test. The service that it calls speaks TLS, and a
// second server stands for everything that gives tokens. Both listen on loopback ports.
//
// Threading: the test's thread; servers have their own.

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "net/testing/http_endpoint.h"
#include "net/testing/test_issuer.h"
#include "net/testing/test_server.h"
#include "sluice/env/mutex.h"

namespace sluice::gcp {

class ClientProcessTest : public ::testing::Test {
 protected:
  struct Outcome {
    int exit_code = 0;
    std::string output;
  };
  /// What came with a call of CreateTask.
  struct Call {
    std::string authorization;
    std::string quota_project;
  };

  ClientProcessTest();
  ~ClientProcessTest() override;

  /// Starts the service with a certificate for these names.
  void StartService(const std::string& names = "IP:127.0.0.1", long valid_seconds = 3600);
  /// `127.0.0.1:PORT`, or the port of another host.
  [[nodiscard]] std::string Target(const std::string& host = "127.0.0.1") const;
  /// The calls so far.
  [[nodiscard]] std::vector<Call> calls() const;

  /// Runs the program to its end.
  Outcome Run(const std::vector<std::string>& arguments) { return RunIn("", arguments); }
  /// The same with this folder as its root. Skips the test where that is not permitted.
  Outcome RunIn(const std::string& root, const std::vector<std::string>& arguments);

  /// A file in a folder that is removed after the test. Returns its path.
  std::string Save(const std::string& name, const std::string& content);
  [[nodiscard]] const std::string& folder() const { return folder_; }

  const net::testing::TestIssuer issuer_;
  std::map<std::string, std::string> variables_;  // of the program; there are no others
  net::testing::HttpEndpoint tokens_;

 private:
  class Method;

  const std::string folder_;
  mutable env::Mutex mutex_;
  std::vector<Call> calls_ ABSL_GUARDED_BY(mutex_);
  net::testing::TestServer service_;
};

}  // namespace sluice::gcp
