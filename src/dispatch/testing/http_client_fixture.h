// SPDX-License-Identifier: Apache-2.0
#pragma once

// Fixture for tests of HttpClient over real sockets, with a target in the process.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dispatch/http_client.h"
#include "dispatch/testing/http_target.h"
#include "dispatch/testing/timeouts.h"
#include "sluice/env/mutex.h"

namespace sluice::dispatch {

struct Call {
  core::HttpMethod method = core::HttpMethod::kPost;
  std::string url;
  std::vector<core::Header> headers;
  std::string body;
  Duration deadline = kTestTimeout;
};

/// Collects results of calls, in order of completion.
class Results {
 public:
  void Add(HttpResult result) {
    {
      const env::MutexLock lock(mutex_);
      results_.push_back(std::move(result));
    }
    changed_.NotifyAll();
  }
  void AddDestroyed() {
    {
      const env::MutexLock lock(mutex_);
      ++destroyed_;
    }
    changed_.NotifyAll();
  }
  std::vector<HttpResult> Wait(std::size_t count) {
    const env::MutexLock lock(mutex_);
    changed_.WaitFor(mutex_, kTestTimeout, [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      return results_.size() >= count;
    });
    EXPECT_GE(results_.size(), count);
    return results_;
  }
  std::size_t count() {
    const env::MutexLock lock(mutex_);
    return results_.size();
  }
  std::size_t destroyed() {
    const env::MutexLock lock(mutex_);
    return destroyed_;
  }

 private:
  env::Mutex mutex_;
  env::CondVar changed_;
  std::vector<HttpResult> results_ ABSL_GUARDED_BY(mutex_);
  std::size_t destroyed_ ABSL_GUARDED_BY(mutex_) = 0;
};

class TestExchange final : public HttpExchange {
 public:
  TestExchange(Call call, Results* results) : call_(std::move(call)), results_(results) {}
  ~TestExchange() override { results_->AddDestroyed(); }

  [[nodiscard]] std::string_view url_hint() const override { return call_.url; }
  Status Describe(HttpRequestParts* parts) override {
    parts->method = call_.method;
    parts->url = call_.url;
    parts->body = call_.body;
    parts->deadline = call_.deadline;
    for (const core::Header& header : call_.headers) {
      SLUICE_RETURN_IF_ERROR(parts->headers.Add(header.name, header.value));
    }
    return {};
  }
  void Finished(HttpResult result) override { results_->Add(std::move(result)); }

 private:
  Call call_;
  Results* results_;
};

class HttpClientTest : public testing::Test {
 protected:
  HttpClientTest() : target_(HttpTarget::Start()) {
    options_.pool.idle_time_max = kTestTimeout;  // a slow machine must not change the counts
  }

  HttpClient& client() {
    if (client_ == nullptr) client_ = std::make_unique<HttpClient>(options_);
    return *client_;
  }
  void Submit(Call call) {
    client().Submit(std::make_unique<TestExchange>(std::move(call), &results_));
  }
  /// Sends one request and waits for its result.
  HttpResult Send(Call call) {
    const std::size_t before = results_.count();
    Submit(std::move(call));
    const std::vector<HttpResult> results = results_.Wait(before + 1);
    return results.size() > before ? results[before] : HttpResult{};
  }

  HttpClient::Options options_;
  std::unique_ptr<HttpTarget> target_;
  Results results_;
  std::unique_ptr<HttpClient> client_;
};

}  // namespace sluice::dispatch
