// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/dispatcher.h"

#include <algorithm>
#include <atomic>
#include <thread>
#include <utility>
#include <vector>

#include "call_handler.h"
#include "candidates.h"
#include "census.h"
#include "context.h"
#include "dead_letter_index.h"
#include "empty_check.h"
#include "env/sleep.h"
#include "hints.h"
#include "listing.h"
#include "outage_gate.h"
#include "outcome.h"
#include "sluice/workqueue/key_metadata.h"
#include "sweep.h"

namespace sluice::workqueue {
namespace {

constexpr Duration kSaveInterval = absl::Seconds(10);

// An idle poll is two listings. At this many pass intervals for each request, a minute has room for
// the requests of a start and stays below 60.
constexpr double kIdleIntervalsPerRequest = 1.15;
constexpr int kIdleIntervalsMax = 15;  // with many shards; keys and outages must still be noticed
constexpr std::uint64_t kIdlePollsPerDeadLetterListing = 15;

constexpr Duration kSilenceReported = absl::Seconds(10);

}  // namespace

class Dispatcher::Parts {
 public:
  Parts(WorkQueue* queue, Handler handler, DispatcherOptions options)
      : queue_(*queue),
        context_(queue->context()),
        handler_(std::move(handler)),
        options_(std::move(options)),
        gate_(&context_, options_.circuit_breaker.get(), options_.attempts_max),
        candidates_(options_.shortlist_capacity,
                    {.total = options_.total_concurrency,
                     .owner = options_.owner_concurrency,
                     .batch = options_.batch_size},
                    context_.options.tenant_of, &gate_),
        sweep_(&context_, &candidates_, options_.sweep_round, options_.pass_interval),
        hints_(&context_, &candidates_),
        dead_letters_(&context_),
        empty_check_(&context_, {.pass_interval = options_.pass_interval,
                                 .on_waiting = options_.on_waiting,
                                 .on_error = options_.on_error}) {}

  void Run(const std::stop_token& stop);
  Status Pass();
  Status ReadPage() {
    last_page_ = Elapsed();
    return sweep_.ReadPage(last_page_);
  }
  bool RunNext(const std::stop_token& stop);

 private:
  Status ReadHints() { return hints_.Read(std::max<std::size_t>(2 * options_.concurrency, 32)); }
  /// Whether polling should slow down: since the last call no key was claimed, and none is ready.
  bool CheckIdle();
  void PollIdle(const std::stop_token& ending);
  void WatchStore(const std::stop_token& stop);
  Status RecoverOrphans();
  Status Recover(const Object& orphan);
  void RunKeys(const std::stop_token& ending, const std::stop_token& stop);
  void ReadPagesUntil(Duration end, const std::stop_token& ending);
  void RunClaimed(Claim claim, const std::string& queued_name, const std::stop_token& stop);
  void OfferAgain(const std::string& queued_name);
  void Report(const Status& status) const {
    if (!status.ok() && options_.on_error) options_.on_error(status);
  }
  /// Whether one more run may start. It counts as started then.
  bool TakeTicket();
  void ReturnTicket();
  [[nodiscard]] Duration Elapsed() const { return context_.Elapsed(); }
  [[nodiscard]] Time Now() const { return context_.store.Now(); }

