// SPDX-License-Identifier: Apache-2.0

// The task methods of v2 over the real state machine.

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "api/errors.h"
#include "front/tasks/page_token.h"
#include "front/tasks/testing/service_fixture.h"
#include "google/rpc/error_details.pb.h"

namespace sluice::front::testing {
namespace {

class ServiceV2Tasks : public ServiceV2Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(CreateQueue("q").ok());
    // No task is dispatched until a test resumes the queue.
    ASSERT_TRUE(Invoke(&TasksServiceV2::PauseQueue, fmt::format("name: '{}'", kQueue)).ok());
  }

  Outcome<v2::ListTasksResponse> List(const std::string& rest = {}) {
    return Invoke(&TasksServiceV2::ListTasks, fmt::format("parent: '{}' {}", kQueue, rest));
  }

  static google::rpc::ResourceInfo ResourceOf(const Status& status) {
    google::rpc::ResourceInfo info;
    const google::rpc::Status shown = api::ToRpcStatus(status);
    for (const google::protobuf::Any& detail : shown.details()) {
      if (detail.Is<google::rpc::ResourceInfo>()) detail.UnpackTo(&info);
    }
    return info;
  }

  std::int64_t now_seconds() { return absl::ToUnixSeconds(engine_.harness().now()); }
};

TEST_F(ServiceV2Tasks, AUrlIsSufficient) {
  const auto task = CreateTask();
  ASSERT_TRUE(task.ok()) << Message(task.status);
  EXPECT_TRUE(task->name().starts_with(std::string(kQueue) + "/tasks/"));
  EXPECT_EQ(task->http_request().http_method(), v2::POST);
  EXPECT_EQ(task->http_request().headers().at("User-Agent"), "Google-Cloud-Tasks");
  EXPECT_EQ(task->dispatch_deadline().seconds(), 600);
  EXPECT_EQ(task->create_time().seconds(), now_seconds());
  EXPECT_EQ(task->create_time().nanos(), 0);
  EXPECT_EQ(task->schedule_time().seconds(), now_seconds());
  EXPECT_EQ(task->dispatch_count(), 0);
  EXPECT_EQ(task->response_count(), 0);
  EXPECT_EQ(task->view(), v2::Task::BASIC);
}

TEST_F(ServiceV2Tasks, GeneratedIdsAreUniqueAndValid) {
  constexpr int kTasks = 2000;
  engine_.StopSettling();
  std::set<std::string> names;
  for (int i = 0; i < kTasks; ++i) {
    const auto task = CreateTask();
    ASSERT_TRUE(task.ok());
    ASSERT_TRUE(TaskName::Parse(task->name()).ok()) << task->name();
    names.insert(task->name());
  }
  EXPECT_EQ(names.size(), static_cast<std::size_t>(kTasks));
}

TEST_F(ServiceV2Tasks, NamesAreUnique) {
  const std::string id = std::string(250, '_') + std::string(250, '-');
  ASSERT_TRUE(CreateTask(TaskNameField(id) + " schedule_time { seconds: 2000000100 }").ok());
  const auto again = CreateTask(TaskNameField(id) + " schedule_time { seconds: 2000000200 }");
  EXPECT_TRUE(absl::IsAlreadyExists(again.status));
  EXPECT_EQ(ResourceOf(again.status).resource_type(), "cloudtasks.googleapis.com/Task");
  EXPECT_EQ(ResourceOf(again.status).resource_name(), std::string(kQueue) + "/tasks/" + id);
  const auto stored = Invoke(&TasksServiceV2::GetTask, TaskNameField(id));
  EXPECT_EQ(stored->schedule_time().seconds(), 2000000100);
}

