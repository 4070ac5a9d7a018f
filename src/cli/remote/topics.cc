// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/topics.h"

#include <nlohmann/json.hpp>

#include "base/message_names.h"
#include "cli/common/admin_client.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "cli/remote/public_api.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr SettingFlag kTopicFlags[] = {
    {"message-retention-duration", "messageRetentionDuration", SettingFlag::Kind::kWholeDuration,
     "Retain messages for this time, even if acknowledged"},
};

}  // namespace

void TopicCommands::AddTo(CLI::App* app) {
  command_ = app->add_subcommand("topics", "Create, list, show, update, delete and follow topics.");
  command_->require_subcommand(1);
  create_ = command_->add_subcommand("create", "Create topics.");
  list_ = command_->add_subcommand("list", "List the topics of a project.");
  list_->add_option("PROJECT", project_, "P or projects/P [default: --project]");
  AddLimitOption(list_, &limit_);
  show_ = command_->add_subcommand("show", "Show all settings of a topic.");
  auto* const removal = command_->add_subcommand(
      "delete", "Delete topics. Subscriptions keep their backlogs. This cannot be undone.");
  update_ = command_->add_subcommand("update", "Change the settings of topics.");
  settings_.AddTo(create_, update_, kTopicFlags);
  tail_ = command_->add_subcommand(
      "tail", "Print the latest messages and follow new ones, without consuming them.");
  tail_flags_.AddTo(tail_);
  constexpr const char* kTopic = "T or projects/P/topics/T";
  for (CLI::App* command : {show_, tail_}) {
    command->add_option("TOPIC", topics_, kTopic)->required()->expected(1);
  }
  for (CLI::App* command : {create_, update_, removal}) {
    command->add_option("TOPIC", topics_, fmt::format("{}; one or more", kTopic))->required();
  }
  for (CLI::App* command : {create_, list_, show_, removal, update_, tail_}) {
    AddJsonFlag(command, &is_json_);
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
  if (*create_ || *update_) return CreateOrUpdate(topics);
  if (*tail_) {
    SLUICE_RETURN_IF_ERROR(tail_flags_.Print(server_, topics.front(), is_json_));
    return ExitCode::kOk;
  }
  const PublicApi service(server_, PublicApi::kPubsub);
  if (!*show_) return DeleteNamed(service, topics, is_json_);
  SLUICE_ASSIGN_OR_RETURN(const Json topic, service.Get(topics.front(), ""));
  PrintResource(topic, is_json_);
  return ExitCode::kOk;
}

CommandResult TopicCommands::CreateOrUpdate(const std::vector<std::string>& topics) const {
  SLUICE_ASSIGN_OR_RETURN(const ResourcePatch patch, settings_.Patch(names_));
  const PublicApi service(server_, PublicApi::kPubsub);
  const Json update = {{"topic", patch.resource}, {"updateMask", patch.mask}};
  return ForEachName(topics, [&](const std::string& name) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const Json topic, *create_ ? service.Put(name, patch.resource)
                                                       : service.Patch(name, "", update));
    *create_ ? PrintName(topic, is_json_) : PrintChange(topic, "updated", is_json_);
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
  if (left > 0 && left == limit_) PrintEmptyListHint(server_, project, "topics");
  return ExitCode::kOk;
}

}  // namespace sluice::cli
