// SPDX-License-Identifier: Apache-2.0
#include "admin/overview/stats_scan.h"

#include <iterator>
#include <utility>
#include <variant>

namespace sluice::admin {
namespace {

engine::Command NextStep(const std::vector<engine::NamedStats>& rows) {
  engine::CollectStats command{.count_max = kStatsPerStep};
  if (!rows.empty()) command.after = rows.back().name;
  return command;
}

engine::Command NextStep(const std::vector<core::SubscriptionStats>& rows) {
  engine::CollectMessageStats command{.count_max = kStatsPerStep};
  if (!rows.empty()) command.after = rows.back().name;
  return engine::MessageCommand(std::move(command));
}

std::vector<engine::NamedStats>& RowsIn(engine::Result& result, const engine::NamedStats* /*row*/) {
  return std::get<std::vector<engine::NamedStats>>(result);
}

std::vector<core::SubscriptionStats>& RowsIn(engine::Result& result,
                                             const core::SubscriptionStats* /*row*/) {
  return std::get<std::vector<core::SubscriptionStats>>(std::get<engine::MessageResult>(result));
}

}  // namespace

template <typename Row>
void StatsScan<Row>::Run(Done done) {
  {
    const env::MutexLock lock(mutex_);
    waiting_.push_back(std::move(done));
    if (std::exchange(is_running_, true)) return;
  }
  Begin();
}

template <typename Row>
void StatsScan<Row>::Begin() {
  {
    const env::MutexLock lock(mutex_);
    if (waiting_.empty()) {
      is_running_ = false;
      return;
    }
    served_ = std::exchange(waiting_, {});
  }
  Step();
}

template <typename Row>
void StatsScan<Row>::Step() {
  engine_.Submit(NextStep(rows_), [this](engine::Reply reply) { OnReply(std::move(reply)); });
}

template <typename Row>
void StatsScan<Row>::OnReply(engine::Reply reply) {
  if (!reply.ok()) return Finish(reply.status());
  std::vector<Row>& found = RowsIn(*reply, static_cast<const Row*>(nullptr));
  const bool is_last = found.size() < kStatsPerStep;
  rows_.insert(rows_.end(), std::make_move_iterator(found.begin()),
               std::make_move_iterator(found.end()));
  if (is_last) return Finish(absl::OkStatus());
  Step();
}

template <typename Row>
void StatsScan<Row>::Finish(const Status& status) {
  StatusOr<Rows> rows = std::make_shared<const std::vector<Row>>(std::exchange(rows_, {}));
  if (!status.ok()) rows = status;
  worker_.Post([served = std::exchange(served_, {}), rows = std::move(rows)] {
    for (const Done& done : served) done(rows);
  });
  Begin();
}

template class StatsScan<engine::NamedStats>;
template class StatsScan<core::SubscriptionStats>;

}  // namespace sluice::admin
