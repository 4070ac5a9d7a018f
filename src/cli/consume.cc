// SPDX-License-Identifier: Apache-2.0
#include "cli/consume.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <stop_token>
#include <string_view>
#include <utility>

#include "cli/admin_client.h"
#include "cli/end_signals.h"
#include "cli/resources.h"
#include "cli/terminal.h"
#include "net/unique_fd.h"
#include "sluice/consumer/consumer.h"
#include "sluice/consumer/pubsub.h"

namespace sluice::cli {
namespace {

using MessageOutcome = consumer::Outcome;

constexpr std::size_t kWorkersMax = 10'000;
constexpr Duration kBackoffMax = absl::Minutes(10);
/// Linux refuses to start a program with a longer variable (MAX_ARG_STRLEN).
constexpr std::size_t kVariableBytesMax = (std::size_t{128} << 10) - 1;

/// Adds a variable unless no program could get its value: variables end at a zero byte.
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

Duration BackoffOf(Duration first, std::optional<int> attempt) {
  for (int i = 1; i < attempt.value_or(1) && first < kBackoffMax; ++i) first *= 2;
  return std::min(first, kBackoffMax);
}

/// The service at `--server`, whose port may be missing in a URL.
StatusOr<gcp::ServiceOptions> ServiceAt(const std::string& server) {
  SLUICE_ASSIGN_OR_RETURN(const std::string url, BaseUrl(server));
  const std::size_t begin = url.find("://") + 3;
  gcp::ServiceOptions service{.is_tls = url.starts_with("https://")};
  service.host_port = url.substr(begin, url.find('/', begin) - begin);
  const std::size_t colon = service.host_port.rfind(':');
  if (colon == std::string::npos || service.host_port.find(']', colon) != std::string::npos) {
    service.host_port += service.is_tls ? ":443" : ":80";
  }
  return service;
}

/// Runs until a signal or an error. Programs are asked to end when the consumer stops.
Status RunConsumer(std::shared_ptr<consumer::Broker> broker, const std::string& subscription,
                   const Program& program, const MessageDelays& delays,
                   consumer::HandlerSettings settings) {
  EndSignals signals;
  const net::UniqueFd ended(::eventfd(0, EFD_CLOEXEC));
  std::stop_source running;
  consumer::ConsumerOptions options;
  // Programs need at most the grace; then their answers must reach the service.
  options.drain = program.grace + absl::Seconds(5);
  options.before_stop = [&] {
    running.request_stop();
    return absl::OkStatus();
  };
  options.after_stop = [&] {
    ::eventfd_write(ended.get(), 1);
    return absl::OkStatus();
  };
  options.log = [](std::string_view line) { PrintError("{}", line); };
  consumer::Consumer consumer(std::move(broker), std::move(options));
  consumer.Handle(
      subscription,
      [&](const consumer::Message& message) {
        return RunForMessage(program, delays, message, running.get_token());
      },
      std::move(settings));
  SLUICE_RETURN_IF_ERROR(consumer.Start());
  for (;;) {
    std::array<pollfd, 2> events = {pollfd{ended.get(), POLLIN, 0},
                                    pollfd{signals.fd(), POLLIN, 0}};
    if (::poll(events.data(), events.size(), -1) < 0) continue;
    if ((events[0].revents & POLLIN) != 0) return consumer.Wait();
    signals.Take();
    consumer.Stop();
  }
}

}  // namespace

std::vector<std::string> VariablesOf(const consumer::Message& message) {
  std::vector<std::string> variables;
  const auto& attributes = message.raw().attributes();
  const std::optional<int> attempt = message.attempt();
  AddVariable("SLUICE_MESSAGE_ID", message.id(), &variables);
  AddVariable("SLUICE_SUBSCRIPTION", message.subscription(), &variables);
  AddVariable("SLUICE_ORDERING_KEY", message.ordering_key(), &variables);
  AddVariable("SLUICE_PUBLISH_TIME",
              absl::FormatTime(absl::RFC3339_full, message.publish_time(), absl::UTCTimeZone()),
              &variables);
  AddVariable("SLUICE_ATTEMPT", attempt ? fmt::format("{}", *attempt) : "", &variables);
  nlohmann::json all = nlohmann::json::object();
  for (const auto& [name, value] : attributes) {
    all[name] = value;
    if (IsVariableName(name)) AddVariable("SLUICE_ATTRIBUTE_" + name, value, &variables);
  }
  AddVariable("SLUICE_ATTRIBUTES",
              all.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace), &variables);
  return variables;
}

