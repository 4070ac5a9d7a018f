// SPDX-License-Identifier: Apache-2.0
#pragma once

// The list methods of the task service; included by service_versions.cc only.

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "api/errors.h"
#include "base/codec.h"
#include "front/tasks/engine_call.h"
#include "front/tasks/filter.h"
#include "front/tasks/methods.h"
#include "front/tasks/names.h"
#include "front/tasks/page_token.h"
#include "front/tasks/queue_codec.h"
#include "front/tasks/service.h"
#include "front/tasks/service_queues_inl.h"
#include "sluice/env/clock.h"

namespace sluice::front {
namespace internal {

// The number of queues that are examined for a filtered page, so that a selective filter does not
// block the lane. The next page continues after them.
inline constexpr std::size_t kFilteredScanMax = 2000;

template <typename Api>
Listing ListingOf(const typename Api::ListQueuesRequest& request) {
  static const std::string kMethod = fmt::format("tasks.{}.ListQueues", Api::kVersion);
  return {kMethod, request.parent(), request.filter()};
}

template <typename Api>
Listing ListingOf(const typename Api::ListTasksRequest& request) {
  static const std::string kMethod = fmt::format("tasks.{}.ListTasks", Api::kVersion);
  return {kMethod, request.parent(), {}};
}

struct QueueListing {
  engine::ListQueues command;
  Filter filter;
  ShownFields shown;
  std::size_t page_size = 0;
};

template <typename Api>
StatusOr<QueueListing> DecodeListQueues(const typename Api::ListQueuesRequest& request,
                                        const Compatibility& compatibility, Time now) {
  QueueListing listing;
  SLUICE_ASSIGN_OR_RETURN(listing.command.parent, ReadLocationName(request.parent(), "parent"));
  SLUICE_ASSIGN_OR_RETURN(listing.page_size, PageSize(request.page_size(), kQueuesPageMax));
  SLUICE_ASSIGN_OR_RETURN(
      listing.filter, Filter::Parse(request.filter(), *Api::Queue::descriptor(), compatibility));
  SLUICE_ASSIGN_OR_RETURN(listing.shown, DecodeReadMask<Api>(request));
  SLUICE_ASSIGN_OR_RETURN(listing.command.after_id,
                          ReadPageToken(ListingOf<Api>(request), request.page_token(), now));
  // One more than the page size, to detect whether there is another page.
  listing.command.count_max = listing.page_size + 1;
  if (!listing.filter.matches_everything()) {
    listing.command.count_max = std::max(listing.command.count_max, kFilteredScanMax);
  }
  return listing;
}

// Encodes a page. Returns the cursor of the next page; empty if there is none. `stats` are in the
// order of `queues`, but some may be missing.
template <typename Response, typename Encode>
std::string EncodeQueuePage(const std::vector<core::Queue>& queues,
                            const std::vector<engine::NamedStats>& stats,
                            const QueueListing& listing, Response& response, Encode encode) {
  const core::Queue* last = nullptr;
  auto next_stats = stats.begin();
  for (const core::Queue& queue : queues) {
    auto* out = response.add_queues();
    encode(queue, out);  // before the filter, which must not reveal what is hidden
    if (next_stats != stats.end() && next_stats->name == queue.name) {
      EncodeQueueStats((next_stats++)->stats, out);
    }
    const bool is_match = listing.filter.Matches(*out);
    const bool is_page_full = static_cast<std::size_t>(response.queues_size()) > listing.page_size;
    listing.shown.mask.Trim(out);
    if (!is_match || is_page_full) response.mutable_queues()->RemoveLast();
    if (is_match && is_page_full) return last->name.queue_id;
    last = &queue;
  }
  if (queues.size() == listing.command.count_max) return last->name.queue_id;
  return std::string(response.queues().empty() ? "" : kEndCursor);
}

inline std::vector<QueueName> NamesOf(const std::vector<core::Queue>& queues) {
  std::vector<QueueName> names;
  names.reserve(queues.size());
  for (const core::Queue& queue : queues) names.push_back(queue.name);
  return names;
}

struct TaskListing {
  engine::ListTasks command;
  TaskView view = TaskView::kBasic;
  bool is_at_end = false;
};

template <typename Api>
StatusOr<TaskListing> DecodeListTasks(const typename Api::ListTasksRequest& request, Time now) {
  TaskListing listing;
  SLUICE_ASSIGN_OR_RETURN(listing.command.queue, ReadQueueName(request.parent(), "parent"));
  listing.view = DecodeView(request.response_view());
  SLUICE_ASSIGN_OR_RETURN(listing.command.count_max, PageSize(request.page_size(), kTasksPageMax));
  SLUICE_ASSIGN_OR_RETURN(const std::string cursor,
                          ReadPageToken(ListingOf<Api>(request), request.page_token(), now));
  listing.is_at_end = cursor == kEndCursor;
  if (!cursor.empty()) {
    ByteReader reader(cursor);
    listing.command.after = reader.Varint();
    // The checksum does not protect against forged tokens.
    if (!reader.done()) return InvalidPageToken();
  }
  return listing;
}

// Encodes a page. Returns its last sequence, or zero for the last page.
template <typename Response>
core::Sequence EncodeTaskPage(const engine::TaskPage& page, std::string_view queue_name,
                              TaskView view, Response& response) {
  std::size_t bytes = 0;
  core::Sequence last = 0;
  for (const core::Task& task : page.tasks) {
    auto* out = response.add_tasks();
    EncodeTask(FullTaskName(queue_name, task.body->task_id), task, view, out);
    bytes += out->ByteSizeLong();
    if (bytes > kTasksPageBytesMax && response.tasks_size() > 1) {
      response.mutable_tasks()->RemoveLast();
      return last;
    }
    last = task.body->sequence;
  }
  return page.next_after;
}

}  // namespace internal

template <typename Api>
void TasksService<Api>::ListQueues(typename Api::ListQueuesRequest& request,
                                   typename Api::ListQueuesResponse& response, Call& call) {
  const auto work = [this, &request, &response](const Context& context) {
    const Time now = clock_->Now();
    StatusOr<internal::QueueListing> decoded =
        internal::DecodeListQueues<Api>(request, compatibility_, now);
    if (!decoded.ok() || decoded->command.after_id == kEndCursor)
      return flow_.End(context, decoded.status());
    engine::ListQueues command = decoded->command;
    auto encode = [this, now, &request, &response, listing = *std::move(decoded)](
                      const Context& next_context, engine::Result& result) mutable {
      auto queues = std::move(Expect<std::vector<core::Queue>>(result));
      const bool needs_stats = listing.shown.has_stats || listing.filter.Overlaps("stats");
      std::vector<QueueName> names;
      if (needs_stats) names = internal::NamesOf(queues);
      WithStats(next_context, needs_stats, std::move(names),
                [this, now, &request, &response, listing = std::move(listing),
                 queues = std::move(queues)](const Context& last_context, const auto& stats) {
                  const std::string last = internal::EncodeQueuePage(
                      queues, stats, listing, response,
                      std::bind_front(&TasksService::ShowQueue, this, last_context));
                  if (!last.empty()) {
                    response.set_next_page_token(
                        MakePageToken(internal::ListingOf<Api>(request), last, now));
                  }
                  flow_.End(last_context, absl::OkStatus());
                });
    };
    SubmitCommand(*engine_, flow_, context, std::move(command), kLocationType, std::move(encode));
  };
  flow_.Begin(kTasksMethods<Api>[kListQueues], request.parent(), call, work);
}

template <typename Api>
void TasksService<Api>::ListTasks(typename Api::ListTasksRequest& request,
                                  typename Api::ListTasksResponse& response, Call& call) {
  const auto work = [this, &request, &response](const Context& context) {
    const Time now = clock_->Now();
    StatusOr<internal::TaskListing> listing = internal::DecodeListTasks<Api>(request, now);
    if (!listing.ok() || listing->is_at_end) return flow_.End(context, listing.status());
    auto encode = [this, now, view = listing->view, &request, &response](
                      const Context& last_context, engine::Result& result) {
      const core::Sequence last = internal::EncodeTaskPage(Expect<engine::TaskPage>(result),
                                                           request.parent(), view, response);
      if (last != 0 || !response.tasks().empty()) {
        std::string cursor;
        ByteWriter(&cursor).Varint(last);  // zero is kEndCursor
        response.set_next_page_token(MakePageToken(internal::ListingOf<Api>(request), cursor, now));
      }
      flow_.End(last_context, absl::OkStatus());
    };
    SubmitCommand(*engine_, flow_, context, std::move(listing->command), kQueueType,
                  std::move(encode));
  };
  flow_.Begin(kTasksMethods<Api>[kListTasks], request.parent(), call, work);
}

}  // namespace sluice::front