  WorkQueue& queue_;
  Context& context_;
  const Handler handler_;
  const DispatcherOptions options_;
  const OutageGate gate_;
  Candidates candidates_;
  Sweep sweep_;
  HintReader hints_;
  DeadLetterIndex dead_letters_;
  EmptyCheck empty_check_;
  Duration next_save_ = -absl::InfiniteDuration();
  Duration last_page_ = absl::ZeroDuration();
  std::uint64_t idle_polls_ = 0;
  std::atomic<bool> has_claimed_ = false;  // since CheckIdle
  std::atomic<std::uint64_t> started_ = 0;
  std::atomic<std::uint64_t> finished_ = 0;
  std::stop_source finish_;  // when runs_max runs have ended, or the queue is empty
};

void Dispatcher::Parts::ReturnTicket() {
  if (options_.runs_max != 0) --started_;
}

bool Dispatcher::Parts::TakeTicket() {
  if (options_.runs_max == 0 || started_.fetch_add(1) < options_.runs_max) return true;
  ReturnTicket();
  return false;
}

Status Dispatcher::Parts::Pass() {
  Status first = RecoverOrphans();
  if (IsAmbiguous(first)) return first;  // the other listings would only delay the report
  first.Update(ReadHints());
  first.Update(dead_letters_.Read());
  // One page shows a small queue whole.
  if (sweep_.pages() > 1 && Elapsed() >= next_save_) {
    next_save_ = Elapsed() + kSaveInterval;
    if (const Status saved = hints_.SaveBest(); !IsStoreFull(saved)) first.Update(saved);
  }
  return first;
}

bool Dispatcher::Parts::CheckIdle() {
  const bool has_claimed = has_claimed_.exchange(false);
  return context_.store.requests_per_listing() > 0 && !has_claimed && !candidates_.HasReadyKeys() &&
         !sweep_.HasMore(Now());
}

void Dispatcher::Parts::PollIdle(const std::stop_token& ending) {
  const auto requests = static_cast<double>(2 * context_.store.requests_per_listing());
  const Duration interval =
      options_.pass_interval *
      std::min<double>(requests * kIdleIntervalsPerRequest, kIdleIntervalsMax);
  dead_letters_.Invalidate();
  env::SleepFor(last_page_ + interval - Elapsed(), ending);
  if (ending.stop_requested()) return;
  ++idle_polls_;
  if (idle_polls_ % kIdlePollsPerDeadLetterListing == 0) {
    Report(dead_letters_.Read());
  } else if (sweep_.pages() > 1 && idle_polls_ % 2 == 0) {  // one page shows a small queue whole
    Report(ReadHints());
  } else {
    Report(RecoverOrphans());
  }
  Report(ReadPage());
}

void Dispatcher::Parts::WatchStore(const std::stop_token& stop) {
  bool was_silent = false;
  while (!stop.stop_requested()) {
    env::SleepFor(std::min(options_.pass_interval, absl::Seconds(1)), stop);
    const bool is_silent = queue_.LongestStoreWait() >= kSilenceReported;
    if (is_silent && !was_silent) {
      Report({absl::StatusCode::kDeadlineExceeded,
              fmt::format("the store has not responded to a request for {}; runs are stopped if "
                          "their leases cannot be refreshed",
                          absl::FormatDuration(kSilenceReported))});
    }
    was_silent = is_silent;
  }
}

Status Dispatcher::Parts::RecoverOrphans() {
  InProgressCensus census;
  std::vector<RunningKey> live;
  std::vector<Object> orphans;
  candidates_.BeginListing();
  SLUICE_RETURN_IF_ERROR(
      ForEachObject(context_.store, PrefixOf(KeyState::kInProgress), [&](Object held) {
        const bool is_orphaned = queue_.IsOrphaned(held);
        census.Count(context_, held, is_orphaned, Now());
        if (is_orphaned) {
          orphans.push_back(std::move(held));
        } else {
          live.push_back({.key = std::string(KeyOf(held.name)),
                          .is_same_owner = OwnerOf(held.metadata) == context_.options.identity});
        }
      }));
  census.Publish(context_);
  candidates_.EndListing(live, Now());
  Status first;
  for (const Object& orphan : orphans) first.Update(Recover(orphan));
  return first;
}

Status Dispatcher::Parts::Recover(const Object& orphan) {
  const std::int64_t attempts = AttemptsOf(orphan.metadata);
  if (options_.attempts_max > 0 && attempts >= options_.attempts_max) {
    constexpr const char* kReason = "its process exited during the last attempt";
    SLUICE_ASSIGN_OR_RETURN(const bool is_done, queue_.DeadLetterWith(orphan, kReason));
    if (is_done && options_.on_failure) {
      options_.on_failure({.key = std::string(KeyOf(orphan.name)),
                           .error = kReason,
                           .attempts = attempts,
                           .action = FailureEvent::Action::kDeadLettered,
                           .is_infrastructure = true});
    }
    return absl::OkStatus();
  }
  SLUICE_ASSIGN_OR_RETURN(Requeued requeued, queue_.Requeue(orphan));
  if (requeued.queued) candidates_.Offer(*std::move(requeued.queued), Now());
  return absl::OkStatus();
}

bool Dispatcher::Parts::RunNext(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    if (!TakeTicket()) return false;
    const std::optional<Object> queued = candidates_.Take(Now(), context_.random.Unit());
    if (!queued) {
      ReturnTicket();
      return false;
    }
    has_claimed_ = true;
    const EmptyCheck::Activity activity(&empty_check_);
    StatusOr<Claim> claim = queue_.Start(*queued);
    if (claim.ok()) {
      RunClaimed(*std::move(claim), queued->name, stop);
      return true;
    }
    ReturnTicket();
    candidates_.Return(queued->name, Now());
    if (!IsLostClaim(claim.status())) {
      Report(claim.status());
      return false;  // the next pass retries
    }
    gate_.OnLostClaim(*queued);
    if (absl::IsFailedPrecondition(claim.status())) OfferAgain(queued->name);
  }
  return false;
}

void Dispatcher::Parts::OfferAgain(const std::string& queued_name) {
  StatusOr<Object> current = context_.store.Get(queued_name);
  if (current.ok()) candidates_.Offer(*std::move(current), Now());
}

