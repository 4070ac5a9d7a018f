// SPDX-License-Identifier: Apache-2.0
#include "cli/consume/consume.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <stop_token>
#include <string_view>
#include <thread>
#include <utility>

#include "base/counted.h"
#include "base/json_codec.h"
#include "base/value_text.h"
#include "cli/common/client_token.h"
#include "cli/common/flags.h"
#include "cli/common/server_url.h"
#include "cli/common/short_names.h"
#include "cli/common/signals.h"
#include "cli/common/terminal.h"
#include "cli/consume/consume_watch.h"
#include "cli/programs/failure_flags.h"
#include "cli/programs/run_report.h"
#include "sluice/consumer/consumer.h"
#include "sluice/consumer/pubsub.h"
#include "sluice/consumer/settings.h"
#include "sluice/env/mutex.h"
#include "sluice/gcp/service_address.h"

namespace sluice::cli {
namespace {

using MessageOutcome = consumer::Outcome;

constexpr std::size_t kWorkersMax = 10'000;
// A new stream may need a second for its first message, and at Google several.
constexpr Duration kIdleMin = absl::Seconds(1);
constexpr Duration kIdleDefault = absl::Seconds(2);
constexpr Duration kIdleAtGoogle = absl::Seconds(10);
/// Time for a killed command to exit.
constexpr Duration kKillMargin = absl::Seconds(5);
/// Linux refuses to start a program with a longer variable (MAX_ARG_STRLEN).
constexpr std::size_t kVariableBytesMax = (std::size_t{128} << 10) - 1;

/// Skips a variable that exec cannot pass: one that is too long or contains a NUL byte.
void AddVariable(std::string_view name, std::string_view value, std::vector<std::string>* out) {
  if (value.find('\0') != std::string_view::npos) return;
  if (name.size() + 1 + value.size() > kVariableBytesMax) return;
  out->push_back(fmt::format("{}={}", name, value));
}

bool IsVariableName(std::string_view name) {
  return std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  });
}

struct ConsumeJob {
  std::shared_ptr<consumer::Broker> broker;
  std::string server;
  std::string subscription;
  Program program;
  Duration later;
  Duration idle;  // infinite without --until-empty
  BacklogWait* backlog;
  consumer::HandlerSettings settings;
};

/// Remembers the messages whose command succeeded after --max-lease. The service may have ignored
/// their acknowledgement, and each redelivery would outlast its lease again.
class LateSuccesses {
 public:
  void Add(const consumer::Message& message) {
    const env::MutexLock lock(mutex_);
    if (messages_.size() >= kWorkersMax) messages_.erase(messages_.begin());
    messages_.emplace(message.publish_time(), message.id());
  }
  bool Take(const consumer::Message& message) {
    const env::MutexLock lock(mutex_);
    return messages_.erase({message.publish_time(), std::string(message.id())}) > 0;
  }

 private:
  env::Mutex mutex_;
  std::set<std::pair<Time, std::string>> messages_ ABSL_GUARDED_BY(mutex_);
};

void CountResult(const MessageOutcome& outcome, RunReport* report) {
  if (outcome.kind == MessageOutcome::Kind::kAck) return;  // see CountDisposition
  const bool is_postponed = outcome.delay > absl::ZeroDuration();
  report->Count(is_postponed ? RunReport::kPostponed : RunReport::kFailed);
}

void CountDisposition(const consumer::Disposition& disposition, RunReport* report) {
  using Kind = consumer::Disposition::Kind;
  if (disposition.kind == Kind::kAcknowledged) report->Count(RunReport::kDone);
  if (disposition.kind == Kind::kDeadLettered) report->Count(RunReport::kDeadLetter);
}

