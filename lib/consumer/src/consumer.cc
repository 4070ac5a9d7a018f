// SPDX-License-Identifier: Apache-2.0
#include "sluice/consumer/consumer.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <stop_token>
#include <thread>
#include <utility>
#include <vector>

#include "context.h"
#include "env/posix/signal_handler.h"
#include "handler_pool.h"
#include "log_limit.h"
#include "runner.h"
#include "schema_reader.h"
#include "sluice/env/mutex.h"
#include "stats.h"
#include "topology.h"

namespace sluice::consumer {
namespace {

void LogToStandardError(std::string_view line) { fmt::print(stderr, "{}\n", line); }

/// The threads that handlers may occupy, plus one per subscription for closing its receiver.
std::size_t ThreadsFor(const std::vector<Registration>& registrations) {
  const std::size_t cores = std::max(std::thread::hardware_concurrency(), 1U);
  std::size_t threads = 0;
  for (const Registration& each : registrations) {
    threads += 1 + (each.handler->is_coroutine() ? std::min(each.settings.workers, cores)
                                                 : each.settings.workers);
  }
  return threads;
}

}  // namespace

class Consumer::Impl {
 public:
  Impl(std::shared_ptr<Broker> broker, ConsumerOptions options) : options_(std::move(options)) {
    context_.broker = std::move(broker);
    context_.drain = options_.drain;
    context_.log =
        [limit = std::make_shared<LogLimit>(options_.log ? options_.log : LogToStandardError)](
            std::string_view line) { (*limit)(line); };
    context_.fail = [this](const Status& status) { Fail(status); };
  }

  ~Impl() {
    Stop();
    if (thread_.joinable()) thread_.join();
    context_.unfinished.WaitFor(absl::InfiniteDuration());
    context_.publisher.reset();  // its callbacks use the pool
    context_.pool.reset();
  }

  void Add(std::string_view subscription, std::unique_ptr<internal::AnyHandler> handler,
           HandlerSettings settings) {
    const env::MutexLock lock(mutex_);
    SLUICE_CHECK(state_ == State::kNew, "Handle was called after the start");
    settings.middleware.insert(settings.middleware.begin(), options_.middleware.begin(),
                               options_.middleware.end());
    Registration& added = registrations_.emplace_back();
    added.subscription = subscription;
    added.reply_topic = settings.reply;
    added.handler = std::move(handler);
    added.settings = std::move(settings);
  }

  Status Start() {
    {
      const env::MutexLock lock(mutex_);
      if (state_ != State::kNew) return FailedPrecondition("the consumer was already started");
      state_ = State::kStarting;
    }
    Status status = Open();
    if (status.ok() && options_.after_start) status = options_.after_start();
    if (!status.ok()) Fail(status);
    thread_ = std::thread([this] { RunUntilStopped(); });
    const env::MutexLock lock(mutex_);
    if (status.ok() && state_ == State::kStarting) state_ = State::kRunning;
    return status;
  }

  void Stop() {
    const env::MutexLock lock(mutex_);
    is_stopping_ = true;
    changed_.NotifyAll();
  }

  Status Wait() {
    const env::MutexLock lock(mutex_);
    if (state_ == State::kNew) return FailedPrecondition("the consumer was not started");
    while (state_ != State::kStopped && state_ != State::kFailed) changed_.Wait(mutex_);
    return result_;
  }

  Status ForEach(std::string_view subscription, void (Runner::*function)()) {
    SLUICE_ASSIGN_OR_RETURN(const std::string name,
                            FullSubscriptionName(*context_.broker, subscription));
    bool is_found = false;
    const env::MutexLock lock(mutex_);
    if (is_stopping_) return FailedPrecondition("the consumer is stopping");
    for (const std::shared_ptr<Runner>& runner : runners_) {
      if (runner->subscription() != name) continue;
      is_found = true;
      ((*runner).*function)();
    }
    return is_found ? absl::OkStatus() : NotFound("{} has no handler", name);
  }

  State state() const {
    const env::MutexLock lock(mutex_);
    return state_;
  }

  Duration StreamAge() const {
    const env::MutexLock lock(mutex_);
    Duration age = runners_.empty() ? absl::ZeroDuration() : absl::InfiniteDuration();
    for (const std::shared_ptr<Runner>& runner : runners_) age = std::min(age, runner->StreamAge());
    return age;
  }

  std::string Metrics() const {
    const env::MutexLock lock(mutex_);
    std::vector<NamedStats> stats;
    stats.reserve(runners_.size());
    for (const std::shared_ptr<Runner>& runner : runners_) {
      stats.push_back({runner->subscription(), &runner->stats()});
    }
    return MetricsText(stats);
  }

 private:
  /// Validates all settings before the first call to the service.
  Status Open() {
    std::vector<SubscriptionPlan> plans;
    for (Registration& each : registrations_) {
      SLUICE_ASSIGN_OR_RETURN(plans.emplace_back(), PlanOf(each));
    }
    if (plans.empty()) return FailedPrecondition("the consumer has no handler");
    if (options_.before_start) SLUICE_RETURN_IF_ERROR(options_.before_start());
    SLUICE_RETURN_IF_ERROR(context_.broker->Connect());
    SLUICE_ASSIGN_OR_RETURN(
        const std::vector<DeadLetterPolicy> policies,
        PrepareResources(*context_.broker, plans, options_.resources, context_.log));

    context_.read_policy = [this](const std::string& subscription, DeadLetterPolicy known) {
      return ReadPolicyAgain(*context_.broker, subscription, std::move(known), options_.resources,
                             context_.log);
    };
    context_.schemas = std::make_unique<AvroReader>(*context_.broker, context_.log);
    context_.pool =
        std::make_unique<HandlerPool>(ThreadsFor(registrations_), &context_.broker->timers());
    context_.publisher = std::make_unique<Publisher>(context_.broker);
    const env::MutexLock lock(mutex_);
    for (std::size_t i = 0; i < plans.size(); ++i) {
      runners_.push_back(
          std::make_shared<Runner>(&context_, std::move(registrations_[i]), policies[i]));
    }
    for (const std::shared_ptr<Runner>& runner : runners_) runner->Open();
    return absl::OkStatus();
  }

