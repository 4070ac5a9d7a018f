// SPDX-License-Identifier: Apache-2.0
#include "admin/overview/overview.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "admin/explain/messages.h"
#include "admin/explain/queue.h"
#include "admin/explain/queue_status.h"
#include "base/text.h"
#include "base/value_text.h"
#include "responses/overview.h"

namespace sluice::admin {
namespace {

using RowKind = OverviewRequest::Kind;
using Order = OverviewRequest::Order;
using core::SubscriptionStats;
using engine::NamedStats;

constexpr std::string_view kKinds = "queues|subscriptions";
constexpr std::string_view kOrders = "name|backlog|oldest|rate|dead_letters|status";
constexpr std::size_t kProjectsMax = 1000;
constexpr std::size_t kLossesListedMax = 20;
constexpr std::size_t kSourcesMax = 10;  // subscriptions whose dead letters one row holds
constexpr std::size_t kPeeksMax = 20;    // for each request, since each reads from disk

const std::string& ProjectOf(const NamedStats& row) { return row.name.location.project; }
const std::string& ProjectOf(const SubscriptionStats& row) { return row.name.project; }
const std::string& IdOf(const NamedStats& row) { return row.name.queue_id; }
const std::string& IdOf(const SubscriptionStats& row) { return row.name.id; }

/// Rows with a smaller rank come first; an unknown time comes last.
using Rank = std::uint64_t;

Rank RankOf(const std::optional<Time>& time) {
  return time ? static_cast<Rank>(ToMicros(*time)) : std::numeric_limits<Rank>::max();
}

/// What needs attention although it does not change the status, the most urgent first.
struct Concerns {
  bool has_stuck_key = false;
  bool holds_dead_letters = false;
  bool is_filter_unmatched = false;
};

/// Orders by status, then by concerns, and then by backlog.
Rank RankOf(QueueStatus status, const Concerns& concerns, std::uint64_t backlog) {
  constexpr int kBacklogBits = 53;  // shards of the last release have the status at bit 56
  if (status == QueueStatus::kStalled) status = QueueStatus::kFailing;
  if (status == QueueStatus::kNoTopic) status = QueueStatus::kThrottled;
  auto rank = static_cast<Rank>(status);
  for (const bool applies :
       {concerns.has_stuck_key, concerns.holds_dead_letters, concerns.is_filter_unmatched})
    rank = rank << 1 | (applies ? 0 : 1);
  return rank << kBacklogBits | (~backlog & ((Rank{1} << kBacklogBits) - 1));
}

Rank RankOf(Order order, const NamedStats& row, Time now) {
  switch (order) {
    case Order::kName:
      break;
    case Order::kBacklog:
      return ~row.stats.task_count;
    case Order::kOldest:
      return RankOf(row.stats.next_schedule_time);
    case Order::kRate:
      return ~row.stats.executed_last_minute;
    case Order::kDeadLetters:
      return ~row.stats.dead_letter_count;
    case Order::kStatus:
      return RankOf(StatusOfQueue(row.state, row.stats, now),
                    {.has_stuck_key = row.stats.keys.troubled > 0,
                     .holds_dead_letters = row.stats.dead_letter_count > 0},
                    row.stats.task_count);
  }
  return 0;
}

/// The topics to which subscriptions send dead letters.
using LetterTopics = std::set<TopicName>;

/// Duplicates do not count.
bool HoldsDeadLetters(const SubscriptionStats& row, const LetterTopics& topics) {
  return row.backlog > row.duplicate_letters &&
         (row.has_dead_letters || topics.contains(row.topic));
}

Rank RankOf(Order order, const SubscriptionStats& row, const LetterTopics& topics) {
  if (order == Order::kStatus) {
    return RankOf(StatusOfSubscription(row.troubles),
                  {.has_stuck_key = row.troubles.is_key_blocked,
                   .holds_dead_letters = HoldsDeadLetters(row, topics),
                   .is_filter_unmatched = row.troubles.is_filter_unmatched},
                  row.backlog);
  }
  if (order == Order::kBacklog) return ~row.backlog;
  return order == Order::kOldest ? RankOf(row.oldest_unacked) : 0;
}

/// The rows on the requested page, and totals over all matching rows.
template <typename Row>
struct Selection {
  std::vector<const Row*> page;
  std::vector<Rank> ranks;  // of the page, if the request asks for them
  std::size_t count = 0;
  std::vector<std::string> projects;
};

/// `context` is what RankOf needs besides the row.
template <typename Row, typename Context, typename Visit>
Selection<Row> Select(const OverviewRequest& request, const std::vector<Row>& rows,
                      const Context& context, const Visit& is_wanted) {
  Selection<Row> selection;
  // Rows are in name order, so comparing their addresses breaks ties by name.
  std::vector<std::pair<Rank, const Row*>> wanted;
  const std::string* last_project = nullptr;
  for (const Row& row : rows) {
    const std::string& project = ProjectOf(row);
    // Filter first: the caller may have no role on other projects.
    if (!request.project.empty() && request.project != project) continue;
    if ((last_project == nullptr || *last_project != project) &&
        selection.projects.size() < kProjectsMax) {
      selection.projects.push_back(project);
    }
    last_project = &project;
    if (!request.filter.Matches(IdOf(row))) continue;
    if (is_wanted(row)) wanted.emplace_back(RankOf(request.order, row, context), &row);
  }
  selection.count = wanted.size();
  const std::size_t begin = std::min(request.offset, wanted.size());
  const std::size_t end = std::min(begin + request.page_size, wanted.size());
  std::partial_sort(wanted.begin(), wanted.begin() + static_cast<std::ptrdiff_t>(end),
                    wanted.end());
  for (std::size_t i = begin; i < end; ++i) {
    selection.page.push_back(wanted[i].second);
    if (request.has_ranks) selection.ranks.push_back(wanted[i].first);
  }
  return selection;
}

std::string NamePrefixOf(const OverviewRequest& request) {
  return request.project.empty() ? "" : "projects/" + request.project + "/";
}

std::vector<responses::Loss> LossesOf(const OverviewRequest& request,
                                      const telemetry::RemovalLog& removals) {
  const std::string prefix = NamePrefixOf(request);
  std::vector<responses::Loss> losses;
  for (const auto& [removal, last_time] : removals.RecentLosses()) {
    const core::RemovalDescription cause = core::DescribeRemoval(removal.cause);
    const bool is_of_queue =
        cause.kind == core::WorkKind::kTask || cause.kind == core::WorkKind::kDeadLetter;
    if (is_of_queue != (request.kind == RowKind::kQueues) || !removal.resource.starts_with(prefix))
      continue;
    losses.push_back({.resource = removal.resource,
                      .kind = std::string(cause.kind_name()),
                      .reason = std::string(cause.reason),
                      .count = removal.count,
                      .last_time = TimeText(last_time)});
    if (cause.kind == core::WorkKind::kTask)
      losses.back().redriven = std::min(removal.count, removal.redriven);
    if (losses.size() == kLossesListedMax) break;
  }
  return losses;
}

/// Adds the redrives of the queues that exist to those of deleted queues with the same name.
void AddRedrives(const std::vector<NamedStats>& queues, std::vector<responses::Loss>* losses) {
  const core::RemovalDescription expiry = core::DescribeRemoval(core::RemovalCause::kTaskExpired);
  for (responses::Loss& loss : *losses) {
    if (!loss.redriven) continue;
    const StatusOr<QueueName> name = QueueName::Parse(loss.resource);
    const auto queue =
        name.ok() ? std::ranges::find(queues, *name, &NamedStats::name) : queues.end();
    if (queue == queues.end()) continue;  // it has been deleted
    const core::ActivityStats& activity = queue->stats.activity;
    const core::RedriveCount& redrives =
        loss.reason == expiry.reason ? activity.expired_redrives : activity.exhausted_redrives;
    loss.redriven = std::min(loss.count, *loss.redriven + redrives.count());
  }
}

std::vector<responses::SpaceHolder> SpaceOf(const OverviewRequest& request,
                                            const engine::SpaceUse& use) {
  using Kind = engine::SpaceHolder::Kind;
  const std::string prefix = NamePrefixOf(request);
  std::vector<responses::SpaceHolder> rows;
  for (const engine::SpaceHolder& holder : use.holders) {
    const bool is_topic = holder.kind == Kind::kTopic;
    if (is_topic == (request.kind == RowKind::kQueues) || !holder.resource.starts_with(prefix))
      continue;
    rows.push_back({.kind = "history", .bytes = holder.bytes});
    if (holder.kind == Kind::kHistory) continue;
    rows.back().kind = is_topic ? "topic" : "queue";
    rows.back().resource = holder.resource;
    if (!holder.held_by.empty() && holder.held_by.starts_with(prefix))
      rows.back().held_by = holder.held_by;
  }
  return rows;
}

/// Sets the fields that both kinds of overview have.
template <typename Row, typename Page>
void SetHead(const OverviewRequest& request, Selection<Row>& selection,
             const engine::Engine& engine, const telemetry::RemovalLog* removals, Page* page) {
  page->now = TimeText(engine.now());
  page->space = SpaceOf(request, engine.Metrics().space);
  page->count = selection.count;
  page->projects = std::move(selection.projects);
  if (removals != nullptr) page->losses = LossesOf(request, *removals);
  const std::size_t end = request.offset + selection.page.size();
  if (end < selection.count) page->next_page_token = std::to_string(end);
}

template <typename Row>
void SetRank(const OverviewRequest& request, const std::vector<Rank>& ranks, std::size_t index,
             Row* row) {
  if (!request.has_ranks) return;
  row->rank = ranks[index];
  row->position = request.offset + index;
}

LetterTopics DeadLetterTopics(const std::vector<SubscriptionStats>& rows) {
  LetterTopics topics;
  for (const SubscriptionStats& row : rows) {
    if (row.dead_letter_topic) topics.insert(*row.dead_letter_topic);
  }
  return topics;
}

std::vector<std::string> SourceNames(const core::SubscriptionExplanation& holder) {
  std::vector<std::string> names;
  for (const SubscriptionName& name : holder.dead_letter_sources) {
    if (names.size() < kSourcesMax) names.push_back(name.ToString());
  }
  return names;
}

/// Commands that find out whether backlogs from before a restart begin with a dead letter.
std::vector<engine::Command> PeeksAtUnknownBacklogs(const OverviewRequest& request,
                                                    const std::vector<SubscriptionStats>& rows) {
  std::vector<engine::Command> peeks;
  if (!request.has_dead_letters && request.order != Order::kStatus) return peeks;
  for (const SubscriptionStats& row : rows) {
    if (peeks.size() == kPeeksMax) break;
    if (row.is_oldest_unknown && (request.project.empty() || request.project == ProjectOf(row)))
      peeks.emplace_back(engine::MessageCommand(engine::PeekMessages{row.name, 0, 1}));
  }
  return peeks;
}

template <typename Choice>
Status ReadChoice(const char* key, const std::optional<std::string>& field,
                  std::string_view choices, Choice* out) {
  if (!field || field->empty()) return absl::OkStatus();
  const StatusOr<std::size_t> index = ParseChoice(*field, choices);
  if (!index.ok()) return InvalidArgument("{}: {}", key, Message(index.status()));
  *out = static_cast<Choice>(*index);
  return absl::OkStatus();
}

}  // namespace

StatusOr<OverviewRequest> OverviewRequest::Parse(std::string_view body) {
  requests::GetOverview fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  return FromFields(fields);
}

StatusOr<OverviewRequest> OverviewRequest::FromFields(const requests::GetOverview& fields) {
  OverviewRequest request;
  SLUICE_RETURN_IF_ERROR(ReadChoice("kind", fields.kind, kKinds, &request.kind));
  SLUICE_RETURN_IF_ERROR(ReadChoice("order_by", fields.order_by, kOrders, &request.order));
  if (request.kind == RowKind::kSubscriptions &&
      (request.order == Order::kRate || request.order == Order::kDeadLetters)) {
    return InvalidArgument(
        "order_by: subscriptions are ordered by name, backlog, oldest or status");
  }
  request.project = fields.project.value_or("");
  const std::string filter = fields.filter.value_or("");
  request.filter = TextFilter(filter.substr(filter.rfind('/') + 1));
  request.has_dead_letters = fields.has_dead_letters.value_or(false);
  request.allows_partial = fields.allow_partial.value_or(false);
  SLUICE_ASSIGN_OR_RETURN(request.page_size,
                          PageSize(fields.page_size, kOverviewPageDefault, kOverviewPageMax));
  const std::string token = fields.page_token.value_or("");
  if (!token.empty()) {
    const auto offset = ParseNumber<std::uint32_t>(token);
    if (!offset) {
      return InvalidArgument("page_token: \"{}\" was not issued by this server", token);
    }
    request.offset = *offset;
  }
  return request;
}

AsyncResponse Overview::Show(Steps& steps, std::string_view body, ResponseAccess responses,
                             MessageAccess subscription_access, bool has_ranks) {
  SLUICE_CO_ASSIGN_OR_RETURN(OverviewRequest request, OverviewRequest::Parse(body));
  request.responses = responses;
  request.subscription_access = std::move(subscription_access);
  request.has_ranks = has_ranks;
  if (request.kind == RowKind::kQueues) {
    SLUICE_CO_ASSIGN_OR_RETURN(const auto queues, co_await queues_.Read(steps));
    co_return co_await ShowQueues(steps, request, *queues);
  }
  SLUICE_CO_ASSIGN_OR_RETURN(auto rows, co_await subscriptions_.Read(steps));
  // Reading the oldest message of a backlog shows whether that backlog holds dead letters.
  if (std::vector<engine::Command> peeks = PeeksAtUnknownBacklogs(request, *rows); !peeks.empty()) {
    co_await steps.RunAll(std::move(peeks));
    SLUICE_CO_ASSIGN_OR_RETURN(rows, co_await subscriptions_.Read(steps));
  }
  co_return co_await ShowSubscriptions(steps, request, *rows);
}

AsyncOr<std::set<std::string>> Overview::ListProjects(Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(const auto queues, co_await queues_.Read(steps));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto subscriptions, co_await subscriptions_.Read(steps));
  SLUICE_CO_ASSIGN_OR_RETURN(
      const auto jobs, co_await steps.Run<std::vector<core::Job>>(engine::OneJobPerLocation("")));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto topics, co_await steps.Run<std::vector<core::Topic>>(
                                                    engine::ListTopics{"", "", SIZE_MAX}));
  std::set<std::string> projects;
  for (const NamedStats& row : *queues) projects.insert(ProjectOf(row));
  for (const SubscriptionStats& row : *subscriptions) projects.insert(ProjectOf(row));
  for (const core::Topic& topic : topics) projects.insert(topic.name.project);
  for (const core::Job& job : jobs) projects.insert(JobName::Parse(job.name)->location.project);
  co_return projects;
}

