// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/selection_flags.h"

#include "absl/strings/ascii.h"
#include "base/names.h"
#include "cli/common/flags.h"
#include "sluice/status.h"

namespace sluice::cli {

void SelectionFlags::AddTo(CLI::App* command, std::string_view event) {
  const auto add = [command](const char* name, std::string* value, const char* type,
                             const std::string& help) {
    command->add_option(name, *value, help)->type_name(type)->check(CheckNotEmpty);
  };
  command->add_option("QUEUE", queue_, "The queue's ID or full name")->required();
  AddKeyFilter(command, &key_);
  add("--from", &from_, "TIME",
      fmt::format("Only tasks that {} at or after this time, or this duration before now", event));
  add("--before", &before_, "TIME", fmt::format("Only tasks that {} before this time", event));
  names_.AddLocationOptions(command);
}

void SelectionFlags::AddOutcomeTo(CLI::App* command, const char* help) {
  command->add_option("--outcome", outcome_, help)->type_name("OUTCOME")->check(CheckNotEmpty);
}

StatusOr<requests::ListHistory> SelectionFlags::Request() const {
  const std::string queue = names_.Queue(queue_);
  SLUICE_RETURN_IF_ERROR(QueueName::Parse(queue).status());
  requests::ListHistory request{.queue = queue};
  if (!key_.empty()) request.key = key_;
  if (!outcome_.empty()) request.outcome = absl::AsciiStrToUpper(outcome_);
  if (!from_.empty()) {
    SLUICE_ASSIGN_OR_RETURN(request.from, ParseMoment("from", from_));
  }
  if (!before_.empty()) {
    SLUICE_ASSIGN_OR_RETURN(request.before, ParseMoment("before", before_));
  }
  return request;
}

}  // namespace sluice::cli