  /// Also replaces the registration's names with full ones.
  StatusOr<SubscriptionPlan> PlanOf(Registration& registration) const {
    const Broker& broker = *context_.broker;
    const HandlerSettings& settings = registration.settings;
    SubscriptionPlan plan{.max_attempts = settings.max_attempts};
    SLUICE_ASSIGN_OR_RETURN(plan.subscription,
                            FullSubscriptionName(broker, registration.subscription));
    registration.subscription = plan.subscription;
    const Status valid =
        Validate(settings, registration.handler->takes_batches(), registration.handler->replies());
    if (!valid.ok()) {
      return InvalidArgument("{}: {}", plan.subscription, sluice::Message(valid));
    }
    for (const auto& [text, name] : {std::pair(&settings.topic, &plan.topic),
                                     std::pair(&settings.dead_letter, &plan.dead_letter),
                                     std::pair(&settings.reply, &registration.reply_topic)}) {
      if (text->empty()) continue;
      SLUICE_ASSIGN_OR_RETURN(*name, FullTopicName(broker, *text));
    }
    return plan;
  }

  void Fail(const Status& status) {
    const env::MutexLock lock(mutex_);
    if (result_.ok()) result_ = status;
    is_stopping_ = true;
    changed_.NotifyAll();
  }

  void RunUntilStopped() {
    env::MutexLock lock(mutex_);
    while (!is_stopping_) changed_.Wait(mutex_);
    state_ = State::kStopping;
    const std::vector<std::shared_ptr<Runner>> runners = runners_;
    lock.Unlock();
    RunHook(options_.before_stop);
    const Status drained = Shutdown(runners);
    if (context_.publisher != nullptr) LogError(context_.publisher->Close(options_.drain));
    RunHook(options_.after_stop);
    lock.Lock();
    if (result_.ok()) result_ = drained;
    state_ = result_.ok() ? State::kStopped : State::kFailed;
    changed_.NotifyAll();
  }

  Status Shutdown(const std::vector<std::shared_ptr<Runner>>& runners) {
    for (const ShutdownStep& step : ShutdownSteps(options_.drain, options_.overtime)) {
      for (const std::shared_ptr<Runner>& runner : runners) ((*runner).*step.action)();
      if (step.action == &Runner::Stop) RunHook(options_.after_drain);
      if (context_.unfinished.WaitFor(step.timeout)) return absl::OkStatus();
    }
    return DeadlineExceeded(
        "handlers are still running after {}; their messages will be redelivered",
        absl::FormatDuration(options_.drain + options_.overtime));
  }

  void RunHook(const std::function<Status()>& hook) {
    if (hook) LogError(hook());
  }
  void LogError(const Status& status) {
    if (!status.ok()) context_.log(sluice::Message(status));
  }

  const ConsumerOptions options_;
  Context context_;
  std::vector<Registration> registrations_;  // until the start
  std::thread thread_;

  mutable env::Mutex mutex_;
  env::CondVar changed_;
  std::vector<std::shared_ptr<Runner>> runners_ ABSL_GUARDED_BY(mutex_);
  State state_ ABSL_GUARDED_BY(mutex_) = State::kNew;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  Status result_ ABSL_GUARDED_BY(mutex_);
};

Consumer::Consumer(std::shared_ptr<Broker> broker, ConsumerOptions options)
    : impl_(std::make_unique<Impl>(std::move(broker), std::move(options))) {}
Consumer::~Consumer() = default;

void Consumer::Add(std::string_view subscription, std::unique_ptr<internal::AnyHandler> handler,
                   HandlerSettings settings) {
  impl_->Add(subscription, std::move(handler), std::move(settings));
}

Status Consumer::Start() { return impl_->Start(); }
void Consumer::Stop() { impl_->Stop(); }
Status Consumer::Wait() { return impl_->Wait(); }
Status Consumer::Pause(std::string_view subscription) {
  return impl_->ForEach(subscription, &Runner::Stop);
}
Status Consumer::Resume(std::string_view subscription) {
  return impl_->ForEach(subscription, &Runner::Open);
}
Consumer::State Consumer::state() const { return impl_->state(); }
Duration Consumer::StreamAge() const { return impl_->StreamAge(); }
std::string Consumer::Metrics() const { return impl_->Metrics(); }

int Consumer::Main() {
  Status status;
  {
    const env::SignalHandler signals;
    const std::stop_callback on_signal(signals.stop_token(), [this] { Stop(); });
    status = Start();
    if (status.ok()) status = Wait();
  }
  if (status.ok()) return EXIT_SUCCESS;
  fmt::print(stderr, "{}\n", status.ToString());
  if (!absl::IsDeadlineExceeded(status)) return EXIT_FAILURE;
  // The destructor would wait for the handlers that are still running.
  std::fflush(nullptr);
  std::_Exit(EXIT_FAILURE);
}

}  // namespace sluice::consumer
