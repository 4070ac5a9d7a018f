// SPDX-License-Identifier: Apache-2.0

// `sluice publish` and `sluice pull`, through the APIs of a running server.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/escaping.h"
#include "base/counted.h"
#include "base/json_codec.h"
#include "base/message_names.h"
#include "base/printable.h"
#include "base/value_text.h"
#include "cli/common/admin_client.h"
#include "cli/common/display.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/input_data.h"
#include "cli/common/input_lines.h"
#include "cli/common/output.h"
#include "cli/common/short_names.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/commands.h"
#include "cli/remote/public_api.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

// The service's limits are 1000 messages and 10 MB a request.
constexpr std::size_t kBatchCountMax = 1000;
// As JSON. Up to 1 MiB, a request passes nginx's default limit.
constexpr std::size_t kBatchBytesMax = 1'000'000;
// A refused batch above this size is split, because limits.publish_bytes_max may have been lowered.
constexpr std::size_t kUnsplitBytesMax = 64 << 10;
// A batch that is not full leaves once the input pauses, or its first line has waited long enough.
constexpr Duration kInputPause = absl::Milliseconds(5);
constexpr Duration kFirstLineWaitMax = absl::Milliseconds(50);
constexpr std::size_t kMessageBytesMax = std::size_t{10} << 20;
// Above this size, `pull` prints its output although it has not yet returned the messages.
constexpr std::size_t kHeldOutputBytesMax = std::size_t{64} << 20;

/// Publishes messages in batches and prints their ids. One call at a time keeps them in order.
class Publisher {
 public:
  /// `common` has the fields that all messages share.
  Publisher(const PublicApi* service, std::string topic, Json common, bool is_json)
      : service_(*service),
        topic_(std::move(topic)),
        common_(std::move(common)),
        is_json_(is_json) {}

  Status Add(std::string_view data) {
    Json message = common_;
    message["data"] = absl::Base64Escape({data.data(), data.size()});
    return AddEncoded(std::move(message));
  }

  /// How long the batch may wait for another message.
  [[nodiscard]] Duration FlushDelay() const {
    const Duration waited = absl::FromChrono(std::chrono::steady_clock::now() - begun_at_);
    return std::min(kInputPause, kFirstLineWaitMax - waited);
  }

  Status Flush() {
    if (batch_.empty()) return absl::OkStatus();
    const std::size_t bytes = std::exchange(bytes_, 0);
    Json request = {{"messages", std::exchange(batch_, Json::array())}};
    const StatusOr<Json> published =
        service_.Call(topic_, "publish", request, PublicApi::kPublished);
    Json& messages = request["messages"];
    // The server has published nothing of a request that it calls invalid.
    const bool may_be_too_large =
        IsTooLargeForProxy(published.status()) ||
        (absl::IsInvalidArgument(published.status()) && bytes > kUnsplitBytesMax);
    if (may_be_too_large && messages.size() > 1) {
      bytes_max_ = bytes / 2;
      for (Json& message : messages) SLUICE_RETURN_IF_ERROR(AddEncoded(std::move(message)));
      return Flush();
    }
    if (!published.ok()) {
      return WithMessage(
          published.status(),
          fmt::format("{} ({} {} published)", Message(published.status()),
                      Counted(published_, "message"), published_ == 1 ? "was" : "were"));
    }
    for (const Json& id : published->value("messageIds", Json::array())) {
      if (is_json_) PrintJson({{"messageId", id}});
      if (!is_json_) PrintLine("{}", id.get<std::string>());
      ++published_;
    }
    FlushOutput();  // so that the ids show how far an interrupted command got
    return absl::OkStatus();
  }

 private:
  Status AddEncoded(Json message) {
    const std::size_t bytes = message["data"].get_ref<const std::string&>().size() + shared_bytes_;
    if (batch_.size() == kBatchCountMax || bytes_ + bytes > bytes_max_)
      SLUICE_RETURN_IF_ERROR(Flush());
    if (batch_.empty()) begun_at_ = std::chrono::steady_clock::now();
    batch_.push_back(std::move(message));
    bytes_ += bytes;
    return absl::OkStatus();
  }