/// Runs until a signal, an error, or the end of the messages. No command runs when it returns.
/// Sets `is_empty` if the messages have ended.
Status RunConsumer(ConsumeJob job, const std::stop_token& signal, RunReport* report,
                   bool* is_empty) {
  std::stop_source running;
  PendingMessages pending;
  const consumer::Timers& clock = job.broker->timers();
  consumer::ConsumerOptions options;
  options.drain = job.program.grace;
  options.overtime = job.program.grace + kKillMargin;
  options.after_drain = [&] {
    running.request_stop();
    return absl::OkStatus();
  };
  options.log = [](std::string_view line) { PrintError("{}", line); };
  const bool stops_when_empty = job.idle != absl::InfiniteDuration();
  job.settings.on_disposition = [&](const consumer::Message& message,
                                    const consumer::Disposition& disposition) {
    CountDisposition(disposition, report);
    if (stops_when_empty) pending.OnDisposition(message.id(), disposition, clock.Now());
  };
  const std::string first_line = fmt::format("consuming {} at {} with {}", job.subscription,
                                             job.server, Counted(job.settings.workers, "worker"));
  LateSuccesses late;
  const auto run = [&, lease_max = job.settings.lease_max](const consumer::Message& message) {
    if (late.Take(message)) return consumer::Ack();
    const env::MonotonicTime lease_end = env::After(clock.Now(), lease_max);
    MessageOutcome outcome = RunForMessage(job.program, job.later, message, running.get_token());
    if (outcome.kind == MessageOutcome::Kind::kAck && clock.Now() >= lease_end) late.Add(message);
    return outcome;
  };
  const auto handle = [&](const consumer::Message& message) {
    report->Begin(first_line);  // a message may arrive before Start returns
    const RunReport::Running counted(report);
    pending.OnBegin(message.id());
    MessageOutcome outcome = run(message);
    pending.OnEnd(clock.Now());
    CountResult(outcome, report);
    return outcome;
  };
  consumer::Consumer consumer(job.broker, std::move(options));
  consumer.Handle(job.subscription, handle, std::move(job.settings));
  SLUICE_RETURN_IF_ERROR(consumer.Start());
  report->Begin(first_line);
  const std::stop_callback on_signal(signal, [&] {
    if (report->running() > 0) PrintShutdown(job.program.grace);
    consumer.Stop();
  });
  std::jthread watcher;
  if (stops_when_empty) {
    watcher = std::jthread([&](const std::stop_token& stop) {
      const EmptyWatch watch{.consumer = &consumer,
                             .broker = job.broker.get(),
                             .subscription = job.subscription,
                             .pending = &pending,
                             .idle = job.idle,
                             .backlog = job.backlog,
                             .breaker = job.program.breaker.get()};
      // After a signal, the silence may be that of our own shutdown.
      *is_empty = WaitUntilEmpty(watch, stop) && !signal.stop_requested();
      if (*is_empty) consumer.Stop();
    });
  }
  return consumer.Wait();
}

}  // namespace

std::vector<std::string> VariablesOf(const consumer::Message& message) {
  std::vector<std::string> variables;
  const auto& attributes = message.raw().attributes();
  const std::optional<int> attempt = message.attempt();
  AddVariable("SLUICE_MESSAGE_ID", message.id(), &variables);
  AddVariable("SLUICE_SUBSCRIPTION", message.subscription(), &variables);
  AddVariable("SLUICE_ORDERING_KEY", message.ordering_key(), &variables);
  AddVariable("SLUICE_PUBLISH_TIME", PortableTimeText(message.publish_time(), "+00:00"),
              &variables);
  AddVariable("SLUICE_ATTEMPT", attempt ? fmt::format("{}", *attempt) : "", &variables);
  nlohmann::json all = nlohmann::json::object();
  for (const auto& [name, value] : attributes) {
    all[name] = value;
    if (IsVariableName(name)) AddVariable("SLUICE_ATTRIBUTE_" + name, value, &variables);
  }
  AddVariable("SLUICE_ATTRIBUTES", SerializeJsonLossy(all), &variables);
  return variables;
}

MessageOutcome RunForMessage(const Program& program, Duration later,
                             const consumer::Message& message, const std::stop_token& stop) {
  ProgramResult result = RunProgram(program, {.variables = VariablesOf(message),
                                              .input = message.data(),
                                              .stop = stop,
                                              .lost = message.stop()});
  // A retry without any delay would count as a failure, which has a backoff and hints at an outage.
  constexpr Duration kShortestDelay = absl::Nanoseconds(1);
  switch (result.kind) {
    case ProgramResult::Kind::kDone:
      return consumer::Ack();
    case ProgramResult::Kind::kLater:
      return consumer::RetryAfter(std::max(later, kShortestDelay), std::move(result.reason));
    case ProgramResult::Kind::kDeadLetter:
      return consumer::DeadLetter(std::move(result.reason));
    case ProgramResult::Kind::kInterrupted:
      if (result.is_stop_of_all)
        return consumer::RetryAfter(kShortestDelay, std::move(result.reason));
      if (stop.stop_requested()) result.reason.insert(0, "not finished within --grace: ");
      break;
    case ProgramResult::Kind::kFailed:
      break;
  }
  return consumer::Retry(std::move(result.reason));
}

