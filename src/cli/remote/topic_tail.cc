// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/topic_tail.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "cli/common/display.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/signals.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "env/sleep.h"
#include "env/warnings.h"
#include "sluice/env/system.h"

namespace sluice::cli {
namespace {

constexpr std::uint64_t kTailFirstCount = 10;
constexpr Duration kTailPollInterval = absl::Milliseconds(250);

void PrintTailPage(const responses::TailPage& page, bool is_json, std::uint64_t* left) {
  if (const auto skipped = page.skipped.value_or(std::uint64_t{0}); skipped > 0) {
    PrintError("warning: skipped {} message(s) that are no longer stored", skipped);
  }
  for (const responses::Message& message : page.messages) {
    if (*left == 0) break;
    --*left;
    if (is_json) {
      PrintJson(message);
      continue;
    }
    const std::string key = message.ordering_key.value_or("");
    PrintLine("{:<19} {:<28} {}{}{}", message.message_id, message.publish_time.value_or(""),
              DataText(message.data.value_or("")), AttributesText(message.attributes),
              key.empty() ? "" : fmt::format("  (key {})", key));
  }
  FlushOutput();
}

}  // namespace

void TopicTail::AddTo(CLI::App* tail) {
  tail->add_option("--after", after_,
                   "Start after the message with this ID [default: before the latest ten]")
      ->check(&CheckNotEmpty);
  tail->add_flag("--no-follow", is_single_pass_, "Do not wait for new messages");
  AddSearchOption(tail, &search_, kMessageSearchHelp);
  AddLimitOption(tail, &limit_);
}

Status TopicTail::Print(const std::string& server, const std::string& topic, bool is_json) const {
  const env::SignalHandler signals = HandleSignals();
  requests::TailMessages body{.topic = topic};
  if (!after_.empty()) body.after = after_;
  if (!search_.empty()) body.filter = search_;
  bool has_begun = false;
  std::optional<env::Warnings> outage;
  for (std::uint64_t left = limit_; left > 0 && !signals.stop_requested();) {
    body.page_size =
        static_cast<std::int64_t>(std::min(left, body.after ? kPageMax : kTailFirstCount));
    const auto page = PostAdmin<responses::TailPage>(server, "messages:tail", body);
    if (page.ok()) {
      if (!std::exchange(has_begun, true) && !is_single_pass_) {
        PrintError("following {}; press Ctrl-C to stop", topic);
      }
      outage.reset();
      PrintTailPage(*page, is_json, &left);
      const std::string& next = page->next_after;
      const bool has_advanced = body.after != next;
      body.after = next;
      if (has_advanced && next != page->last_id) continue;
      if (is_single_pass_) break;
    } else if (!has_begun || is_single_pass_ || !absl::IsUnavailable(page.status())) {
      return page.status();
    } else {
      if (!outage) {
        outage.emplace([](std::string_view cause) { PrintError("warning: {}; retrying", cause); });
      }
      outage->Add(Message(page.status()), env::SteadyClock().Now());
    }
    server::CloseKeptConnection();
    env::SleepFor(kTailPollInterval, signals.stop_token());
  }
  return absl::OkStatus();
}

}  // namespace sluice::cli
