// SPDX-License-Identifier: Apache-2.0
#pragma once

// A model of the task service for the simulation of the sink: tasks by name, deduplication after a
// task has ended, ordered batches and their request ids, lost responses, outages, and calls that
// take effect after the client has timed out or crashed.
//
// Time is in microseconds since the start of the run. Events run in AdvanceTo.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/random.h"
#include "sluice/sink/task_creator.h"

namespace sluice::sim {

class TaskServiceModel {
 public:
  struct Stats {
    std::uint64_t calls = 0;
    std::uint64_t batches = 0;  // of the calls
    std::uint64_t created = 0;
    std::uint64_t deduplicated = 0;
    std::uint64_t lost_responses = 0;
    std::uint64_t refused = 0;
  };

  TaskServiceModel(Random& random, std::int64_t name_retention_us)
      : random_(random), name_retention_us_(name_retention_us) {}

  [[nodiscard]] std::int64_t now() const { return now_us_; }
  /// Time of the next event; -1: there is none.
  [[nodiscard]] std::int64_t next_event() const {
    return events_.empty() ? -1 : events_.begin()->first;
  }
  /// Moves the time and runs all events that are due.
  void AdvanceTo(std::int64_t time_us);
  /// Stops outages and lost responses, so that a run can end.
  void StopFaults() { are_faults_stopped_ = true; }

  /// How the service treats calls. Set it before the first one.
  struct Rules {
    /// Returns the failure of a task with this body, such as INVALID_ARGUMENT, or nothing. It runs
    /// when a call takes effect.
    std::function<sink::CreateOutcome(const std::string& body)> refuse = nullptr;
    bool has_batches = true;           // false for a strict or older server
    bool continues_batches = false;    // with SinkSabotage::kContinueBatch
    bool forgets_request_ids = false;  // with SinkSabotage::kForgetRequestId
  };
  Rules rules;

  /// The connection of one client process. `Kill` fails its pending calls, which may still take
  /// effect in the service.
  struct Connection {
    bool is_alive = true;
    bool renames_retries = false;  // with SinkSabotage::kRenameOnRetry
    std::set<std::string> names;
    std::set<std::string> batched_bodies;  // of the unnamed tasks that its batches have created
    std::vector<std::shared_ptr<sink::CreateDone>> waiting;
    void Kill();
  };
  [[nodiscard]] std::unique_ptr<sink::TaskCreator> Connect(const env::MonotonicClock& clock,
                                                           std::shared_ptr<Connection> connection);

  /// The number of tasks created for each record, which is identified by the task body.
  [[nodiscard]] const std::map<std::string, int>& created_by_body() const {
    return created_by_body_;
  }
  [[nodiscard]] const std::map<std::string, int>& created_by_name() const {
    return created_by_name_;
  }
  /// The bodies of all tasks, in the order of their creation.
  [[nodiscard]] const std::vector<std::string>& created_in_order() const {
    return created_in_order_;
  }
  /// How often one connection's batches have created an unnamed task that they had created before.
  [[nodiscard]] int repeated_by_batches() const { return repeated_by_batches_; }
  [[nodiscard]] std::uint64_t trace_hash() const { return trace_hash_; }
  [[nodiscard]] const Stats& stats() const { return stats_; }

 private:
  class Client;
  struct NewTask {
    std::string name;
    std::string body;
  };
  /// The failure of a call, or else the outcomes of its tasks.
  struct Response {
    sink::CreateOutcome failure = std::nullopt;
    std::vector<sink::CreateOutcome> outcomes = {};
  };
  using Reply = std::function<void(Response)>;

  void At(std::int64_t delay_us, std::function<void()> event);
  /// `apply` carries the call out, unless the service is down by then.
  void Call(std::function<Response()> apply, std::int64_t limit_us, Reply reply);
  void Trace(std::string_view what);
  sink::CreateOutcome Apply(const NewTask& task);
  Response ApplyBatch(const std::string& request_id, const std::vector<NewTask>& tasks,
                      Connection& connection);

  Random& random_;
  const std::int64_t name_retention_us_;
  std::int64_t now_us_ = 0;
  std::multimap<std::int64_t, std::function<void()>> events_;
  std::map<std::string, std::int64_t> name_reserved_until_;  // by task name
  std::map<std::string, int> created_by_body_;
  std::map<std::string, int> created_by_name_;
  std::vector<std::string> created_in_order_;
  std::map<std::string, Response> responses_;  // by request id
  int repeated_by_batches_ = 0;
  std::int64_t outage_until_ = 0;
  std::int64_t queue_missing_until_ = 0;
  bool are_faults_stopped_ = false;
  std::uint64_t trace_hash_ = 1469598103934665603ULL;
  Stats stats_;
};

}  // namespace sluice::sim
