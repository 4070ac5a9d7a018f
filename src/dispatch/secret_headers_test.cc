// SPDX-License-Identifier: Apache-2.0
#include "dispatch/secret_headers.h"

#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "base/testing/rounds.h"
#include "base/url.h"
#include "core/tasks/keys/key_request.h"
#include "dispatch/signing_secrets.h"
#include "dispatch/testing/task_dispatcher_fixture.h"

namespace sluice::dispatch::secret_headers_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kQueue[] = "projects/project/locations/location/queues/my-queue";
constexpr char kSigningSecret[] = "whsec_AAECAwQFBgcICQoLDA0ODxAREhMUFRYX";

std::vector<std::string> Applied(const std::string& file, std::string_view resource) {
  const StatusOr<SecretTable> table = ParseSecretTable(file);
  if (!table.ok()) return {std::string(Message(table.status()))};
  std::vector<std::string> lines;
  for (const SecretHeader* line : table->headers.For(resource))
    lines.push_back(fmt::format("{} {}={}", line->origin, line->name, line->value));
  return lines;
}

TEST(SecretHeaders, AreReadAsPeopleTypeThem) {
  for (const char* line : {"header * https://api.test X-Key: a b#c",
                           " header\t*  HTTPS://API.test:443/ X-Key:a b#c  # note\r\n",
                           "header * https://api.test X-Key : a b#c\t#"})
    EXPECT_THAT(Applied(line, kQueue), testing::ElementsAre("https://api.test:443 X-Key=a b#c"))
        << line;
  EXPECT_TRUE(
      ParseSecretTable(fmt::format("header * {}", kSigningSecret))->signing.contains("header"));
}

TEST(SecretHeaders, TheLongerPatternWinsInAnyOrder) {
  const std::string wide = "header projects/* http://a x-key: wide\n";
  const std::string narrow = "header projects/*/locations/*/queues/my-* http://a X-Key: narrow\n";
  const std::string other = "header projects/*/locations/*/queues/no-* http://a X-Key: other\n";
  for (const std::string& file : {wide + narrow + other, other + narrow + wide})
    EXPECT_THAT(Applied(file, kQueue), testing::ElementsAre("http://a:80 X-Key=narrow"));
  EXPECT_THAT(
      Applied(narrow + "header projects/*/locations/*/queues/*eue http://a x-key: b", kQueue),
      testing::ElementsAre(HasSubstr("line 2: an earlier line")));
}

TEST(SecretHeaders, ErrorsNameTheLineButNotItsContent) {
  for (const char* rest :
       {"", "hush", "hush http://a X: hush", "* hush X: hush", "* http://a/hush X: hush",
        "* http://a?hush X: hush", "* http://*.a X: hush", "* http://hush@a X: hush",
        "* ftp://a X: hush", "* http://a hush", "* http://a \"X: hush\"", "* http://a X: \"hush\"",
        "* http://a X:", "* http://a Authorization: Bearer ", "* http://a X: ${hush}",
        "* http://a Host: hush", "* http://a sluice-sign: hush", "* http://a Webhook-Id: hush",
        "* http://a X: hush\x01"}) {
    const Status status = ParseSecretTable(fmt::format("\nheader {}", rest)).status();
    EXPECT_THAT(status.ToString(), testing::AllOf(HasSubstr("line 2: "), Not(HasSubstr("hush"))))
        << rest;
  }
}

TEST(SecretHeaders, TheirNumberIsLimited) {
  std::string file;
  for (std::size_t i = 0; i < kSecretHeadersMax; ++i)
    file += fmt::format("header projects/p{} http://a X: v\n", i);
  EXPECT_TRUE(ParseSecretTable(file).ok());
  EXPECT_FALSE(ParseSecretTable(file + "header * http://a X: v").ok());
}

/// Sends tasks along random chains of redirects between two targets, each of which has two names.
class SecretHeaderRule : public TaskDispatcherTest, public testing::WithParamInterface<bool> {
 protected:
  static constexpr char kName[] = "X-Pass";  // which does not look like a credential
  static constexpr std::size_t kOrigins = 4;

  SecretHeaderRule() {
    options_.transfer.secrets = &secrets_;
    options_.transfer.redirects_max = kRedirectsMax;
    options_.transfer.keeps_private_responses = true;
    if (GetParam())
      options_.proxies.for_http =
          *HttpProxy::Parse(fmt::format("http://127.0.0.1:{}", proxy_->port()));
    for (HttpTarget* each : {target_.get(), second_.get(), proxy_.get()})
      each->SetHandler([this](const ReceivedRequest& request) { return Serve(request); });
  }
  ~SecretHeaderRule() override {
    dispatcher_.reset();
    for (HttpTarget* each : {target_.get(), second_.get(), proxy_.get()}) each->Stop();
  }

  std::size_t Below(std::size_t limit) { return random_() % limit; }

