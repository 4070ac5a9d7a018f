// SPDX-License-Identifier: Apache-2.0
#include "config/plan/plan_text.h"

#include <cstddef>
#include <map>

#include "base/counted.h"
#include "base/printable.h"

namespace sluice::config {
namespace {

std::string HeadingOf(const PlanStep& step) {
  switch (step.action) {
    case PlanStep::Action::kNone:
      return step.differences.empty() ? "" : fmt::format("= keep    {}\n", step.name);
    case PlanStep::Action::kRemember:
      return "";
    case PlanStep::Action::kCreate:
      return fmt::format("+ create  {}\n", step.name);
    case PlanStep::Action::kChange:
      return fmt::format("~ change  {}\n", step.name);
    case PlanStep::Action::kRename:
      return fmt::format("> rename  {} to {}\n", step.old_name,
                         step.name.substr(step.name.rfind('/') + 1));
    case PlanStep::Action::kDelete:
      return fmt::format("- delete  {}\n", step.name);
    case PlanStep::Action::kLeave:
      return fmt::format("? keep    {}\n    {}\n", step.name, WhyLeft(step));
    case PlanStep::Action::kRefuse:
      break;
  }
  return fmt::format("! refuse  {}\n    {}\n", step.name, Printable(step.RefusalReason()));
}

}  // namespace

std::string PlanText(const Plan& plan) {
  using enum PlanStep::Action;
  std::string text;
  std::map<PlanStep::Action, std::size_t> counts;
  for (const PlanStep& step : plan) {
    ++counts[step.action];
    text += HeadingOf(step);
    if (step.action == kRefuse) continue;
    for (const std::string& each : step.changes) text += fmt::format("    {}\n", Printable(each));
    for (const std::string& each : step.differences)
      text += fmt::format("    stays: {}\n", Printable(each));
  }
  return text +
         fmt::format("plan: {} to create, {} to change, {} to rename, {} to delete, {} refused\n",
                     counts[kCreate], counts[kChange], counts[kRename], counts[kDelete],
                     counts[kRefuse]);
}

std::string WhyLeft(const PlanStep& step) {
  return fmt::format("it has left the file, and stays{} until you delete it",
                     step.backlog
                         ? fmt::format(" with its backlog of {}", Counted(*step.backlog, "message"))
                         : "");
}

std::string QueueSummary(const Plan& plan) {
  using enum PlanStep::Action;
  std::map<PlanStep::Action, std::size_t> counts;
  for (const PlanStep& step : plan) {
    if (step.kind == PlanStep::Kind::kQueue && (step.refusal.ok() || !step.is_optional))
      ++counts[step.action];
  }
  std::string text = fmt::format("{} created, {} updated, {} unchanged", counts[kCreate],
                                 counts[kChange], counts[kNone]);
  if (counts[kRefuse] > 0) text += fmt::format(", {} failed", counts[kRefuse]);
  return text;
}

}  // namespace sluice::config
