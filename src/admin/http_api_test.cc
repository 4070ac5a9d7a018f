// SPDX-License-Identifier: Apache-2.0
//
// Tests the routes, errors and responses of the admin API through the handler
// object, with a fake engine and work done inline: no socket, no thread.
#include "admin/http_api.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "access/authenticator.h"
#include "admin/faults/injector.h"
#include "admin/json_response.h"
#include "engine/testing/fake_engine.h"
#include "env/virtual_clock.h"
#include "telemetry/logging.h"

namespace sluice::admin {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Json = nlohmann::json;

constexpr std::string_view kTask = "projects/p/locations/l/queues/q/tasks/t";
constexpr std::int64_t kNowSeconds = 1896084000;  // 2030-01-31T10:00:00Z

/// Keeps the response of one request.
class ResponseCatcher final : public net::HttpResponder::Target {
 public:
  void Respond(net::HttpResponse response) override { response_ = std::move(response); }
  std::optional<net::HttpResponse> response_;
};

struct AdminResponse {
  int status = 0;
  std::string body;
  [[nodiscard]] Json json() const { return Json::parse(body, nullptr, false); }
  [[nodiscard]] std::string message() const {
    const Json parsed = json();
    return parsed.is_object() && parsed.contains("error") ? parsed["error"].value("message", "")
                                                          : "";
  }
};

class HttpApiTest : public ::testing::Test {
 protected:
  HttpApiTest() { Build(&clock_, &faults_); }

  void Build(env::VirtualClock* virtual_clock, FaultInjector* faults,
             telemetry::Logger* log = nullptr) {
    HttpApi::Dependencies parts;
    parts.engine = &engine_;
    parts.clock = &clock_;
    parts.virtual_clock = virtual_clock;
    parts.faults = faults;
    parts.collect_stats = [](bool) { return telemetry::MetricsInput{}; };
    parts.worker = &inline_;
    parts.backup_worker = &inline_;
    parts.log = log;
    api_ = std::make_unique<HttpApi>(std::move(parts));
    api_->SetPhase(HttpApi::Phase::kReady);
    engine_.time = clock_.Now();
  }

  net::HttpRequest Request(std::string method, std::string path, std::string body = "") {
    net::HttpRequest request;
    request.method = std::move(method);
    request.path = std::move(path);
    request.body = std::move(body);
    request.peer = "127.0.0.1:40000";
    if (request.method == "POST") {
      request.headers.push_back({"content-type", "application/json; charset=utf-8"});
    }
    return request;
  }

  AdminResponse Call(net::HttpRequest request) {
    const auto target = std::make_shared<ResponseCatcher>();
    api_->Handle(std::move(request), net::HttpResponder(target));
    if (!target->response_.has_value()) return {};
    return {target->response_->status, target->response_->body};
  }
  AdminResponse Get(std::string path) { return Call(Request("GET", std::move(path))); }
  AdminResponse Post(std::string path, std::string body) {
    return Call(Request("POST", std::move(path), std::move(body)));
  }

