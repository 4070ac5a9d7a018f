// SPDX-License-Identifier: Apache-2.0
#include "cli/consume.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <stop_token>
#include <string_view>
#include <utility>

#include "cli/admin_client.h"
#include "cli/client_token.h"
#include "cli/resources.h"
#include "cli/signals.h"
#include "cli/terminal.h"
#include "sluice/consumer/consumer.h"
#include "sluice/consumer/pubsub.h"
#include "sluice/gcp/service_address.h"

namespace sluice::cli {
namespace {

using MessageOutcome = consumer::Outcome;

constexpr std::size_t kWorkersMax = 10'000;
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

/// Runs until a signal or an error.
Status RunConsumer(std::shared_ptr<consumer::Broker> broker, const std::string& subscription,
                   const Program& program, Duration later, consumer::HandlerSettings settings) {
  const env::SignalHandler signals = HandleSignals();
  std::stop_source running;
  consumer::ConsumerOptions options;
  options.drain = program.grace;
  options.overtime = program.grace + kKillMargin;
  options.after_drain = [&] {
    running.request_stop();
    return absl::OkStatus();
  };
  options.log = [](std::string_view line) { PrintError("{}", line); };
  consumer::Consumer consumer(std::move(broker), std::move(options));
  consumer.Handle(
      subscription,
      [&](const consumer::Message& message) {
        return RunForMessage(program, later, message, running.get_token());
      },
      std::move(settings));
  SLUICE_RETURN_IF_ERROR(consumer.Start());
  const std::stop_callback on_signal(signals.stop_token(), [&consumer] { consumer.Stop(); });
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

MessageOutcome RunForMessage(const Program& program, Duration later,
                             const consumer::Message& message, const std::stop_token& stop) {
  ProgramResult result = RunProgram(program, {.variables = VariablesOf(message),
                                              .input = message.data(),
                                              .stop = stop,
                                              .lost = message.stop()});
  switch (result.kind) {
    case ProgramResult::Kind::kDone:
      return consumer::Ack();
    case ProgramResult::Kind::kLater:  // without any delay, it would count as a failure
      return consumer::RetryAfter(std::max(later, absl::Nanoseconds(1)), std::move(result.reason));
    case ProgramResult::Kind::kDeadLetter:
      return consumer::DeadLetter(std::move(result.reason));
    case ProgramResult::Kind::kFailed:
      break;
  }
  return consumer::Retry(stop.stop_requested() ? "not finished within --grace: " + result.reason
                                               : std::move(result.reason));
}

void ConsumeCommand::AddTo(CLI::App* app) {
  command_ = app->add_subcommand("consume", "Run a command for each message of a subscription.");
  command_->footer("Example: sluice consume orders --workers 4 -- ./handler");
  command_->add_option("SUBSCRIPTION", subscription_, "S or projects/P/subscriptions/S")
      ->required();
  command_
      ->add_option("COMMAND", words_,
                   "Program and arguments, after --; gets the message data on standard input")
      ->required();
  names_.AddProjectOption(command_);
  AddServerOption(command_, &server_);
  command_->add_option("--workers", workers_, "Maximum number of concurrent commands")
      ->capture_default_str()
      ->check(CLI::Range(std::size_t{1}, kWorkersMax));
  command_->add_option("--max-attempts", attempts_max_,
                       "Delivery attempts before a message moves to --dead-letter, 5 to 100");
  command_->add_option("--dead-letter", dead_letter_, "Dead letter topic of the subscription");
  command_->add_option(
      "--topic", topic_,
      "Topic to subscribe to; creates the subscription and topics if they are missing");
  command_
      ->add_option("--max-messages", messages_max_,
                   "Maximum number of leased messages [default: the larger of 1000 and --workers]")
      ->check(CLI::PositiveNumber);
  AddSpanFlag(command_, "--lease", &lease_,
              "Time until the messages of a crashed consumer are redelivered, 10s to 10m");
  AddSpanFlag(command_, "--max-lease", &lease_max_,
              "Maximum time to extend a lease; raised to cover --timeout and --later");
  AddSpanFlag(command_, "--later", &later_, "Retry delay after exit code 75");
  AddSpanFlag(command_, "--backoff", &backoff_, "Initial retry delay; doubles with each failure");
  AddSpanFlag(command_, "--grace", &grace_,
              "On shutdown, time for commands to finish before SIGTERM, and again before SIGKILL");
  command_
      ->add_option("--timeout", timeout_, "Stop a command after this time and retry its message")
      ->type_name("DURATION");
}

StatusOr<consumer::HandlerSettings> ConsumeCommand::Settings(Duration later) const {
  consumer::HandlerSettings settings{.workers = workers_, .max_attempts = attempts_max_};
  if (!dead_letter_.empty()) settings.dead_letter = names_.Topic(dead_letter_);
  if (!topic_.empty()) settings.topic = names_.Topic(topic_);
  settings.messages_max =
      messages_max_.value_or(std::max(settings.messages_max, static_cast<std::int64_t>(workers_)));
  settings.log_failures = true;
  SLUICE_ASSIGN_OR_RETURN(settings.backoff, ParseSpan("backoff", backoff_));
  SLUICE_ASSIGN_OR_RETURN(settings.lease, ParseSpan("lease", lease_));
  SLUICE_ASSIGN_OR_RETURN(settings.lease_max, ParseSpan("max-lease", lease_max_));
  settings.lease_max = std::max(settings.lease_max, later);
  if (!timeout_.empty()) {
    SLUICE_ASSIGN_OR_RETURN(settings.timeout, ParseSpan("timeout", timeout_));
    settings.lease_max = std::max(settings.lease_max, settings.timeout + settings.lease);
  }
  return settings;
}

CommandResult ConsumeCommand::Run() const {
  SLUICE_RETURN_IF_ERROR(CheckProgram(words_.front()));
  Program program{.words = words_};
  SLUICE_ASSIGN_OR_RETURN(program.grace, ParseSpan("grace", grace_));
  SLUICE_ASSIGN_OR_RETURN(const Duration later, ParseSpan("later", later_));
  SLUICE_ASSIGN_OR_RETURN(consumer::HandlerSettings settings, Settings(later));
  SLUICE_ASSIGN_OR_RETURN(const std::string url, BaseUrl(server_));
  SLUICE_ASSIGN_OR_RETURN(gcp::ServiceOptions service, gcp::ParseServiceAddress("--server", url));
  SLUICE_RETURN_IF_ERROR(CheckClientToken(service));
  SLUICE_RETURN_IF_ERROR(RunConsumer(consumer::PubSub({.service = std::move(service)}),
                                     names_.Subscription(subscription_), program, later,
                                     std::move(settings)));
  return ExitCode::kOk;
}

}  // namespace sluice::cli