TEST_F(ServiceV2Tasks, InvalidNamesHaveAHelpLink) {
  for (const char* name :
       {"projects/p/locations/l/queues/q/tasks/a b", "projects/p/locations/l/queues/q/tasks/"}) {
    const auto task = CreateTask(fmt::format("name: '{}'", name));
    EXPECT_TRUE(absl::IsInvalidArgument(task.status)) << name;
    google::rpc::Help help;
    ASSERT_TRUE(api::ToRpcStatus(task.status).details(1).UnpackTo(&help)) << name;
    EXPECT_NE(help.links(0).url().find("Task.FIELDS.name"), std::string::npos);
  }
  EXPECT_TRUE(absl::IsInvalidArgument(
      CreateTask("name: 'projects/p/locations/l/queues/other/tasks/a'").status));
}

TEST_F(ServiceV2Tasks, TheQueueMustExist) {
  const auto task = Invoke(&TasksServiceV2::CreateTask,
                           std::string("parent: 'projects/p/locations/l/queues/none' "
                                       "task { http_request { url: 'http://h/' } }"));
  EXPECT_TRUE(absl::IsNotFound(task.status));
  EXPECT_EQ(ResourceOf(task.status).resource_name(), "projects/p/locations/l/queues/none");
  EXPECT_EQ(ResourceOf(task.status).resource_type(), "cloudtasks.googleapis.com/Queue");
  EXPECT_TRUE(absl::IsNotFound(Invoke(&TasksServiceV2::ListTasks,
                                      std::string("parent: 'projects/p/locations/l/queues/none'"))
                                   .status));
}

TEST_F(ServiceV2Tasks, ATaskAndItsTargetAreRequired) {
  const auto create = [this](const std::string& task) {
    return Invoke(&TasksServiceV2::CreateTask, fmt::format("parent: '{}' {}", kQueue, task)).status;
  };
  EXPECT_TRUE(absl::IsInvalidArgument(create("")));
  EXPECT_TRUE(absl::IsInvalidArgument(create("task {}")));
}

TEST_F(ServiceV2Tasks, ScheduleTimesReachThirtyDaysAhead) {
  const auto create = [this](std::int64_t seconds) {
    return CreateTask(fmt::format("schedule_time {{ seconds: {} nanos: 1999 }}", seconds));
  };
  constexpr std::int64_t kDay = 86'400;
  EXPECT_TRUE(absl::IsInvalidArgument(create(now_seconds() + 30 * kDay + 3600).status));
  const auto ahead = create(now_seconds() + 29 * kDay);
  ASSERT_TRUE(ahead.ok());
  EXPECT_EQ(ahead->schedule_time().seconds(), now_seconds() + 29 * kDay);
  EXPECT_EQ(ahead->schedule_time().nanos(), 1000);
  EXPECT_EQ(create(now_seconds() - 3600)->schedule_time().seconds(), now_seconds());
}

TEST_F(ServiceV2Tasks, ATaskAtTheSizeLimitIsStored) {
  const auto create = [this](std::size_t body_bytes) {
    v2::CreateTaskRequest request;
    request.set_parent(std::string(kQueue));
    v2::Task& task = *request.mutable_task();
    task.mutable_http_request()->set_url("http://h/");
    task.mutable_http_request()->set_body(std::string(body_bytes, 'b'));
    task.mutable_schedule_time()->set_seconds(now_seconds() + 60);
    request.set_response_view(v2::Task::FULL);
    return Invoke(&TasksServiceV2::CreateTask, std::move(request));
  };
  constexpr std::size_t kBody = 1'000'000;
  v2::Task stored = create(kBody).response;
  stored.clear_view();
  const std::size_t largest = kBody + kTaskBytesMax - stored.ByteSizeLong();
  EXPECT_TRUE(create(largest).ok());
  EXPECT_TRUE(absl::IsInvalidArgument(create(largest + 1).status));
}

