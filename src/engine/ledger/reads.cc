// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/reads.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "engine/ledger/merged_reads.h"
#include "engine/records/task_records.h"
#include "engine/require.h"
#include "sluice/time.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

/// A load returns tasks of up to this size in total. It leaves the others in the cache of the
/// store.
constexpr std::size_t kLoadedBytesMax = 256u << 10;

store::KeyRange RangeOf(const core::LoadWindow& r) {
  return {store::KeyAfter(store::FlowScheduleKey(r.queue, r.flow_key, ToMicros(r.after.time),
                                                 r.after.sequence)),
          store::FlowScheduleRange(r.queue, r.flow_key).to};
}
store::KeyRange RangeOf(const core::LoadTurns& r) {
  return {store::KeyAfter(TurnKeyOf(r.queue, r.after)),
          r.line != 0 ? store::TurnKey(r.queue, ToMicros(r.after.time) + 1, 0)
                      : store::IncarnationRange(store::Family::kTurn, r.queue).to};
}
store::KeyRange RangeOf(const ListRead& r) {
  return store::BodyRange(r.listing.queue, std::max(r.listing.first, r.after + 1));
}
store::KeyRange RangeOf(const core::FindOldest& r) { return store::BodyRange(r.queue, r.from); }
store::KeyRange RangeOf(const core::FindPurged& r) {
  return {store::BodyKey(r.queue, r.from), store::KeyAfter(store::BodyKey(r.queue, r.through))};
}
store::KeyRange RangeOf(const core::FindTombstones& r) {
  return store::ExpiryRange(ToMicros(r.from), ToMicros(r.until) + 1);
}

void Warm(const store::Store& store, std::string_view key) {
  std::string value;
  Require(store.Get(key, store::ReadMode::kBlocking, &value), "reading the store");
}

// From the overlay, otherwise from the store. A task without a progress record is as created.
core::TaskProgress ReadProgress(const store::Store& store, const Capture& overlay,
                                core::Incarnation queue, const core::TaskBody& body) {
  if (const auto value = MergedGet(store, overlay, store::ProgressKey(queue, body.sequence))) {
    return Require(DecodeProgress(*value), "decoding a task's progress");
  }
  core::TaskProgress progress;
  progress.schedule_time = body.schedule_time;
  return progress;
}

class LedgerReader {
 public:
  LedgerReader(const store::Store& store, const log::Log& log, const ReadRequest& request)
      : store_(store), log_(log), overlay_(request.overlay) {
    result_.id = request.id;
    std::visit([this](const auto& what) { Run(what); }, request.what);
  }

  ReadResult Take() { return std::move(result_); }

 private:
  void Run(const WarmRead& read) {
    for (const std::string& key : read.keys) Warm(store_, key);
  }

  void WarmFlow(core::Incarnation queue, std::string_view key) {
    Warm(store_, store::FlowKey(queue, key));
    Warm(store_, store::QueueKeyKey(store::Family::kKeyRecord, queue, key));
  }

  void WarmTasks(core::Incarnation queue, std::span<const core::Sequence> sequences) {
    for (const core::Sequence sequence : sequences) {
      Warm(store_, store::BodyKey(queue, sequence));
      Warm(store_, store::ProgressKey(queue, sequence));
    }
  }

  void Run(const core::LoadTasks& read) {
    for (const std::string& key : read.flow_keys) WarmFlow(read.queue, key);
    const std::span<const core::Sequence> wanted = read.sequences;
    std::size_t next = 0;
    std::size_t bytes = 0;
    const auto add_next = [&](std::string_view value) {
      auto body = std::make_shared<core::TaskBody>(
          Require(DecodeBody(wanted[next], value), "decoding a task body"));
      core::TaskProgress progress = ReadProgress(store_, overlay_, read.queue, *body);
      result_.tasks.push_back({std::move(body), std::move(progress)});
      bytes += value.size();
    };
    // A backlog is usually due in the order of its keys, and one scan is cheaper than a lookup for
    // each task. A wide range could contain many deleted records, which the scan would have to
    // skip.
    if (wanted.size() > 1 && std::ranges::is_sorted(wanted) &&
        wanted.back() - wanted.front() < 2 * wanted.size()) {
      const store::KeyRange range{store::BodyKey(read.queue, wanted.front()),
                                  store::KeyAfter(store::BodyKey(read.queue, wanted.back()))};
      MergedScan(store_, overlay_, range, [&](std::string_view key, std::string_view value) {
        if (key != store::BodyKey(read.queue, wanted[next])) return false;
        add_next(value);
        return ++next < wanted.size() && bytes < kLoadedBytesMax;
      });
    }
    for (std::string value; next < wanted.size() && bytes < kLoadedBytesMax; ++next) {
      const std::string key = store::BodyKey(read.queue, wanted[next]);
      if (Require(store_.Get(key, store::ReadMode::kBlocking, &value), "reading the store") ==
          store::Lookup::kFound) {
        add_next(value);
      }
    }
    WarmTasks(read.queue, wanted.subspan(next));
  }