AsyncResponse Overview::ShowQueues(Steps& steps, const OverviewRequest& request,
                                   const std::vector<NamedStats>& rows) {
  responses::QueueOverview page;
  Selection<NamedStats> selection =
      Select(request, rows, engine_.now(), [&](const NamedStats& row) {
        if (request.has_dead_letters && row.stats.dead_letter_count == 0) return false;
        page.tasks += row.stats.task_count;
        page.in_flight += row.stats.in_flight;
        page.executed_last_minute += row.stats.executed_last_minute;
        page.dead_letters += row.stats.dead_letter_count;
        return true;
      });
  SetHead(request, selection, engine_, removals_, &page);
  AddRedrives(rows, &page.losses);
  std::vector<engine::Command> commands;
  commands.reserve(selection.page.size());
  for (const NamedStats* row : selection.page) commands.emplace_back(engine::GetQueue{row->name});
  const Replies replies = co_await steps.RunAll(std::move(commands));
  for (std::size_t i = 0; i < replies.size(); ++i) {
    if (!replies[i].ok()) continue;  // deleted meanwhile
    page.queues.push_back(QueueResponse(std::get<core::Queue>(*replies[i]),
                                        selection.page[i]->stats, steps.now(), request.responses));
    SetRank(request, selection.ranks, i, &page.queues.back());
  }
  co_return OkResponse(page);
}