void Dispatcher::Parts::RunClaimed(Claim claim, const std::string& queued_name,
                                   const std::stop_token& stop) {
  std::stop_source ending;
  const auto end = [&ending] { ending.request_stop(); };
  const std::stop_callback on_stop(stop, end);
  const std::stop_callback on_loss(claim.ownership(), end);
  const std::string key(claim.key());
  const workqueue::Run run{.key = key,
                           .priority = claim.priority(),
                           .attempt = claim.attempts(),
                           .attempts_max = options_.attempts_max,
                           .fencing_token = claim.fencing_token(),
                           .stop = ending.get_token(),
                           .lost = claim.ownership()};
  const Outcome outcome =
      claim.ownership().stop_requested()
          ? Outcome::Failed("not started, since the claim took most of the lease")
          : CallHandler(handler_, run);
  gate_.OnOutcome(run, outcome);
  const Status lease = claim.LeaseStatus();
  // Settling takes long with a store that does not respond, so this cannot wait for `on_failure`.
  const bool is_expired = absl::IsDeadlineExceeded(lease);
  if (is_expired) Report(lease);
  const bool was_stopped = !lease.ok() || (stop.stop_requested() && !outcome.is_unrelated_to_stop);
  const bool may_have_dead_letter = dead_letters_.MayHave(key);
  SettledRun settled = Settle(queue_, claim, outcome,
                              {.attempts_max = options_.attempts_max,
                               .backoff = options_.backoff,
                               .may_have_dead_letter = may_have_dead_letter,
                               .was_stopped = was_stopped});
  Report(settled.status);
  if (!is_expired && !(settled.failure && options_.on_failure)) Report(lease);
  if (settled.is_complete && !may_have_dead_letter) dead_letters_.Completed(key, Now());
  if (settled.failure && options_.on_failure) {
    // The key may have been taken or deleted since the last refresh.
    const bool is_gone = settled.failure->action == FailureEvent::Action::kRequeued &&
                         settled.status.ok() && !settled.queued;
    if (is_gone || claim.ownership().stop_requested()) {
      settled.failure->action = FailureEvent::Action::kLost;
    }
    options_.on_failure(*settled.failure);
  }
  if (settled.queued) candidates_.Offer(*std::move(settled.queued), Now());
  candidates_.End(queued_name, Now());
  if (++finished_ == options_.runs_max) finish_.request_stop();
}

void Dispatcher::Parts::RunKeys(const std::stop_token& ending, const std::stop_token& stop) {
  while (!ending.stop_requested()) {
    const std::uint64_t seen = candidates_.changes();
    if (RunNext(stop)) continue;
    if (options_.stops_when_empty && !stop.stop_requested() && empty_check_.IsEmpty()) {
      finish_.request_stop();
    }
    const Duration until_next =
        candidates_.next_time().value_or(absl::InfiniteFuture()) - context_.store.Now();
    const Duration wait = std::clamp(until_next, absl::Milliseconds(1), options_.pass_interval);
    candidates_.WaitForKey(seen, ending, wait);
  }
}

void Dispatcher::Parts::ReadPagesUntil(Duration end, const std::stop_token& ending) {
  for (Duration now = Elapsed(); now < end && !ending.stop_requested(); now = Elapsed()) {
    const bool has_more = sweep_.HasMore(Now());
    const Duration until_due = sweep_.UntilDue(now);
    if (until_due <= absl::ZeroDuration() || (has_more && candidates_.IsLow())) {
      if (const Status status = ReadPage(); !status.ok()) {
        Report(status);
        env::SleepFor(end - now, ending);
      }
    } else if (has_more) {
      candidates_.WaitUntilLow(ending, std::min(end - now, until_due));
    } else {
      env::SleepFor(std::min(end - now, until_due), ending);
    }
  }
}

void Dispatcher::Parts::Run(const std::stop_token& stop) {
  const std::stop_callback on_stop(stop, [this] { finish_.request_stop(); });
  const std::stop_token ending = finish_.get_token();
  if (ending.stop_requested()) return;
  const std::jthread watchdog([this](const std::stop_token& done) { WatchStore(done); });
  Duration next_pass = Elapsed() + options_.pass_interval;
  Report(Pass());
  // Workers that start earlier take the first orphan or hinted key, whatever else is queued.
  Report(ReadPage());
  bool is_idle = CheckIdle();
  std::vector<std::jthread> workers;
  while (workers.size() < options_.concurrency)
    workers.emplace_back([&] { RunKeys(ending, stop); });
  for (; !ending.stop_requested(); is_idle = CheckIdle()) {
    if (is_idle) {
      PollIdle(ending);
      next_pass = Elapsed() + options_.pass_interval;
      continue;
    }
    ReadPagesUntil(next_pass, ending);
    next_pass = Elapsed() + options_.pass_interval;
    if (!ending.stop_requested()) Report(Pass());
  }
}

Status Validate(const DispatcherOptions& options, const QueueOptions& queue) {
  if (options.owner_concurrency != 0 && queue.identity.empty()) {
    return InvalidArgument("owner concurrency requires a non-empty queue identity");
  }
  return absl::OkStatus();
}

Dispatcher::Dispatcher(WorkQueue* queue, Handler handler, DispatcherOptions options)
    : parts_(std::make_unique<Parts>(queue, std::move(handler), std::move(options))) {}
Dispatcher::~Dispatcher() = default;

void Dispatcher::Run(const std::stop_token& stop) { parts_->Run(stop); }
Status Dispatcher::Pass() { return parts_->Pass(); }
Status Dispatcher::ReadPage() { return parts_->ReadPage(); }
bool Dispatcher::RunNext(const std::stop_token& stop) { return parts_->RunNext(stop); }

}  // namespace sluice::workqueue
