// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/letter_edit_flags.h"

#include <algorithm>
#include <map>

#include "absl/strings/escaping.h"
#include "base/http_headers.h"
#include "base/redact.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/header_flags.h"
#include "cli/remote/moved_target.h"
#include "responses/tasks.h"

namespace sluice::cli {
namespace {

/// `named` has the headers that the edit sets or removes.
Status CheckLetterKeepsCredentials(const responses::DeadLetter& letter, const std::string& url,
                                   const std::vector<std::string>& named) {
  // The URL of an App Engine task is only a path.
  if (letter.url.starts_with('/') || OriginOfTarget(letter.url) == OriginOfTarget(url)) return {};
  if (letter.has_token.value_or(false)) {
    return FailedPrecondition(
        "nothing was changed, because the task's token would go to another host; create a new "
        "task with `sluice tasks create`, and delete the dead letter");
  }
  for (const auto& header : responses::OrEmpty(letter.headers)) {
    const auto is_it = [&](const std::string& name) { return IsSameHeader(name, header.first); };
    if (!IsCredentialHeader(header.first) || std::ranges::any_of(named, is_it)) continue;
    return FailedPrecondition(
        "nothing was changed, because the header {0} would go to another host; set it with "
        "--header '{0}: VALUE', or remove it with --remove-header {0}",
        header.first);
  }
  return {};
}

}  // namespace

void LetterEditFlags::AddTo(CLI::App* command) {
  command->add_option("--url", url_, "Send the one selected task to this URL")->type_name("URL");
  command->add_option("--method", method_, "Send the one selected task with this HTTP method")
      ->type_name("METHOD");
  command
      ->add_option("--header", headers_,
                   "Add or replace a header of the one selected task, as NAME: VALUE; repeatable")
      ->allow_extra_args(false);
  command
      ->add_option("--remove-header", removed_headers_,
                   "Remove a header of the one selected task; repeatable")
      ->type_name("NAME")
      ->allow_extra_args(false);
  body_.AddTo(command);
}

Status LetterEditFlags::Apply(const std::string& server,
                              requests::ChangeDeadLetters* request) const {
  request->url = url_;
  request->method = method_;
  SLUICE_ASSIGN_OR_RETURN(const auto headers, ParseHeaderFlags(headers_));
  if (!headers.empty()) request->headers = headers;
  if (!removed_headers_.empty()) request->remove_headers = removed_headers_;
  SLUICE_ASSIGN_OR_RETURN(const std::optional<std::string> body, body_.Read());
  if (body) request->body = absl::Base64Escape(*body);
  if (!url_ || !request->ids.is_set() || request->ids.json.size() != 1) return {};

  const requests::ListDeadLetters read{
      .queue = request->queue, .ids = request->ids, .view = "FULL"};
  SLUICE_ASSIGN_OR_RETURN(const auto page,
                          PostAdmin<responses::DeadLetterPage>(server, "dead-letters:list", read));
  if (page.dead_letters.empty()) return {};  // the redrive reports that
  std::vector<std::string> named = removed_headers_;
  for (const auto& [name, value] : headers) named.push_back(name);
  return CheckLetterKeepsCredentials(page.dead_letters.front(), *url_, named);
}

}  // namespace sluice::cli
