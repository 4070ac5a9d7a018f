// SPDX-License-Identifier: Apache-2.0
//
// The handler of GET /metrics. A scrape normally waits for the engine. An operator needs metrics
// most when the engine does not reply, so the scrape then gets those that need neither the lane nor
// the disk.

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "admin/handlers.h"
#include "admin/submit_all.h"
#include "telemetry/metrics.h"

namespace sluice::admin::handlers {
namespace {

/// Half of Prometheus' default timeout.
constexpr Duration kScrapeWaitInStall = absl::Seconds(5);
constexpr Duration kScrapeCheckInterval = absl::Milliseconds(500);
/// After a stall of this length, scrapes fail, so that an alert on `up` fires.
constexpr Duration kStallUntilDown = absl::Seconds(60);

Response MetricsResponse(telemetry::MetricsInput input) {
  Response response;
  response.content_type = std::string(telemetry::kMetricsContentType);
  response.body = telemetry::RenderMetrics(std::move(input));
  return response;
}

Response MetricsWithoutLane(const Context& api, bool has_load, bool may_use_disk) {
  telemetry::MetricsInput input = api.parts.collect_stats(may_use_disk);
  input.has_engine = false;
  input.has_load = has_load || (input.cluster && input.cluster->is_owner);
  input.engine.load = api.parts.engine->Load();
  return MetricsResponse(std::move(input));
}

Response MetricsFromReplies(const Context& api, std::vector<engine::Reply> replies) {
  for (const engine::Reply& reply : replies) {
    if (absl::IsResourceExhausted(reply.status()))  // the inbox is full
      return MetricsWithoutLane(api, /*has_load=*/true, /*may_use_disk=*/false);
    if (!reply.ok()) return ErrorResponse(reply.status());
  }
  telemetry::MetricsInput input = api.parts.collect_stats(/*may_use_disk=*/true);
  input.engine = api.parts.engine->Metrics();
  input.queues = std::get<std::vector<engine::NamedStats>>(*std::move(replies[0]));
  input.subscriptions = std::get<std::vector<core::SubscriptionStats>>(
      std::get<engine::MessageResult>(*std::move(replies[1])));
  input.jobs = std::get<std::vector<core::Job>>(*std::move(replies[2]));
  return MetricsResponse(std::move(input));
}

/// A scrape for which the worker and the timer compete. The first response is sent.
class OpenScrape {
 public:
  explicit OpenScrape(Respond respond) : respond_(std::move(respond)) {}

  [[nodiscard]] bool has_responded() const { return has_responded_; }
  void Send(Response response) {
    if (!has_responded_.exchange(true)) respond_(std::move(response));
  }

 private:
  const Respond respond_;
  std::atomic<bool> has_responded_ = false;
};

void RespondIfStalledAfter(Duration delay, Context& api, std::weak_ptr<OpenScrape> scrape) {
  api.scrape_timer.PostAfter(delay, [&api, weak = std::move(scrape)] {
    const std::shared_ptr<OpenScrape> open = weak.lock();
    if (open == nullptr || open->has_responded()) return;
    if (!api.parts.engine->Load().stalls.current)
      return RespondIfStalledAfter(kScrapeCheckInterval, api, weak);
    open->Send(MetricsWithoutLane(api, /*has_load=*/true, /*may_use_disk=*/false));
  });
}

}  // namespace

void GetMetrics(Context& api, const Request& /*request*/, const Respond& respond) {
  const std::optional<engine::Stall> stall = api.parts.engine->Load().stalls.current;
  // An owner without its lease never fails a scrape, because its metrics raise the cluster's
  // alerts.
  if (!CheckNodeReady(api).ok())
    return respond(MetricsWithoutLane(api, /*has_load=*/false, /*may_use_disk=*/!stall));
  if (stall && api.waits_for_space)  // which has an alert of its own
    return respond(MetricsWithoutLane(api, /*has_load=*/true, /*may_use_disk=*/false));
  if (stall && stall->duration > kStallUntilDown) {
    return respond(ErrorResponse(Unavailable(
        "the server has been stalled for {} (cause: {})", absl::FormatDuration(stall->duration),
        engine::kStallCauseNames.at(static_cast<std::size_t>(stall->cause)))));
  }
  const auto scrape = std::make_shared<OpenScrape>(respond);
  RespondIfStalledAfter(kScrapeWaitInStall, api, scrape);
  SubmitAll(*api.parts.engine, *api.parts.worker,
            Commands(engine::CollectStats{}, engine::MessageCommand(engine::CollectMessageStats{}),
                     engine::JobCommand(engine::ListJobs{})),
            [&api, scrape](std::vector<engine::Reply> replies) {
              if (!scrape->has_responded())
                scrape->Send(MetricsFromReplies(api, std::move(replies)));
            });
}

}  // namespace sluice::admin::handlers