MessageOutcome RunForMessage(const Program& program, const MessageDelays& delays,
                             const consumer::Message& message, const std::stop_token& stop) {
  ProgramEnd end = RunProgram(program, {.variables = VariablesOf(message),
                                        .input = message.data(),
                                        .stop = stop,
                                        .lost = message.stop()});
  const std::string attempt =
      message.attempt() ? fmt::format("attempt {}: ", *message.attempt()) : "";
  const Duration backoff = BackoffOf(delays.backoff, message.attempt());
  switch (end.answer) {
    case ProgramEnd::Answer::kDone:
      return consumer::Ack();
    case ProgramEnd::Answer::kLater:
      return consumer::RetryAfter(delays.later, std::move(end.reason));
    case ProgramEnd::Answer::kDeadLetter:
      PrintError("message {}: {}{}; it is a dead letter", message.id(), attempt, end.reason);
      return {.kind = MessageOutcome::Kind::kDeadLetter,
              .delay = backoff,
              .reason = std::move(end.reason)};
    case ProgramEnd::Answer::kFailed:
      break;
  }
  PrintError("message {}: {}{}; it is delivered again", message.id(), attempt, end.reason);
  // That it was ended is no reason for others to wait.
  if (stop.stop_requested()) return consumer::Retry(std::move(end.reason));
  return consumer::RetryAfter(backoff, std::move(end.reason));
}

void ConsumeCommand::AddTo(CLI::App* app) {
  command_ = app->add_subcommand("consume",
                                 "Run a command for each message: consume SUBSCRIPTION -- COMMAND");
  command_->add_option("SUBSCRIPTION", subscription_, "S or projects/P/subscriptions/S")
      ->required();
  command_
      ->add_option("COMMAND", words_,
                   "After --: the program and its arguments; it reads the data from standard input")
      ->required();
  names_.AddProjectOption(command_);
  AddServerOption(command_, &server_);
  command_->add_option("--workers", workers_, "Commands that run at the same time")
      ->capture_default_str()
      ->check(CLI::Range(std::size_t{1}, kWorkersMax));
  command_->add_option("--max-attempts", attempts_max_,
                       "Deliveries until a message moves to --dead-letter, 5 to 100");
  command_->add_option("--dead-letter", dead_letter_,
                       "The topic of the subscription's dead letters");
  command_->add_option(
      "--topic", topic_,
      "Create the subscription on this topic, and the topics, if they are missing");
  AddSpanFlag(command_, "--later", &later_, "Wait after exit code 75");
  AddSpanFlag(command_, "--backoff", &backoff_, "Wait after the first failure");
  AddSpanFlag(command_, "--grace", &grace_, "Time between SIGTERM and SIGKILL for a command");
  command_
      ->add_option("--timeout", timeout_,
                   "A command that runs longer is ended, and its message delivered again")
      ->type_name("DURATION");
}

StatusOr<consumer::HandlerSettings> ConsumeCommand::Settings() const {
  consumer::HandlerSettings settings{.workers = workers_, .max_attempts = attempts_max_};
  if (!dead_letter_.empty()) settings.dead_letter = names_.Topic(dead_letter_);
  if (!topic_.empty()) settings.topic = names_.Topic(topic_);
  if (!timeout_.empty()) {
    SLUICE_ASSIGN_OR_RETURN(settings.timeout, ParseSpan("timeout", timeout_));
  }
  return settings;
}

ExitCode ConsumeCommand::Run() const {
  const auto run = [this]() -> Status {
    SLUICE_RETURN_IF_ERROR(CheckProgram(words_.front()));
    Program program{.words = words_};
    MessageDelays delays;
    SLUICE_ASSIGN_OR_RETURN(program.grace, ParseSpan("grace", grace_));
    SLUICE_ASSIGN_OR_RETURN(delays.later, ParseSpan("later", later_));
    SLUICE_ASSIGN_OR_RETURN(delays.backoff, ParseSpan("backoff", backoff_));
    SLUICE_ASSIGN_OR_RETURN(consumer::HandlerSettings settings, Settings());
    SLUICE_ASSIGN_OR_RETURN(gcp::ServiceOptions service, ServiceAt(server_));
    return RunConsumer(consumer::PubSub({.service = std::move(service)}),
                       names_.Subscription(subscription_), program, delays, std::move(settings));
  };
  const Status status = run();
  return status.ok() ? ExitCode::kOk : Fail(status);
}

}  // namespace sluice::cli