TEST_F(ServiceV2Tasks, OnlyTheFullViewHasTheBody) {
  const std::string target = "body: 'payload' headers { key: 'X-A' value: '1' }";
  const auto expect_basic = [](const v2::Task& shown) {
    EXPECT_EQ(shown.http_request().body(), "");
    EXPECT_EQ(shown.http_request().headers().at("X-A"), "1");
    EXPECT_EQ(shown.view(), v2::Task::BASIC);
  };
  const auto expect_full = [](const v2::Task& shown) {
    EXPECT_EQ(shown.http_request().body(), "payload");
    EXPECT_EQ(shown.view(), v2::Task::FULL);
  };
  expect_basic(CreateTask(TaskNameField("t"), target).response);
  expect_full(CreateTask("", target, "response_view: FULL").response);
  const std::string name = TaskNameField("t");
  expect_basic(Invoke(&TasksServiceV2::GetTask, name).response);
  expect_full(Invoke(&TasksServiceV2::GetTask, name + " response_view: FULL").response);
  expect_basic(List()->tasks(0));
  expect_full(List("response_view: FULL")->tasks(0));
  expect_full(Invoke(&TasksServiceV2::RunTask, name + " response_view: FULL").response);
}

TEST_F(ServiceV2Tasks, UnknownTasksAreNotFound) {
  const std::string name = TaskNameField("none");
  EXPECT_TRUE(absl::IsNotFound(Invoke(&TasksServiceV2::GetTask, name).status));
  EXPECT_TRUE(absl::IsNotFound(Invoke(&TasksServiceV2::RunTask, name).status));
  const auto deleted = Invoke(&TasksServiceV2::DeleteTask, name);
  EXPECT_TRUE(absl::IsNotFound(deleted.status));
  EXPECT_EQ(ResourceOf(deleted.status).resource_type(), "cloudtasks.googleapis.com/Task");
  for (const char* bad : {"name: ''", "name: 'projects/p/locations/l/queues/q'"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(Invoke(&TasksServiceV2::GetTask, bad).status));
    EXPECT_TRUE(absl::IsInvalidArgument(Invoke(&TasksServiceV2::RunTask, bad).status));
    EXPECT_TRUE(absl::IsInvalidArgument(Invoke(&TasksServiceV2::DeleteTask, bad).status));
  }
}

TEST_F(ServiceV2Tasks, TheNameOfADeletedTaskIsReserved) {
  ASSERT_TRUE(CreateTask(TaskNameField("t")).ok());
  EXPECT_TRUE(Invoke(&TasksServiceV2::DeleteTask, TaskNameField("t")).ok());
  EXPECT_TRUE(absl::IsNotFound(Invoke(&TasksServiceV2::GetTask, TaskNameField("t")).status));
  EXPECT_TRUE(absl::IsAlreadyExists(CreateTask(TaskNameField("t")).status));
  engine_.harness().RunFor(absl::Hours(1) + absl::Seconds(1));
  EXPECT_TRUE(CreateTask(TaskNameField("t")).ok());
}