  const PublicApi& service_;
  const std::string topic_;
  const Json common_;
  // Attributes and ordering key count towards the request's limit, once per message.
  const std::size_t shared_bytes_ = SerializeJsonLossy(common_).size() + sizeof(R"("data":"",)");
  const bool is_json_;
  Json batch_ = Json::array();
  std::size_t bytes_ = 0;
  std::size_t bytes_max_ = kBatchBytesMax;
  env::MonotonicTime begun_at_;  // when the batch got its first message
  std::uint64_t published_ = 0;
};

void WarnOfInvalidUtf8(std::size_t line) {
  PrintError(
      "warning: line {} of standard input is not UTF-8 (Latin-1?); such lines are published "
      "unchanged",
      line);
}

Status PublishAll(const std::vector<std::string>& messages, bool reads_lines,
                  Publisher* publisher) {
  if (reads_lines) {
    Status read =
        ReadInputLines({.line_bytes_max = kMessageBytesMax,
                        .take = [&](std::string_view line) { return publisher->Add(line); },
                        .flush = [&] { return publisher->Flush(); },
                        .flush_delay = [&] { return publisher->FlushDelay(); },
                        .on_invalid_utf8 = WarnOfInvalidUtf8});
    SLUICE_RETURN_IF_ERROR(publisher->Flush());  // the lines before one that could not be read
    return read;
  }
  for (const std::string& message : messages) SLUICE_RETURN_IF_ERROR(publisher->Add(message));
  return publisher->Flush();
}

/// Reads all files first, so that a mistyped name publishes nothing.
StatusOr<std::vector<std::string>> ReadMessageFiles(const std::vector<std::string>& files) {
  if (std::ranges::count(files, "-") > 1) return InvalidArgument("--file - is given twice");
  std::vector<std::string> contents;
  for (const std::string& file : files) {
    SLUICE_ASSIGN_OR_RETURN(contents.emplace_back(), ReadInputData(file, kMessageBytesMax));
  }
  return contents;
}

/// The line that `pull` prints for a message.
std::string PulledLine(const Json& received, bool is_json) {
  if (is_json) return PrintableJson(SerializeJsonLossy(received)) + "\n";
  const Json message = received.value("message", Json::object());
  return fmt::format("{:<19} {}{}\n", Printable(message.value("messageId", "")),
                     Printable(DataText(message.value("data", ""))),
                     Printable(AttributesText(message.value("attributes", Attributes()))));
}

/// The message in the format of a pull, but without a lease.
Json AsPulled(const responses::Message& peeked) {
  Json message = {{"messageId", peeked.message_id}};
  const auto add = [&message](const char* name, const auto& value) {
    if (value && !value->empty()) message[name] = *value;
  };
  if (const StatusOr<Time> time = ParseTime(peeked.publish_time.value_or("")); time.ok()) {
    message["publishTime"] = PortableTimeText(*time);
  }
  add("data", peeked.data);
  add("orderingKey", peeked.ordering_key);
  add("attributes", peeked.attributes);
  return {{"message", std::move(message)}};
}

