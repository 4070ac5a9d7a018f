// SPDX-License-Identifier: Apache-2.0
#include "sim/isolation/workloads.h"

#include <fmt/format.h>

namespace sluice::sim::isolation {
namespace {

using absl::Seconds;
using enum Goal;
using Workloads = std::vector<Workload>;

constexpr int kOtherHost = 10'000;

/// Tasks that arrive evenly from second `from` to second `until`.
Receiver Stream(int per_second, int from, int until, int keys = kKeyForEachItem) {
  return {.keys = keys,
          .start = Seconds(from),
          .stop = Seconds(until),
          .period = Seconds(1) / per_second,
          .batch = 1};
}

Receiver Backlog(int tasks, int at = 0, int keys = kKeyForEachItem) {
  return {.keys = keys, .backlog_at = Seconds(at), .backlog = tasks};
}

/// Customers that each have a success at the start, and get their backlogs in second 10.
Receiver BusyKeys(int keys, int tasks) {
  Receiver receiver = Backlog(tasks, 10, keys);
  receiver.batch = keys;
  receiver.stop = receiver.period;
  return receiver;
}

Receiver AtHost(int first_host, Receiver receiver, int hosts = 1) {
  receiver.first_host = first_host;
  receiver.hosts = hosts;
  return receiver;
}

Receiver With(Fault fault, int status, Receiver receiver) {
  receiver.fault = fault;
  receiver.status = status;
  return receiver;
}

void AddHealthyHosts(Workloads& all) {
  all.push_back({"order-stream", {{"orders", Stream(250, 0, 20), kStartsSoon}}});
  all.push_back({"order-backlog", {{"orders", Backlog(10'000)}}});
  Receiver reminders = Backlog(10'000);
  reminders.due_at = Seconds(5);
  all.push_back(
      {"reminders",
       {{"reminders", reminders}, {"orders", AtHost(kOtherHost, Stream(50, 0, 25)), kStartsSoon}}});
  Receiver exports = Backlog(4000);
  exports.latency = Seconds(30);
  all.push_back(
      {"long-tasks",
       {{"exports", exports}, {"orders", AtHost(kOtherHost, Stream(10, 0, 100)), kStartsSoon}}});
}

void AddBusyNeighbours(Workloads& all) {
  for (const int keys : {5, 60, 500, 4000}) {
    for (const int host : {0, kOtherHost}) {
      all.push_back({fmt::format("{}-busy-{}-host", keys, host == 0 ? "same" : "other"),
                     {{"busy", BusyKeys(keys, 12'000)},
                      {"orders", AtHost(host, Stream(50, 10, 30)), kStartsSoon}}});
    }
  }
  all.push_back({"flood-beside-busy",
                 {{"busy", BusyKeys(60, 6000), kKeepsHalf}, {"flood", Backlog(15'000, 10)}}});
  all.push_back(
      {"flood-beside-host",
       {{"other", AtHost(kOtherHost, Backlog(5000)), kKeepsHalf}, {"flood", Backlog(10'000)}}});
  all.push_back(
      {"20-floods-one-busy",
       {{"busy", BusyKeys(1, 6000)}, {"floods", AtHost(1, Backlog(6000, 10), 20), kKeepsHalf}}});
  all.push_back({"120-tenants", {{"tenants", Backlog(12'000, 0, 120), kAsOnOwnHosts}}});
}

void AddFailingHandlers(Workloads& all) {
  for (const int status : {500, 503}) {
    all.push_back({fmt::format("5%-fail-{}", status),
                   {{"orders", With(Fault::kFlaky, status, Stream(250, 0, 30))}}});
  }
  for (const int status : {0, 503}) {
    Receiver orders = With(Fault::kRefuses, status, Stream(50, 0, 100));
    orders.fault_from = Seconds(10);
    orders.fault_until = Seconds(40);
    all.push_back({status == 0 ? "deploy-no-connection" : "deploy-503", {{"orders", orders}}});
  }
  for (const int status : {409, 500}) {
    all.push_back({fmt::format("not-ready-{}", status),
                   {{"orders", With(Fault::kNotReady, status, Backlog(6000))}}});
  }
}

void AddLimitedApis(Workloads& all) {
  for (const int percent : {1, 20}) {
    for (const int retry_after : {0, 1}) {
      const int limit = Queue().rate * percent / 100;
      const auto add = [&](std::string_view kind, Receiver calls, int backlog, Goal goal) {
        calls.capacity = limit;
        calls.retry_after = Seconds(retry_after);
        calls.backlog = backlog;
        all.push_back(
            {fmt::format("api-{}%-{}{}", percent, kind, retry_after > 0 ? "-retry-after" : ""),
             {{"calls", With(Fault::kOverloaded, 429, calls), goal}}});
      };
      add("backlog", Backlog(0), 100 * limit, kSparesApi);
      add("arrivals", Stream(limit, 1, 100), 30 * limit, kIsNotStarved);
    }
  }
}

void AddBadCustomers(Workloads& all) {
  const World minutes{.length = absl::Minutes(2), .queues = {Queue{}}};
  const Receiver orders = Stream(50, 0, 90);
  const auto refused = [](const Receiver& receiver) {
    return Group{"refused", With(Fault::kRefuses, 429, receiver)};
  };
  all.push_back(
      {"1-gets-429", {refused(Stream(50, 5, 90, 1)), {"orders", orders, kStartsSoon}}, minutes});
  all.push_back(
      {"300-get-429", {refused(Backlog(900, 5, 300)), {"orders", orders, kStartsSoon}}, minutes});
  all.push_back({"1000-get-429-5%-fail",
                 {refused(Backlog(3000, 5, 1000)), {"orders", With(Fault::kFlaky, 503, orders)}},
                 minutes});
  Receiver deployed = With(Fault::kRefuses, 503, orders);
  deployed.fault_from = Seconds(40);
  deployed.fault_until = Seconds(45);
  all.push_back(
      {"300-get-429-deploy", {refused(Backlog(900, 5, 300)), {"orders", deployed}}, minutes});
  Receiver limited = With(Fault::kOverloaded, 429, Backlog(500, 5, 1));
  limited.capacity = 5;
  all.push_back({"1-has-a-limit", {{"limited", limited}, {"orders", orders}}});

  Receiver hanging = With(Fault::kHangs, 0, AtHost(2000, BusyKeys(50, 1500), 50));
  hanging.fault_from = hanging.backlog_at;
  all.push_back({"readme-outage",
                 {{"down", With(Fault::kRefuses, 0, AtHost(0, Backlog(3000, 5, 1000), 1000))},
                  {"hanging", hanging},
                  {"healthy", AtHost(kOtherHost, Stream(100, 0, 50, 100), 100), kStartsSoon}},
                 {.deadline = Seconds(30),
                  .length = Seconds(60),
                  .queues = {{.flow_control = "concurrency=10"}}}});
}

void AddForgetting(Workloads& all) {
  Workload restart{"restart",
                   {{"flood", Backlog(10'000, 5)}, {"customers", Stream(10, 0, 30, 10)}}};
  Workload eviction{"eviction", restart.groups};
  restart.setting.operations = {{Operation::Kind::kRestart, Seconds(10)}};
  eviction.setting.flow_cache_bytes = 300'000;  // for about 200 flows
  eviction.groups.back().goal = kStartsSoon;
  all.push_back(restart);
  all.push_back(eviction);
}

/// The cases in which the manual says that good tasks have to wait.
void AddStatedLimits(Workloads& all) {
  all.push_back({"failing-batch",
                 {{"batch", With(Fault::kRefuses, 500, Backlog(2000, 5, 1))},
                  {"orders", Stream(1, 0, 60, 1), kStartsSoon}},
                 {.length = absl::Hours(1), .queues = {Queue{}}}});
  Receiver busy = BusyKeys(100, 3000);
  busy.latency = absl::Milliseconds(200);
  Receiver exports = AtHost(kOtherHost, Backlog(500, 15));
  exports.latency = Seconds(2);
  all.push_back({"20-slots",
                 {{"busy", busy}, {"exports", exports}},
                 {.length = absl::Minutes(5), .queues = {{.slots = 20}}}});
}

}  // namespace

std::vector<Workload> OrdinaryWorkloads() {
  Workloads all;
  AddHealthyHosts(all);
  AddBusyNeighbours(all);
  AddFailingHandlers(all);
  AddLimitedApis(all);
  AddBadCustomers(all);
  AddForgetting(all);
  AddStatedLimits(all);
  return all;
}

}  // namespace sluice::sim::isolation