  void Run(const core::LoadWindow& read) {
    const bool is_complete =
        MergedScan(store_, overlay_, RangeOf(read), [&](std::string_view key, std::string_view) {
          if (result_.schedule.size() == read.rows_max) return false;
          const auto decoded = Require(store::DecodeScheduleKey(key), "decoding a schedule entry");
          result_.schedule.push_back({FromMicros(decoded.schedule_us), decoded.sequence});
          return true;
        });
    result_.is_complete = is_complete;
  }

  void Run(const core::LoadTurns& read) {
    result_.is_complete = MergedScan(
        store_, overlay_, RangeOf(read), [&](std::string_view key, std::string_view flow) {
          if (result_.turns.size() == read.rows_max) return false;
          const auto decoded = Require(store::DecodeTurnKey(key), "decoding a turn");
          result_.turns.push_back(
              {{FromMicros(decoded.schedule_us), decoded.sequence}, std::string(flow)});
          return true;
        });
    if (read.rescan == 0) return;
    for (const core::Turn& turn : result_.turns) WarmFlow(read.queue, turn.key);
  }

  void Run(const FlowRead& read) {
    result_.is_complete = RunFlowRead(store_, overlay_, read, &result_.keys);
  }

  void Run(const RecentKeyRead& read) {
    result_.recent_keys = RunRecentKeyRead(store_, overlay_, read);
  }

  void Run(const ListRead& read) {
    std::size_t bytes = 0;
    result_.is_complete =
        MergedScan(store_, overlay_, RangeOf(read), [&](std::string_view key, std::string_view v) {
          if (result_.tasks.size() == read.count_max || bytes > kListBytesMax) return false;
          const auto decoded = Require(store::DecodeBodyKey(key), "decoding a task key");
          auto body = std::make_shared<core::TaskBody>(
              Require(DecodeBody(decoded.sequence, v), "decoding a task body"));
          if (body->sequence <= read.listing.purged_through ||
              body->create_time <= read.listing.created_after) {
            return true;
          }
          bytes += v.size();
          core::TaskProgress progress = ReadProgress(store_, overlay_, read.listing.queue, *body);
          result_.tasks.push_back({std::move(body), std::move(progress)});
          return true;
        });
  }

  void Run(const core::FindOldest& read) {
    result_.is_complete =
        MergedScan(store_, overlay_, RangeOf(read), [&](std::string_view key, std::string_view v) {
          const auto decoded = Require(store::DecodeBodyKey(key), "decoding a task key");
          const auto body = Require(DecodeBody(decoded.sequence, v), "decoding a task body");
          result_.oldest = core::TaskMachine::Oldest{body.sequence, body.create_time};
          return false;
        });
  }

  void Run(const core::FindPurged& read) {
    result_.is_complete =
        MergedScan(store_, overlay_, RangeOf(read), [&](std::string_view key, std::string_view) {
          if (result_.sequences.size() == read.rows_max) return false;
          const auto decoded = Require(store::DecodeBodyKey(key), "decoding a task key");
          result_.sequences.push_back(decoded.sequence);
          return true;
        });
    WarmTasks(read.queue, result_.sequences);
  }

  void Run(const core::FindTombstones& read) {
    result_.is_complete =
        MergedScan(store_, overlay_, RangeOf(read), [&](std::string_view key, std::string_view) {
          if (result_.tombstones.size() == read.rows_max) return false;
          const auto decoded = Require(store::DecodeExpiryKey(key), "decoding a tombstone");
          result_.tombstones.push_back(
              {decoded.incarnation, std::string(decoded.task_id), FromMicros(decoded.expiry_us)});
          return true;
        });
    for (const core::TaskMachine::Tombstone& tombstone : result_.tombstones) {
      Warm(store_, store::NameKey(tombstone.queue, tombstone.task_id));
    }
  }

  void Run(const HistoryRead& read) { result_.history = RunHistoryRead(store_, overlay_, read); }

  void Run(const MessageRead& read) { result_.messages = RunMessageRead(store_, log_, read); }

  const store::Store& store_;
  const log::Log& log_;
  const Capture& overlay_;
  ReadResult result_;
};

}  // namespace

void CaptureFor(const Overlay& overlay, ReadRequest* request) {
  std::visit(
      [&](const auto& what) {
        using What = std::decay_t<decltype(what)>;
        if constexpr (std::is_same_v<What, HistoryRead>) {
          CaptureHistory(overlay, what, &request->overlay);
        } else if constexpr (std::is_same_v<What, FlowRead>) {
          CaptureKeys(overlay, what, &request->overlay);
        } else if constexpr (std::is_same_v<What, RecentKeyRead>) {
          CaptureRecentKeys(overlay, what, &request->overlay);
        } else if constexpr (!std::is_same_v<What, WarmRead> &&
                             !std::is_same_v<What, core::LoadTasks> &&
                             !std::is_same_v<What, MessageRead>) {
          overlay.CaptureRange(RangeOf(what), &request->overlay);
        }
        if constexpr (std::is_same_v<What, ListRead>) {
          overlay.CaptureRange(
              store::IncarnationRange(store::Family::kProgress, what.listing.queue),
              &request->overlay);
        }
      },
      request->what);
}

ReadResult RunRead(const store::Store& store, const log::Log& log, const ReadRequest& request) {
  return LedgerReader(store, log, request).Take();
}

}  // namespace sluice::engine