/// Makes the messages available to other receivers immediately.
Status Nack(const PublicApi& service, const std::string& subscription, const Json& ids) {
  for (std::size_t begin = 0; begin < ids.size(); begin += kBatchCountMax) {
    const auto first = ids.begin() + static_cast<std::ptrdiff_t>(begin);
    const auto count = std::min(kBatchCountMax, ids.size() - begin);
    const Json part(Json::array_t(first, first + static_cast<std::ptrdiff_t>(count)));
    Status status = service
                        .Call(subscription, "modifyAckDeadline",
                              {{"ackIds", part}, {"ackDeadlineSeconds", 0}}, PublicApi::kEmpty)
                        .status();
    // With exactly-once delivery, an expired lease causes one of these errors. Its message is
    // available already, and the server still returns the other messages.
    if (absl::IsFailedPrecondition(status) || absl::IsInvalidArgument(status)) continue;
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

/// Returns the next messages, or an empty array if none are available.
StatusOr<Json> PullPage(const PublicApi& service, const std::string& subscription,
                        std::uint64_t count_max) {
  SLUICE_ASSIGN_OR_RETURN(
      const Json pulled,
      service.Call(subscription, "pull",
                   {{"maxMessages", std::min(count_max, kPageMax)}, {"returnImmediately", true}},
                   PublicApi::kPulled));
  return pulled.value("receivedMessages", Json::array());
}

class PublishCommand {
 public:
  void AddTo(Registry& registry);

 private:
  CommandResult Run() const;
  [[nodiscard]] StatusOr<nlohmann::json> Attributes() const;

  std::string server_;
  ShortNames names_;
  std::string topic_;
  std::vector<std::string> messages_;
  std::vector<std::string> files_;
  std::vector<std::string> attributes_;  // NAME=VALUE
  std::string ordering_key_;
  bool is_json_ = false;
};

void PublishCommand::AddTo(Registry& registry) {
  CLI::App* const command = OnlyReportsItsWork(
      registry.Add("publish", "Publish messages and print their IDs.", this, &PublishCommand::Run));
  command->add_option("TOPIC", topic_, "The topic's ID or full name")->required();
  CLI::Option* const data = command->add_option(
      "MESSAGE", messages_, "Message data, or - to publish each line of standard input");
  command
      ->add_option("--file", files_,
                   "Publish this file as one message; use - for standard input. Repeatable")
      ->type_name("FILE")
      ->allow_extra_args(false)
      ->excludes(data);
  command->add_option("--attribute", attributes_, "NAME=VALUE, added to each message; repeatable")
      ->allow_extra_args(false);
  command->add_option(
      "--ordering-key", ordering_key_,
      "Messages with the same key are delivered in order if the subscription enables it");
  AddJsonFlag(command, &is_json_);
  names_.AddProjectOption(command);
  AddServerOption(command, &server_);
}

StatusOr<Json> PublishCommand::Attributes() const {
  Json attributes = Json::object();
  for (const std::string& each : attributes_) {
    const std::size_t sign = each.find('=');
    if (sign == 0 || sign == std::string::npos) {
      return InvalidArgument("--attribute {}: expected NAME=VALUE", each);
    }
    attributes[each.substr(0, sign)] = each.substr(sign + 1);
  }
  return attributes;
}

CommandResult PublishCommand::Run() const {
  SLUICE_ASSIGN_OR_RETURN(const TopicName topic, TopicName::Parse(names_.Topic(topic_)));
  SLUICE_ASSIGN_OR_RETURN(const Json attributes, Attributes());
  if (messages_.empty() && files_.empty()) return InvalidArgument("MESSAGE or --file is required");
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> contents, ReadMessageFiles(files_));
  Json common = Json::object();
  if (!attributes.empty()) common["attributes"] = attributes;
  if (!ordering_key_.empty()) common["orderingKey"] = ordering_key_;
  const PublicApi service(server_, PublicApi::kPubsub);
  Publisher publisher(&service, topic.ToString(), std::move(common), is_json_);
  SLUICE_RETURN_IF_ERROR(PublishAll(files_.empty() ? messages_ : contents,
                                    messages_ == std::vector<std::string>{"-"}, &publisher));
  return ExitCode::kOk;
}

class PullCommand {
 public:
  void AddTo(Registry& registry);

 private:
  CommandResult Run() const;
  /// Peeks. If that is refused, receives and returns the messages where that does them no harm.
  Status Look(const PublicApi& service, const std::string& subscription, std::string* output) const;
  Status PullAndAcknowledge(const PublicApi& service, const std::string& subscription) const;
  /// Leaves its lines in `output`, because leases would expire while a slow reader holds it up. It
  /// extends no lease, since an interrupted command would then hide the messages for longer.
  Status PullAndReturn(const PublicApi& service, const std::string& subscription,
                       std::string* output) const;

  std::string server_;
  ShortNames names_;
  std::string subscription_;
  std::uint64_t count_max_ = 10;
  bool is_acknowledged_ = false;
  bool is_returned_ = false;
  bool is_json_ = false;
};

void PullCommand::AddTo(Registry& registry) {
  CLI::App* const command =
      registry.Add("pull", "Print messages from a subscription. Only --ack and --nack affect them.",
                   this, &PullCommand::Run);
  command->add_option("SUBSCRIPTION", subscription_, "The subscription's ID or full name")
      ->required();
  command->add_option("--limit", count_max_, "Maximum number of messages")
      ->check(&CheckCount)
      ->capture_default_str();
  command->add_flag("--ack", is_acknowledged_, "Acknowledge the messages after printing them");
  command
      ->add_flag("--nack", is_returned_,
                 "Receive the messages and return them, which counts as a failed delivery")
      ->excludes("--ack");
  AddJsonFlag(command, &is_json_);
  names_.AddProjectOption(command);
  AddServerOption(command, &server_);
}

Status PullCommand::Look(const PublicApi& service, const std::string& subscription,
                         std::string* output) const {
  std::uint64_t left = count_max_;
  Status peeked = ListAdmin(
      server_, kPeekMessages, requests::PeekMessages{.subscription = subscription}, &left,
      [this](const responses::Message& each) { PrintText(PulledLine(AsPulled(each), is_json_)); });
  const bool has_printed = left < count_max_;
  if (peeked.ok() || has_printed || absl::IsUnavailable(peeked)) return peeked;
  // The caller may only receive, or the service has no admin API, like Google's.
  const StatusOr<Json> found = service.Get(subscription, "");
  if (!found.ok() && !absl::IsPermissionDenied(found.status())) return found.status();
  if (found.ok() && !found->contains("deadLetterPolicy") && !found->contains("retryPolicy")) {
    return PullAndReturn(service, subscription, output);
  }
  return WithMessage(
      peeked,
      fmt::format("cannot look at the messages: {}. To receive them instead, pass --ack, or "
                  "--nack, which counts as a failed delivery",
                  Message(peeked)));
}

Status PullCommand::PullAndAcknowledge(const PublicApi& service,
                                       const std::string& subscription) const {
  for (std::uint64_t count = 0; count < count_max_;) {
    SLUICE_ASSIGN_OR_RETURN(const Json page, PullPage(service, subscription, count_max_ - count));
    if (page.empty()) break;
    Json ids = Json::array();
    for (const Json& each : page) {
      fmt::print("{}", PulledLine(each, is_json_));
      ids.push_back(each.value("ackId", ""));
    }
    count += page.size();
    // Do not acknowledge messages that could not be written.
    FlushOutput();
    SLUICE_RETURN_IF_ERROR(
        service.Call(subscription, "acknowledge", {{"ackIds", ids}}, PublicApi::kEmpty).status());
  }
  return absl::OkStatus();
}

Status PullCommand::PullAndReturn(const PublicApi& service, const std::string& subscription,
                                  std::string* output) const {
  Json ids = Json::array();
  absl::flat_hash_set<std::string> seen;
  bool has_repeat = false;
  while (seen.size() < count_max_ && !has_repeat) {
    SLUICE_ASSIGN_OR_RETURN(const Json page,
                            PullPage(service, subscription, count_max_ - seen.size()));
    if (page.empty()) break;
    for (const Json& each : page) {
      ids.push_back(each.value("ackId", ""));
      if (seen.insert(ValueText(each, "/message/messageId", "")).second) {
        *output += PulledLine(each, is_json_);
      } else {
        has_repeat = true;
      }
    }
    if (output->size() > kHeldOutputBytesMax) fmt::print("{}", std::exchange(*output, {}));
  }
  SLUICE_RETURN_IF_ERROR(Nack(service, subscription, ids));
  if (has_repeat) {
    fmt::print("{}", std::exchange(*output, {}));
    FlushOutput();  // so that a terminal shows the warning last
    PrintError(
        "warning: stopped after {}, because the acknowledgement deadline has passed and messages "
        "are being delivered again; to see more, use `sluice subscriptions peek`",
        Counted(seen.size(), "message"));
  }
  return absl::OkStatus();
}

CommandResult PullCommand::Run() const {
  SLUICE_ASSIGN_OR_RETURN(const SubscriptionName subscription,
                          SubscriptionName::Parse(names_.Subscription(subscription_)));
  const std::string name = subscription.ToString();
  const PublicApi service(server_, PublicApi::kPubsub);
  std::string output;
  const Status status = is_acknowledged_ ? PullAndAcknowledge(service, name)
                        : is_returned_   ? PullAndReturn(service, name, &output)
                                         : Look(service, name, &output);
  fmt::print("{}", output);
  SLUICE_RETURN_IF_ERROR(status);
  return ExitCode::kOk;
}

}  // namespace

void AddMessageCommands(Registry& registry) {
  registry.Make<PublishCommand>()->AddTo(registry);
  registry.Make<PullCommand>()->AddTo(registry);
}

}  // namespace sluice::cli