TEST_F(ServiceV2Tasks, RunTaskDispatchesImmediately) {
  ASSERT_TRUE(CreateTask(TaskNameField("t") +
                         fmt::format(" schedule_time {{ seconds: {} }}", now_seconds() + 86'400))
                  .ok());
  const auto run = Invoke(&TasksServiceV2::RunTask, TaskNameField("t"));
  ASSERT_TRUE(run.ok()) << Message(run.status);
  EXPECT_EQ(run->dispatch_count(), 1);
  EXPECT_EQ(run->schedule_time().seconds(), now_seconds() + 86'400);
  EXPECT_FALSE(run->has_first_attempt() || run->last_attempt().has_dispatch_time());
  const auto stored = Invoke(&TasksServiceV2::GetTask, TaskNameField("t"));
  EXPECT_TRUE(stored->has_first_attempt() && stored->last_attempt().has_dispatch_time());
  EXPECT_FALSE(run->last_attempt().has_response_time());
  ASSERT_EQ(engine_.harness().open().size(), 1u);
  engine_.harness().RespondFirst(200);
  EXPECT_TRUE(absl::IsNotFound(Invoke(&TasksServiceV2::GetTask, TaskNameField("t")).status));
}

TEST_F(ServiceV2Tasks, AFailedAttemptIsReported) {
  ASSERT_TRUE(CreateTask(TaskNameField("t")).ok());
  ASSERT_TRUE(Invoke(&TasksServiceV2::RunTask, TaskNameField("t")).ok());
  engine_.harness().RespondFirst(503);
  const auto task = Invoke(&TasksServiceV2::GetTask, TaskNameField("t"));
  ASSERT_TRUE(task.ok());
  EXPECT_FALSE(task->first_attempt().has_response_time());
  EXPECT_TRUE(task->last_attempt().has_response_time());
  EXPECT_NE(task->last_attempt().response_status().code(), 0);
  EXPECT_EQ(task->response_count(), 0) << "5xx does not count";
}

TEST_F(ServiceV2Tasks, PagesContainEachTaskOnce) {
  constexpr int kTasks = 2500;
  engine_.StopSettling();
  for (int i = 0; i < kTasks; ++i) ASSERT_TRUE(CreateTask().ok());
  std::set<std::string> names;
  std::string token;
  int pages = 0;
  do {
    const auto page = List(fmt::format("page_token: '{}'", token));
    ASSERT_TRUE(page.ok()) << Message(page.status);
    EXPECT_LE(page->tasks_size(), kTasksPageMax);
    for (const v2::Task& task : page->tasks()) EXPECT_TRUE(names.insert(task.name()).second);
    token = page->next_page_token();
    ++pages;
  } while (!token.empty());
  EXPECT_EQ(pages, 4) << "the last one is empty";
  EXPECT_EQ(names.size(), static_cast<std::size_t>(kTasks));
  EXPECT_TRUE(absl::IsInvalidArgument(List("page_size: -1").status));
}

TEST_F(ServiceV2Tasks, AForgedPageTokenIsRefused) {
  for (const std::string_view cursor : {"\x80", "\x01\x01", "q"}) {
    const std::string token = MakePageToken({"tasks.v2.ListTasks", kQueue, ""}, cursor,
                                            absl::FromUnixSeconds(4'000'000'000));
    const Status status = List(fmt::format("page_token: '{}'", token)).status;
    EXPECT_EQ(absl::IsInvalidArgument(status), cursor != "q") << Message(status);
  }
}

TEST_F(ServiceV2Tasks, PagesStayBelowTheMessageLimitOfClients) {
  constexpr int kTasks = 5;
  for (int i = 0; i < kTasks; ++i) {
    ASSERT_TRUE(CreateTask("", fmt::format("body: '{}'", std::string(900'000, 'b'))).ok());
  }
  constexpr std::size_t kClientLimit = 4u << 20;
  int seen = 0;
  std::string token;
  do {
    const auto page = List(fmt::format("response_view: FULL page_token: '{}'", token));
    ASSERT_TRUE(page.ok());
    ASSERT_EQ(page->tasks().empty(), seen == kTasks);
    EXPECT_LT(page->ByteSizeLong(), kClientLimit);
    seen += page->tasks_size();
    token = page->next_page_token();
  } while (!token.empty());
  EXPECT_EQ(seen, kTasks);
  EXPECT_EQ(List()->tasks_size(), kTasks);  // without bodies they fit
}

TEST_F(ServiceV2Tasks, ATasksOwnRetrySettingsAreCompletedFromTheQueue) {
  ASSERT_TRUE(UpdateQueue("retry_config { max_attempts: 7 min_backoff { seconds: 2 } }", "").ok());
  const auto task = CreateTask("retry_config { max_attempts: 2 }");
  ASSERT_TRUE(task.ok()) << Message(task.status);
  EXPECT_EQ(task->retry_config().max_attempts(), 2);
  EXPECT_EQ(task->retry_config().min_backoff().seconds(), 2);
  EXPECT_EQ(task->retry_config().max_doublings(), 16);
  EXPECT_TRUE(absl::IsInvalidArgument(CreateTask("retry_config { max_attempts: -2 }").status));
  // Below the min_backoff of the queue, which is 2 s.
  EXPECT_TRUE(
      absl::IsInvalidArgument(CreateTask("retry_config { max_backoff { seconds: 1 } }").status));
}

TEST_F(ServiceV2Tasks, UnlistedServiceAccountsAreNotFound) {
  TasksServiceV2 service({&engine_, &clock_, nullptr, nullptr, {"known@x"}});
  const auto create = [&](const std::string& token) {
    v2::CreateTaskRequest request;
    request.set_parent(std::string(kQueue));
    request.mutable_task()->mutable_http_request()->set_url("http://h/");
    EXPECT_TRUE(google::protobuf::TextFormat::MergeFromString(
        fmt::format("task {{ http_request {{ {} }} }}", token), &request));
    v2::Task response;
    RecordedCall call;
    service.CreateTask(request, response, call);
    return call.end.value();
  };
  const auto update = [&](const std::string& token) {
    v2::UpdateQueueRequest request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(
        fmt::format("queue {{ name: '{}' http_target {{ {} }} }}", kQueue, token), &request));
    v2::Queue response;
    RecordedCall call;
    service.UpdateQueue(request, response, call);
    return call.end.value();
  };
  for (const std::string kind : {"oidc_token { audience: 'a'", "oauth_token { scope: 's'"}) {
    const std::string known = kind + " service_account_email: 'known@x' }";
    const std::string unknown = kind + " service_account_email: 'other@x' }";
    EXPECT_TRUE(create(known).ok());
    EXPECT_TRUE(update(known).ok());
    for (const Status& status : {create(unknown), update(unknown)}) {
      EXPECT_TRUE(absl::IsNotFound(status)) << status;
      EXPECT_NE(Message(status).find("other@x"), std::string_view::npos) << status;
    }
  }
  EXPECT_TRUE(create("").ok());
  EXPECT_TRUE(CreateTask("", "oidc_token { service_account_email: 'other@x' }").ok())
      << "without a list, all accounts are accepted";
}

TEST_F(ServiceV2Tasks, ATaskWithRetrySettingsTakesOneCommand) {
  const std::size_t before = engine_.command_count();
  const auto task = CreateTask("retry_config { max_attempts: 2 }");
  ASSERT_TRUE(task.ok());
  EXPECT_EQ(engine_.command_count(), before + 1);
  EXPECT_EQ(task->retry_config().max_attempts(), 2);
  EXPECT_EQ(task->retry_config().max_doublings(), 16) << "as its queue";
}

TEST_F(ServiceV2Tasks, ABackoffAboveTheQueuesMaximumIsRefused) {
  // The maximum of the queue is an hour.
  const auto task = CreateTask("retry_config { min_backoff { seconds: 7200 } }");
  ASSERT_TRUE(absl::IsInvalidArgument(task.status));
  EXPECT_EQ(Message(task.status),
            "task.retry_config.min_backoff is 2h; it must not exceed max_backoff, which is 1h");
  const google::rpc::Status shown = api::ToRpcStatus(task.status);
  ASSERT_EQ(shown.details_size(), 1);
  EXPECT_NE(shown.details(0).value().find("task.retry_config.min_backoff"), std::string::npos);
}

TEST_F(ServiceV2Tasks, ATaskWithRetrySettingsNeedsItsQueueToo) {
  const auto task = Invoke(&TasksServiceV2::CreateTask,
                           std::string("parent: 'projects/p/locations/l/queues/none' "
                                       "task { http_request { url: 'http://h/' } "
                                       "retry_config { max_attempts: 2 } }"));
  EXPECT_TRUE(absl::IsNotFound(task.status));
}

}  // namespace
}  // namespace sluice::front::testing