  std::string Spelled(std::size_t origin) {
    constexpr std::array kNames{"localhost", "LocalHost", "127.0.0.1", "127.0.0.1"};
    return fmt::format("http://{}:{}", kNames.at((origin % 2 * 2) + Below(2)),
                       (origin < 2 ? target_ : second_)->port());
  }

  /// The last hop quotes every value that any hop has received.
  ScriptedResponse Serve(const ReceivedRequest& request) {
    const env::MutexLock lock(hops_mutex_);
    EXPECT_LE(request.CountHeader(kName), 1u);
    received_.push_back(request.Header(kName).value_or(request.Header("x-pass").value_or("")));
    if (received_.size() < urls_.size())
      return {.status = received_.size() % 2 == 0 ? 307 : 303,
              .headers = {{"Location", urls_[received_.size()]}}};
    const std::string all = fmt::format("{}", fmt::join(received_, " "));
    return {
        .status = 401, .headers = {{"Content-Type", all}, {"Location", "/" + all}}, .body = all};
  }

  void CheckOneTask() {
    std::map<std::size_t, std::string> values;  // by origin, of the lines that cover the queue
    std::string file;
    for (std::size_t origin = 0; origin < kOrigins; ++origin) {
      const std::string value = fmt::format("secret-{}", random_());
      const bool covers = Below(2) == 0;
      const std::string pattern =
          covers ? (Below(2) == 0 ? kQueue : "projects/*/locations/*/queues/my-*")
                 : (Below(2) == 0 ? "projects/proj" : "projects/*/locations/*/jobs/*");
      file += fmt::format("header {} {} {}: {}\n", pattern, Spelled(origin), kName, value);
      if (covers) values[origin] = value;
    }
    secrets_.Replace(ParseSecretTable(file).value());

    const std::size_t first = Below(kOrigins);
    const std::string own = Below(2) == 0 ? "own" : "";
    std::vector<std::string> urls;
    std::vector<std::string> expected;
    bool has_left = false;
    for (std::size_t hop = 0, hops = 1 + Below(kRedirectsMax + 1); hop < hops; ++hop) {
      const std::size_t origin = hop == 0 || Below(2) == 0 ? first : Below(kOrigins);
      has_left |= origin != first;
      urls.push_back(Spelled(origin) + "/hop");
      expected.push_back(!values.contains(first) ? own : has_left ? "" : values[first]);
    }
    {
      const env::MutexLock lock(hops_mutex_);
      urls_ = urls;
      received_.clear();
    }
    Address(urls.front(), own);
    const core::AttemptOutcome outcome = Run();
    const env::MutexLock lock(hops_mutex_);
    ASSERT_EQ(received_, expected) << file << fmt::format("{}", fmt::join(urls, " "));
    ASSERT_NE(outcome.response, nullptr);
    const core::KeptResponse& kept = *outcome.response;
    EXPECT_THAT(outcome.message + outcome.url + kept.body + kept.location + kept.content_type,
                Not(HasSubstr("secret-")));
  }

  /// The request gets its URL from the task, from its key, or from its queue.
  void Address(const std::string& url, const std::string& own_value) {
    body_.request.headers = {{"Sluice-Key", "customer"}};
    if (!own_value.empty()) body_.request.headers.push_back({"x-pass", own_value});
    body_.request.url = Spelled(Below(kOrigins)) + "/hop";
    queue_targets_.http.uri = {};
    const std::size_t source = Below(3);
    if (source == 0) {
      body_.request.url = url;
    } else if (source == 1) {
      body_ = *core::WithKeySettings(std::make_shared<core::TaskBody>(body_), {.url = url}, {},
                                     /*is_strict=*/false);
    } else {
      queue_targets_.http.uri.host = SplitUrl(url).Host();
      queue_targets_.http.uri.port = std::stoi(std::string(SplitUrl(url).Port()));
    }
  }

  std::mt19937_64 random_{GetParam() ? 1u : 2u};
  SigningSecrets secrets_;
  std::unique_ptr<HttpTarget> second_ = HttpTarget::Start();
  std::unique_ptr<HttpTarget> proxy_ = HttpTarget::Start();
  env::Mutex hops_mutex_;
  std::vector<std::string> urls_ ABSL_GUARDED_BY(hops_mutex_);
  std::vector<std::string> received_ ABSL_GUARDED_BY(hops_mutex_);  // the value of each hop
};

TEST_P(SecretHeaderRule, ARequestHasTheValueWhileEveryHopHasGoneToTheOriginOfItsLine) {
  for (int round = 0; round < Rounds(500) && !HasFailure(); ++round) CheckOneTask();
  EXPECT_EQ(proxy_->request_count() > 0, GetParam());
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutProxy, SecretHeaderRule, testing::Bool());

}  // namespace
}  // namespace sluice::dispatch::secret_headers_test
