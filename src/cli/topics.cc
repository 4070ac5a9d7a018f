// SPDX-License-Identifier: Apache-2.0
#include "cli/topics.h"

#include <nlohmann/json.hpp>

#include "base/message_names.h"
#include "cli/terminal.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

}  // namespace

void TopicCommands::AddTo(CLI::App* app) {
  command_ = app->add_subcommand("topics", "Create, list, show and delete topics.");
  command_->require_subcommand(1);
  create_ = command_->add_subcommand("create", "Create topics.");
  create_
      ->add_option("--message-retention-duration", retention_,
                   "Retain messages for this time, even if acknowledged")
      ->type_name("DURATION");
  list_ = command_->add_subcommand("list", "List the topics of a project.");
  list_->add_option("PROJECT", project_, "P or projects/P [default: --project]");
  AddLimitOption(list_, &limit_);
  show_ = command_->add_subcommand("show", "Show all settings of a topic.");
  auto* const removal = command_->add_subcommand(
      "delete", "Delete topics. Subscriptions keep their backlogs. This cannot be undone.");
  constexpr const char* kTopic = "T or projects/P/topics/T";
  show_->add_option("TOPIC", topics_, kTopic)->required()->expected(1);
  for (CLI::App* command : {create_, removal}) {
    command->add_option("TOPIC", topics_, fmt::format("{}; one or more", kTopic))->required();
  }
  for (CLI::App* command : {create_, list_, show_, removal}) {
    command->add_flag("--json", is_json_, "Print JSON, one object per line");
    names_.AddProjectOption(command);
    AddServerOption(command, &server_);
  }
}

CommandResult TopicCommands::Run() const {
  if (*list_) return List();
  const std::vector<std::string> topics = names_.All(topics_, &ShortNames::Topic);
  // Checks all names before the first call, so that a typo changes nothing.
  for (const std::string& topic : topics) {
    SLUICE_RETURN_IF_ERROR(TopicName::Parse(topic).status());
  }
  if (*create_) return Create(topics);
  const PublicApi service(server_, PublicApi::kPubsub);
  if (!*show_) return DeleteNamed(service, topics, is_json_);
  SLUICE_ASSIGN_OR_RETURN(const Json topic, service.Get(topics.front(), ""));
  PrintResource(topic, is_json_);
  return ExitCode::kOk;
}

CommandResult TopicCommands::Create(const std::vector<std::string>& topics) const {
  Json topic = Json::object();
  if (!retention_.empty()) {
    SLUICE_ASSIGN_OR_RETURN(const std::int64_t retention,
                            ParseSeconds("message-retention-duration", retention_));
    topic["messageRetentionDuration"] = fmt::format("{}s", retention);
  }
  const PublicApi service(server_, PublicApi::kPubsub);
  return ForEachName(topics, [&](const std::string& name) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const Json created, service.Put(name, topic));
    PrintName(created, is_json_);
    return absl::OkStatus();
  });
}

CommandResult TopicCommands::List() const {
  const std::string project = names_.Project(project_);
  SLUICE_RETURN_IF_ERROR(ParseProjectName(project).status());
  std::uint64_t left = limit_;
  Status status = PublicApi(server_, PublicApi::kPubsub)
                      .List(project, "topics", "", &left,
                            [this](const Json& topic) { PrintName(topic, is_json_); });
  if (!status.ok()) return status;
  return ExitCode::kOk;
}

}  // namespace sluice::cli