namespace {

class ConsumeCommand {
 public:
  void AddTo(Registry& registry);

 private:
  CommandResult Run() const;
  StatusOr<consumer::HandlerSettings> Settings(Duration later) const;
  /// The value of --idle; infinite without --until-empty.
  StatusOr<Duration> IdleTime(bool is_google) const;

  ShortNames names_;
  std::string server_;
  std::string subscription_;
  std::vector<std::string> words_;
  std::size_t workers_ = 1;
  int attempts_max_ = 0;
  std::string dead_letter_;
  std::string topic_;
  std::optional<std::int64_t> messages_max_;
  std::string lease_ = "1m";
  std::string lease_max_ = "1h";
  std::string later_ = "30s";
  std::string backoff_ = "1s";
  std::string grace_ = "10s";
  std::string timeout_ = "0";
  bool stops_when_empty_ = false;
  FailureFlags failures_;
  std::string idle_;
};

void ConsumeCommand::AddTo(Registry& registry) {
  CLI::App* const command = registry.Add(
      "consume", "Run a command for each message of a subscription.", this, &ConsumeCommand::Run);
  command->footer(
      "The command's exit code decides what happens to the message:\n"
      "- 0 acknowledges it.\n"
      "- 65 moves it to the dead letter topic at once, if there is one.\n"
      "- 75 retries it after --later.\n"
      "- Anything else is a failure, which is retried after --backoff.\n"
      "\n"
      "The command gets these environment variables:\n"
      "- SLUICE_MESSAGE_ID, SLUICE_ORDERING_KEY and SLUICE_PUBLISH_TIME\n"
      "- SLUICE_SUBSCRIPTION\n"
      "- SLUICE_ATTRIBUTES with all attributes as JSON, and SLUICE_ATTRIBUTE_name\n"
      "- SLUICE_ATTEMPT, counted from 1; empty without a dead letter topic\n"
      "\n"
      "Example: sluice consume orders --workers 4 -- ./handler");
  command->add_option("SUBSCRIPTION", subscription_, "The subscription's ID or full name")
      ->required();
  command
      ->add_option("COMMAND", words_,
                   "The program to run and its arguments, after --. It gets the message's data on "
                   "standard input")
      ->required();
  names_.AddProjectOption(command);
  AddServerOption(command, &server_);
  command->add_option("--workers", workers_, "Maximum number of concurrent commands")
      ->capture_default_str()
      ->check(CLI::Range(std::size_t{1}, kWorkersMax));
  command->add_option("--max-attempts", attempts_max_,
                      "Delivery attempts before a message moves to --dead-letter, 5 to 100");
  command->add_option("--dead-letter", dead_letter_, "Dead letter topic of the subscription");
  command->add_option(
      "--topic", topic_,
      "Topic to subscribe to; creates the subscription and topics if they are missing");
  command
      ->add_option("--max-messages", messages_max_,
                   "Maximum number of messages to hold at once, running or waiting [default: the "
                   "larger of 1000 and --workers]")
      ->check(CLI::PositiveNumber);
  AddSpanFlag(
      command, "--lease", &lease_,
      "If this consumer crashes, its messages are redelivered after this time (10s to 10m)");
  AddSpanFlag(command, "--max-lease", &lease_max_,
              "Longest time to keep extending a message's lease. It is raised automatically if "
              "--timeout or --later needs more");
  AddSpanFlag(command, "--later", &later_,
              "Retry delay when the command exits with code 75 (try later)");
  AddSpanFlag(command, "--backoff", &backoff_, "Initial retry delay; doubles with each failure");
  AddSpanFlag(command, "--grace", &grace_,
              "At shutdown, how long commands have to finish before they get SIGTERM. After twice "
              "this time, they get SIGKILL");
  AddSpanFlag(command, "--timeout", &timeout_,
              "Stop a command after this time and retry its message; 0: no limit");
  failures_.AddTo(command);
  CLI::Option* const until_empty =
      command->add_flag("--until-empty", stops_when_empty_,
                        "Exit once all messages are done, including their retries");
  command
      ->add_option("--idle", idle_,
                   "With --until-empty, how long to wait for more messages [default: 2s, or 10s "
                   "with Google's Pub/Sub]")
      ->type_name("DURATION")
      ->needs(until_empty);
}

StatusOr<Duration> ConsumeCommand::IdleTime(bool is_google) const {
  if (!stops_when_empty_) return absl::InfiniteDuration();
  if (idle_.empty()) return is_google ? kIdleAtGoogle : kIdleDefault;
  SLUICE_ASSIGN_OR_RETURN(const Duration idle, ParseSpan("idle", idle_));
  if (idle >= kIdleMin) return idle;
  return InvalidArgument("--idle {}: the minimum is {}", idle_, absl::FormatDuration(kIdleMin));
}

StatusOr<consumer::HandlerSettings> ConsumeCommand::Settings(Duration later) const {
  consumer::HandlerSettings settings{.workers = workers_, .max_attempts = attempts_max_};
  if (!dead_letter_.empty()) settings.dead_letter = names_.Topic(dead_letter_);
  if (!topic_.empty()) settings.topic = names_.Topic(topic_);
  settings.messages_max =
      messages_max_.value_or(std::max(settings.messages_max, static_cast<std::int64_t>(workers_)));
  settings.log_failures = true;
  settings.stops_on_expiry = false;
  SLUICE_ASSIGN_OR_RETURN(settings.backoff, ParseSpan("backoff", backoff_));
  SLUICE_ASSIGN_OR_RETURN(settings.lease, ParseSpan("lease", lease_));
  SLUICE_ASSIGN_OR_RETURN(settings.lease_max, ParseSpan("max-lease", lease_max_));
  settings.lease_max = std::max(settings.lease_max, later);
  SLUICE_ASSIGN_OR_RETURN(const Duration timeout,
                          ParseSpan("timeout", timeout_.empty() ? "0" : timeout_));
  if (timeout > absl::ZeroDuration()) {
    settings.timeout = timeout;
    settings.lease_max = std::max(settings.lease_max, settings.timeout + settings.lease);
  }
  return settings;
}

CommandResult ConsumeCommand::Run() const {
  SLUICE_RETURN_IF_ERROR(CheckProgram(words_.front()));
  Program program{.words = words_, .kills_background = failures_.kills_background()};
  SLUICE_ASSIGN_OR_RETURN(program.grace, ParseSpan("grace", grace_));
  SLUICE_ASSIGN_OR_RETURN(const Duration later, ParseSpan("later", later_));
  SLUICE_ASSIGN_OR_RETURN(consumer::HandlerSettings settings, Settings(later));
  program.timeout = settings.timeout;
  settings.circuit_breaker = program.breaker = failures_.MakeBreaker(stops_when_empty_);
  SLUICE_ASSIGN_OR_RETURN(const std::string url, BaseUrl(server_));
  SLUICE_ASSIGN_OR_RETURN(gcp::ServiceOptions service, gcp::ParseServiceAddress("--server", url));
  SLUICE_RETURN_IF_ERROR(CheckClientToken(service));
  const std::string subscription = names_.Subscription(subscription_);
  BacklogWait backlog(service, subscription, settings.lease);
  const env::SignalHandler signals = HandleSignals();
  std::shared_ptr<consumer::Broker> broker = consumer::PubSub({.service = std::move(service)});
  SLUICE_ASSIGN_OR_RETURN(const Duration idle, IdleTime(broker->is_google()));
  RunReport report;
  bool is_empty = false;
  Status status = RunConsumer({.broker = std::move(broker),
                               .server = url,
                               .subscription = subscription,
                               .program = std::move(program),
                               .later = later,
                               .idle = idle,
                               .backlog = &backlog,
                               .settings = std::move(settings)},
                              signals.stop_token(), &report, &is_empty);
  if (is_empty) status.Update(backlog.CheckAnswered());
  report.Finish(!status.ok()               ? "failed"
                : signals.stop_requested() ? "stopped"
                                           : "finished",
                is_empty ? backlog.LeftText() : "");
  SLUICE_RETURN_IF_ERROR(status);
  SLUICE_RETURN_IF_ERROR(failures_.CheckDeadLetters(report.count(RunReport::kDeadLetter)));
  return stops_when_empty_ && !is_empty ? Interrupted(signals) : ExitCode::kOk;
}

}  // namespace

void AddConsumeCommand(Registry& registry) { registry.Make<ConsumeCommand>()->AddTo(registry); }

}  // namespace sluice::cli
