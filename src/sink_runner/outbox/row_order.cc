// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/outbox/row_order.h"

#include <chrono>
#include <string_view>

#include "sluice/sink/failure.h"

namespace sluice::sink_runner {
namespace {

// The database frees the rows of a frozen run after five seconds.
constexpr std::chrono::seconds kBusyRowPatience{10};
// One check is not enough, because an outage may have ended just before it.
constexpr int kCreateChecks = 2;
constexpr std::chrono::seconds kCreateCheckInterval{10};

Status TableHasNoOrder(const OutboxTable& table, std::string_view queue) {
  std::string column = "seq";
  while (FindColumn(table.columns(), column) != nullptr) column.insert(0, "outbox_");
  // An identity needs no further privilege for inserts, but PostgreSQL 15 cannot add one to a table
  // with partitions.
  const std::string_view type =
      table.has_children() ? "bigserial" : "bigint GENERATED ALWAYS AS IDENTITY";
  const std::string_view grant =
      table.has_children() ? " In the same transaction, GRANT USAGE on the column's sequence to "
                             "each role that inserts rows, or its inserts will fail."
                           : "";
  return InvalidArgument(
      "the queue {0} is ordered, but {1} has no serial column that gives the order of its rows. If "
      "later rows always have a greater {3}, as with UUIDs of version 7, pass "
      "--postgres.key-grows. Otherwise add such a column: ALTER TABLE {1} ADD {2} {4}; CREATE "
      "INDEX ON {1} ({2}).{5} The rows that are already in the table get their numbers in no "
      "particular order",
      queue, table.name(), column, table.key(), type, grant);
}

}  // namespace

Status RowOrder::Adopt(const OutboxTable& table) {
  has_column_ = !table.order_column().empty();
  if (!is_known() || !is_wanted()) return {};
  if (!has_column_) return TableHasNoOrder(table, queue_);
  if (!table.is_order_indexed() && !std::exchange(has_asked_for_index_, true)) {
    warn_(fmt::format(
        "warning: each batch has to sort all of {0}, which is slow with a backlog. To avoid that: "
        "CREATE INDEX ON {0} ({1})",
        table.name(), table.order_column()));
  }
  return {};
}

bool RowOrder::waits_for_answer() const {
  return !is_known() && !has_column_ && checks_passed_ < kCreateChecks;
}

void RowOrder::ReviewWait(absl::FunctionRef<bool()> do_creates_work, env::MonotonicTime now) {
  if (!waits_for_answer() || now < check_at_ || !std::exchange(has_held_row_, false)) return;
  check_at_ = now + kCreateCheckInterval;
  checks_passed_ = do_creates_work() ? checks_passed_ + 1 : 0;
  if (waits_for_answer()) return;
  warn_(fmt::format(
      "warning: creates work, but GetQueue of v2beta3 does not tell whether {} is ordered; sending "
      "the rows in any order",
      queue_));
}

Status RowOrder::CheckMaySend(env::MonotonicTime now) {
  if (!waits_for_answer()) return {};
  if (const sink::Failure failure(answer_.status()); failure.transient()) {
    has_held_row_ = true;
    warnings_.Add(fmt::format("GetQueue has not told whether the queue is ordered: {}; retrying",
                              failure.ToString()),
                  now);
  }
  return answer_.status();
}

void RowOrder::OnSearch(const OutboxTable& table, const OutboxBatch& batch,
                        env::MonotonicTime now) {
  const bool was_blocked = std::exchange(is_blocked_, batch.rows.empty() && !batch.busy.empty());
  if (is_blocked_ && (!was_blocked || busy_key_ != batch.busy.front())) {
    busy_key_ = batch.busy.front();
    busy_since_ = now;
  }
  is_stuck_ = is_blocked_ && now - busy_since_ >= kBusyRowPatience;
  if (!is_stuck_) return;
  // Such a row can be read but not locked, so it looks busy.
  const std::string_view other_cause =
      table.has_row_security() ? ", or no policy for UPDATE allows it" : "";
  warnings_.Add(
      fmt::format("{}: another transaction has locked this row{}; all later rows wait for "
                  "it, because the queue is ordered",
                  table.PlaceOf(busy_key_), other_cause),
      now);
}

}  // namespace sluice::sink_runner
