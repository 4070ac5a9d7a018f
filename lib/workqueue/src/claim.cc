// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/claim.h"

#include <algorithm>
#include <utility>

#include "held_lease.h"
#include "settlement.h"
#include "sluice/workqueue/key.h"
#include "transitions.h"

namespace sluice::workqueue {
namespace {

constexpr std::string_view kSuccess = "success";

HeldKey Held(const HeldLease& held) {
  return {.object = held.object, .pin = {.generation = held.object.version.generation}};
}

Duration LeaseAge(const HeldLease& held) {
  return std::max(held.context.store.Now() - held.object.created, absl::ZeroDuration());
}

void CountOutcome(HeldLease& held, std::string_view status) {
  if (std::exchange(held.is_counted, true)) return;
  Metrics& metrics = held.context.metrics;
  const std::string priority = PriorityClass(PriorityOf(held.object.metadata));
  metrics.Observe("workqueue_time_to_completion_seconds", LeaseAge(held),
                  {{"priority_class", priority}, {"status", std::string(status)}});
  if (status != kSuccess) return;
  metrics.Observe("workqueue_process_latency_seconds", LeaseAge(held),
                  {{"priority_class", priority}});
  metrics.Observe("workqueue_attempts_at_completion",
                  static_cast<double>(AttemptsOf(held.object.metadata)));
}

}  // namespace

Claim::Claim(std::unique_ptr<HeldLease> held) : held_(std::move(held)) {}
Claim::Claim(Claim&&) noexcept = default;
Claim& Claim::operator=(Claim&& other) noexcept {
  std::swap(held_, other.held_);
  return *this;
}
Claim::~Claim() {
  if (held_ != nullptr) held_->keeper.Release(held_->lease);
}

std::string_view Claim::key() const { return KeyOf(held_->object.name); }
std::int64_t Claim::priority() const { return PriorityOf(held_->object.metadata); }
std::int64_t Claim::attempts() const { return AttemptsOf(held_->object.metadata); }
std::int64_t Claim::fencing_token() const { return held_->object.version.generation; }
std::stop_token Claim::ownership() const { return held_->lease->lost.get_token(); }

Status Claim::LeaseStatus() const {
  if (!held_->lease->lost.stop_requested()) return absl::OkStatus();
  if (held_->lease->is_taken)
    return Aborted("key {}: lease lost: another process took the key", key());
  return {absl::StatusCode::kDeadlineExceeded,
          fmt::format("key {}: lease lost: the store did not confirm it in time", key())};
}

Status Claim::Complete(bool may_have_dead_letter) {
  held_->keeper.Release(held_->lease);
  Context& context = held_->context;
  CountOutcome(*held_, kSuccess);
  SLUICE_ASSIGN_OR_RETURN(const Settled settled, Delete(context, Held(*held_)));
  if (settled == Settled::kDone && may_have_dead_letter) {
    IgnoreError(context.store.Delete(ObjectName(KeyState::kDeadLetter, key()), {}),
                "the next completion of the key removes it");
  }
  return absl::OkStatus();
}

StatusOr<Requeued> Claim::Requeue(const RequeueOptions& options) {
  held_->keeper.Release(held_->lease);
  Context& context = held_->context;
  const Metadata metadata =
      MetadataForRequeue(held_->object.metadata, options, context.options, context.store.Now());
  return MoveToQueued(context, Held(*held_), metadata);
}

Status Claim::DeadLetter() { return DeadLetterWith(""); }

Status Claim::DeadLetterWith(std::string_view reason) {
  held_->keeper.Release(held_->lease);
  Context& context = held_->context;
  CountOutcome(*held_, "dead-lettered");
  const Metadata metadata =
      MetadataForDeadLetter(held_->object.metadata, context.store.Now(), reason);
  return MoveToDeadLetters(context, Held(*held_), metadata).status();
}

}  // namespace sluice::workqueue