AsyncResponse Overview::ShowSubscriptions(Steps& steps, const OverviewRequest& request,
                                          const std::vector<SubscriptionStats>& rows) {
  const LetterTopics topics = DeadLetterTopics(rows);
  responses::SubscriptionOverview page;
  Selection<SubscriptionStats> selection =
      Select(request, rows, topics, [&](const SubscriptionStats& row) {
        if (request.has_dead_letters && !HoldsDeadLetters(row, topics)) return false;
        page.backlog += row.backlog;
        page.leased += row.leased;
        if (row.duplicate_letters > 0)
          page.duplicate_dead_letters =
              page.duplicate_dead_letters.value_or(0) + row.duplicate_letters;
        return true;
      });
  SetHead(request, selection, engine_, removals_, &page);
  std::vector<engine::Command> commands;
  commands.reserve(selection.page.size());
  for (const SubscriptionStats* row : selection.page)
    commands.emplace_back(engine::ExplainSubscription{row->name, {}});
  const Replies replies = co_await steps.RunAll(std::move(commands));
  for (std::size_t i = 0; i < replies.size(); ++i) {
    if (!replies[i].ok()) continue;  // deleted meanwhile
    const auto& explanation =
        std::get<core::SubscriptionExplanation>(std::get<engine::MessageResult>(*replies[i]));
    responses::Subscription row =
        SubscriptionResponse(explanation, steps.now(), request.subscription_access);
    row.receivers.reset();
    const SubscriptionStats& stats = *selection.page[i];
    if (stats.has_dead_letters || topics.contains(stats.topic))
      row.dead_letters_of = SourceNames(explanation);
    SetRank(request, selection.ranks, i, &row);
    page.subscriptions.push_back(std::move(row));
  }
  co_return OkResponse(page);
}

}  // namespace sluice::admin