  env::VirtualClock clock_{absl::FromUnixSeconds(kNowSeconds)};
  env::InlineExecutor inline_;
  FaultInjector faults_{&clock_, 1};
  engine::testing::FakeEngine engine_;
  std::unique_ptr<HttpApi> api_;
};

TEST_F(HttpApiTest, HealthReportsThePhaseAndOtherPathsAreUnavailableUntilReady) {
  EXPECT_EQ(Get("/healthz").status, 200);
  for (const auto phase : {HttpApi::Phase::kStarting, HttpApi::Phase::kStopping}) {
    api_->SetPhase(phase);
    EXPECT_EQ(Get("/healthz").status, 503);
    EXPECT_EQ(Get("/metrics").status, 503);
    EXPECT_EQ(Get("/admin/v1/time").status, 503);
  }
  EXPECT_THAT(engine_.TakeSubmitted(), IsEmpty());
}

TEST_F(HttpApiTest, UnknownPathsReturnNotFoundInGooglesFormat) {
  const AdminResponse response = Get("/v2/nothing");
  EXPECT_EQ(response.status, 404);
  EXPECT_EQ(response.json()["error"]["code"], 404);
  EXPECT_EQ(response.json()["error"]["status"], "NOT_FOUND");
  EXPECT_THAT(response.message(), HasSubstr("GET /v2/nothing"));
}

TEST_F(HttpApiTest, AWrongMethodIsRefusedWithTheAllowedOnes) {
  for (const auto& [method, path] :
       {std::pair("POST", "/healthz"), std::pair("POST", "/metrics"),
        std::pair("PUT", "/admin/v1/faults"), std::pair("GET", "/admin/v1/faults/1"),
        std::pair("GET", "/admin/v1/time:advance"), std::pair("POST", "/admin/v1/time"),
        std::pair("GET", "/admin/v1/backup"), std::pair("GET", "/admin/v1/faults:idle-queue"),
        std::pair("POST", "/admin/v1/explain/x")}) {
    EXPECT_EQ(Call(Request(method, path)).status, 405) << method << " " << path;
  }
}

TEST_F(HttpApiTest, AWrongMethodGetsEachAllowedOneOnce) {
  EXPECT_THAT(Call(Request("PUT", "/admin/v1/faults")).message(),
              EndsWith("only GET, POST, DELETE"));
  EXPECT_THAT(Get("/admin/v1/dead-letters:list").message(), EndsWith("only POST"));
}

TEST_F(HttpApiTest, UnknownVerbsAndRoutesOfOtherHandlersAreNotFound) {
  EXPECT_EQ(Post("/admin/v1/cluster:hand-over", "{}").status, 400);
  EXPECT_EQ(Post("/admin/v1/cluster:new", "{}").status, 404);
  EXPECT_EQ(Get("/admin/v1/cluster:new").status, 404);
  EXPECT_EQ(Post("/admin/v1/dead-letters:new", "{}").status, 404);
  EXPECT_EQ(Get("/ui/").status, 404);
}

TEST_F(HttpApiTest, OnlyHealthMetricsAndBackupsConcernOneNode) {
  for (const char* path : {"/healthz", "/metrics", "/admin/v1/backup"}) {
    EXPECT_TRUE(HttpApi::IsAboutNode(path)) << path;
  }
  EXPECT_FALSE(HttpApi::IsAboutNode("/admin/v1/time"));
}

TEST_F(HttpApiTest, MetricsShowQueuesAndEngine) {
  engine::NamedStats stats;
  stats.name = QueueName::Parse("projects/p/locations/l/queues/q").value();
  stats.stats.task_count = 3;
  engine_.stats.push_back(stats);
  engine_.metrics.frames = 17;
  const AdminResponse response = Get("/metrics");
  EXPECT_EQ(response.status, 200);
  EXPECT_THAT(response.body,
              HasSubstr("sluice_queue_tasks{queue=\"projects/p/locations/l/queues/q\"} 3"));
  EXPECT_THAT(response.body, HasSubstr("sluice_frames_total 17"));
}

TEST_F(HttpApiTest, AScrapeThatTheInboxRefusesStillShowsTheLoad) {
  engine_.refusal = ResourceExhausted("the inbox is full");
  engine_.metrics.load.commands_refused = 5;
  const AdminResponse response = Get("/metrics");
  EXPECT_EQ(response.status, 200);
  EXPECT_THAT(response.body, HasSubstr("\nsluice_commands_refused_total 5\n"));
  EXPECT_THAT(response.body, ::testing::Not(HasSubstr("sluice_queues")));
}

TEST_F(HttpApiTest, AfterAMinuteOfAStallScrapesFailButProbesPass) {
  engine_.metrics.load.stalls.current = {engine::StallCause::kDisk, absl::Seconds(60)};
  EXPECT_EQ(Get("/metrics").status, 200);
  engine_.metrics.load.stalls.current = {engine::StallCause::kDisk, absl::Seconds(61)};
  const AdminResponse response = Get("/metrics");
  EXPECT_EQ(response.status, 503);
  EXPECT_THAT(response.message(), HasSubstr("stalled for 1m1s (cause: disk)"));
  EXPECT_EQ(Get("/healthz").status, 200);
  EXPECT_EQ(Get("/readyz").status, 200);
}

TEST_F(HttpApiTest, ExplainGivesCountersReasonsAndSentences) {
  core::Explanation explanation;
  explanation.task.progress.schedule_time = clock_.Now() + absl::Seconds(70);
  explanation.task.progress.dispatch_count = 2;
  explanation.waits.push_back(
      {core::Wait::Reason::kBackoff, explanation.task.progress.schedule_time});
  explanation.waits.push_back({core::Wait::Reason::kQueuePaused, std::nullopt});
  engine_.explanations[TaskName::Parse(kTask).value()] = explanation;
  const AdminResponse response = Get("/admin/v1/explain/" + std::string(kTask));
  ASSERT_EQ(response.status, 200) << response.body;
  const Json json = response.json();
  EXPECT_EQ(json["name"], kTask);
  EXPECT_EQ(json["dispatch_count"], 2);
  EXPECT_EQ(json["waits"][0]["reason"], "BACKOFF");
  EXPECT_EQ(json["waits"][0]["until"], "2030-01-31T10:01:10Z");
  EXPECT_EQ(json["waits"][0]["text"],
            "its last attempt failed; the next one is due at 2030-01-31T10:01:10Z (in 1m10s)");
  EXPECT_EQ(json["waits"][1]["reason"], "QUEUE_PAUSED");
  EXPECT_FALSE(json["waits"][1].contains("until"));
  EXPECT_EQ(json["summary"], json["waits"][0]["text"]);
}

TEST_F(HttpApiTest, ExplainCountsWaitsByTheEnginesTime) {
  engine_.time = clock_.Now() + absl::Hours(26);  // the clock was set back
  core::Explanation explanation;
  explanation.waits.push_back({core::Wait::Reason::kBackoff, engine_.time + absl::Seconds(10)});
  engine_.explanations[TaskName::Parse(kTask).value()] = explanation;
  const Json json = Get("/admin/v1/explain/" + std::string(kTask)).json();
  EXPECT_THAT(json["summary"].get<std::string>(), HasSubstr("(in 10s)"));
  EXPECT_EQ(json["now"], "2030-02-01T12:00:00Z");
}

TEST_F(HttpApiTest, ExplainOfAQueueHasReasons) {
  const QueueName name = QueueName::Parse("projects/p/locations/l/queues/q").value();
  const std::string path = "/admin/v1/explain/" + name.ToString();
  EXPECT_EQ(Get(path).status, 404);
  core::Queue& queue = engine_.queues[name];
  queue.name = name;
  queue.config.rate.max_dispatches_per_second = 10;
  queue.config.rate.max_concurrent_dispatches = 2;
  engine_.stats = {{.name = name}};
  core::QueueStats& stats = engine_.stats.front().stats;
  stats.effective_rate = 10;
  const auto reasons = [&] {
    const Json response = Get(path).json();
    std::vector<std::string> names;
    for (const Json& wait : response["waits"]) names.push_back(wait["reason"]);
    return names;
  };
  EXPECT_THAT(reasons(), ElementsAre("NO_TASKS"));
  stats.task_count = 2;
  stats.in_flight = 2;
  EXPECT_THAT(reasons(), ElementsAre("IN_FLIGHT"));
  stats.task_count = 5;
  stats.next_schedule_time = engine_.time + absl::Seconds(70);
  EXPECT_THAT(reasons(), ElementsAre("SCHEDULED"));
  EXPECT_THAT(Get(path).json()["summary"].get<std::string>(), HasSubstr("(in 1m10s)"));
  stats.next_schedule_time = engine_.time;
  EXPECT_THAT(reasons(), ElementsAre("RATE", "CONCURRENCY"));
  EXPECT_THAT(Get(path).json()["summary"].get<std::string>(), HasSubstr("(in 100ms)"));
  stats.effective_rate = 5;
  stats.in_flight = 1;
  EXPECT_THAT(reasons(), ElementsAre("THROTTLED"));
  stats.tokens = 1;
  EXPECT_THAT(reasons(), IsEmpty());
  queue.state = core::QueueState::kPaused;
  EXPECT_THAT(reasons(), ElementsAre("QUEUE_PAUSED"));
}

TEST_F(HttpApiTest, ARequestWithoutACallerHasNoFurtherPermissionUnlessAccessControlIsOff) {
  HttpApi::Dependencies parts;
  parts.engine = &engine_;
  parts.worker = &inline_;
  const handlers::Context guarded(parts);
  parts.is_open_to_all = true;
  const handlers::Context open(parts);
  net::HttpRequest request;
  EXPECT_FALSE(handlers::Allows(guarded, request, "sluice.responses.get", kTask));
  EXPECT_TRUE(handlers::Allows(open, request, "sluice.responses.get", kTask));
  EXPECT_FALSE(handlers::Allows(open, request, "sluice.responses.mistyped", kTask));
  request.caller = std::make_shared<const access::Caller>();
  EXPECT_FALSE(handlers::Allows(open, request, "sluice.responses.get", kTask));
  EXPECT_EQ(Get("/admin/v1/whoami").status, 401);
}

TEST_F(HttpApiTest, ExplainDecodesNamesAndRefusesInvalidOnes) {
  engine_.explanations[TaskName::Parse("projects/a:b/locations/l/queues/q/tasks/t").value()] = {};
  EXPECT_EQ(Get("/admin/v1/explain/projects/a%3Ab/locations/l/queues/q/tasks/t").status, 200);
  EXPECT_EQ(Get("/admin/v1/explain/" + std::string(kTask)).status, 404);
  EXPECT_EQ(Get("/admin/v1/explain/projects/p").status, 400);
  EXPECT_EQ(Get("/admin/v1/explain/projects/%4").status, 400);
  EXPECT_EQ(Get("/admin/v1/explain/projects/%zz").status, 400);
}

TEST_F(HttpApiTest, FaultRulesAreAddedListedAndRemoved) {
  const std::string rule = R"({"method":"CreateTask","when":"before_commit","action":"fail"})";
  EXPECT_EQ(Post("/admin/v1/faults", rule).json()["id"], 1);
  EXPECT_EQ(Post("/admin/v1/faults", rule).json()["id"], 2);
  EXPECT_EQ(Get("/admin/v1/faults").json()["faults"].size(), 2u);
  EXPECT_EQ(Get("/admin/v1/faults").json()["faults"][0]["hits"], 0);
  EXPECT_EQ(Call(Request("DELETE", "/admin/v1/faults/1")).status, 200);
  EXPECT_EQ(Call(Request("DELETE", "/admin/v1/faults/1")).status, 404);
  EXPECT_EQ(Call(Request("DELETE", "/admin/v1/faults/x")).status, 400);
  EXPECT_EQ(Call(Request("DELETE", "/admin/v1/faults")).json()["removed"], 1);
  EXPECT_EQ(Post("/admin/v1/faults", R"({"method":"CreateTask"})").status, 400);
  EXPECT_EQ(Post("/admin/v1/faults", "{").status, 400);
}

TEST_F(HttpApiTest, AQueueIsDisabledOrIdleByItsName) {
  constexpr std::string_view kQueue = "projects/p/locations/l/queues/q";
  const std::string body = fmt::format(R"({{"queue":"{}"}})", kQueue);
  EXPECT_EQ(Post("/admin/v1/faults:disable-queue", body).status, 404);
  EXPECT_EQ(Post("/admin/v1/faults:idle-queue", body).status, 404);
  EXPECT_THAT(faults_.List(), IsEmpty());
  const QueueName name = QueueName::Parse(kQueue).value();
  engine_.queues[name].name = name;
  EXPECT_EQ(Post("/admin/v1/faults:disable-queue", body).json()["state"], "DISABLED");
  EXPECT_EQ(engine_.queues[name].state, core::QueueState::kDisabled);
  EXPECT_EQ(Post("/admin/v1/faults:idle-queue", body).json()["resource"], kQueue);
  EXPECT_EQ(Get("/admin/v1/faults").json()["faults"][0]["lasts"], "5m");
  EXPECT_EQ(Post("/admin/v1/faults:explode", body).status, 404);
}

TEST_F(HttpApiTest, FaultsAndVirtualTimeAreForbiddenUnlessEnabled) {
  Build(nullptr, nullptr);
  const AdminResponse faults = Get("/admin/v1/faults");
  EXPECT_EQ(faults.status, 403);
  EXPECT_THAT(faults.message(), HasSubstr("--enable-fault-injection"));
  EXPECT_EQ(Call(Request("DELETE", "/admin/v1/faults/1")).status, 403);
  EXPECT_EQ(Post("/admin/v1/faults:disable-queue", "{}").status, 403);
  net::HttpRequest untyped = Request("POST", "/admin/v1/faults", "{}");
  untyped.headers.clear();
  EXPECT_EQ(Call(untyped).status, 403);
  const AdminResponse time = Post("/admin/v1/time:advance", R"({"by":"10s"})");
  EXPECT_EQ(time.status, 403);
  EXPECT_THAT(time.message(), HasSubstr("--virtual-time"));
  EXPECT_EQ(Get("/admin/v1/time").json()["virtual"], false);
}

TEST_F(HttpApiTest, VirtualTimeAdvancesByADurationOrToATime) {
  EXPECT_EQ(Get("/admin/v1/time").json()["now"], "2030-01-31T10:00:00Z");
  EXPECT_EQ(Post("/admin/v1/time:advance", R"({"by":"10s"})").json()["now"],
            "2030-01-31T10:00:10Z");
  EXPECT_EQ(Post("/admin/v1/time:advance", R"({"to":"2030-01-31T11:00:00Z"})").json()["now"],
            "2030-01-31T11:00:00Z");
  EXPECT_EQ(clock_.Read().passed, absl::Seconds(10))
      << "setting the time must not count as elapsed time";
  const AdminResponse back = Post("/admin/v1/time:advance", R"({"to":"2030-01-31T10:30:00Z"})");
  EXPECT_EQ(back.status, 400);
  EXPECT_EQ(back.json()["error"]["status"], "FAILED_PRECONDITION");
  for (const std::string body :
       {"{}", R"({"by":"1s","to":"2031-01-31T10:30:00Z"})", R"({"by":10})", R"({"by":"-1s"})",
        R"({"to":"soon"})", R"({"until":"1s"})", R"({"to":"2999-01-01T00:00:00Z"})", "", "[]"}) {
    EXPECT_EQ(Post("/admin/v1/time:advance", body).status, 400) << body;
  }
  EXPECT_EQ(clock_.Now(), absl::FromUnixSeconds(kNowSeconds + 3600));
}

TEST_F(HttpApiTest, ABodyMustBeJsonAndSmall) {
  net::HttpRequest form = Request("POST", "/admin/v1/time:advance", R"({"by":"1s"})");
  form.headers = {{"Content-Type", "text/plain"}};
  EXPECT_EQ(Call(form).status, 415);
  form.headers.clear();
  EXPECT_EQ(Call(form).status, 415);
  EXPECT_EQ(Post("/admin/v1/faults", std::string(kAdminBodyBytesMax + 1, ' ')).status, 413);
  EXPECT_EQ(clock_.Now(), absl::FromUnixSeconds(kNowSeconds));
}

TEST_F(HttpApiTest, BackupNeedsAnAbsolutePath) {
  EXPECT_EQ(Post("/admin/v1/backup", R"({"dir":"/tmp/copy"})").status, 200);
  EXPECT_THAT(engine_.backup_dirs, ElementsAre("/tmp/copy"));
  engine_.backup_status = AlreadyExists("/tmp/copy exists");
  const AdminResponse again = Post("/admin/v1/backup", R"({"dir":"/tmp/copy"})");
  EXPECT_EQ(again.status, 409);
  EXPECT_EQ(again.message(), "/tmp/copy exists");
  for (const std::string body : {R"({"dir":"copy"})", R"({"dir":""})", R"({"dir":3})", "{}",
                                 R"({"directory":"/tmp/copy"})", "x"}) {
    EXPECT_EQ(Post("/admin/v1/backup", body).status, 400) << body;
  }
  EXPECT_EQ(engine_.backup_dirs.size(), 2u);
}

TEST_F(HttpApiTest, SuccessfulAndFailedBackupsAreLogged) {
  std::string lines;
  telemetry::Logger log(telemetry::LogLevel::kInfo, telemetry::LogFormat::kText, clock_,
                        [&lines](std::string_view line) { lines += line; });
  Build(&clock_, &faults_, &log);
  Post("/admin/v1/backup", R"({"dir":"/tmp/copy"})");
  EXPECT_THAT(lines, HasSubstr("INFO backup_written dir=/tmp/copy"));
  engine_.backup_status = ResourceExhausted("full");
  Post("/admin/v1/backup", R"({"dir":"/tmp/next"})");
  EXPECT_THAT(lines, HasSubstr("ERROR backup_failed dir=/tmp/next reason=full"));
}

TEST_F(HttpApiTest, BackupIsRefusedFromOtherMachines) {
  net::HttpRequest request = Request("POST", "/admin/v1/backup", R"({"dir":"/tmp/copy"})");
  request.peer = "10.0.0.7:40000";
  EXPECT_EQ(Call(request).status, 403);
  EXPECT_THAT(engine_.backup_dirs, IsEmpty());
}

TEST_F(HttpApiTest, TheNumberOfRequestsThatWaitForTheEngineIsLimited) {
  engine_.is_silent = true;
  for (int i = 0; i < kAdminRequestsOpenMax; ++i) EXPECT_EQ(Get("/metrics").status, 0);
  EXPECT_EQ(Get("/metrics").status, 429);
  EXPECT_NE(Get("/admin/v1/history").status, 429);
  EXPECT_EQ(Call(Request("POST", "/admin/v1/time:advance", R"({"by": "1s"})")).status, 200);
  EXPECT_EQ(Get("/healthz").status, 200);
}

}  // namespace
}  // namespace sluice::admin
