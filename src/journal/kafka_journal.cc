// SPDX-License-Identifier: Apache-2.0
#include "journal/kafka_journal.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "journal/kafka_inspection.h"
#include "kafka/leader_watch.h"
#include "kafka/queries.h"
#include "kafka/reader.h"
#include "kafka/suspicion.h"
#include "kafka/writer.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"

namespace sluice::journal {
namespace {

constexpr std::int32_t kPartition = 0;
constexpr int kRecordsPerPollMax = 64;
// Reader and writer have retries that no event announces.
constexpr Duration kPollWaitMax = absl::Milliseconds(100);
// A client is stalled when it has waited this long without progress. Waits count as one across the
// short gaps between retries.
constexpr std::chrono::milliseconds kStallDuration{1000};
constexpr std::chrono::milliseconds kStallGapMax{500};

/// The user's properties override these.
kafka::Properties DefaultProperties() {
  return {
      // Compressing a byte once costs less than copying it to three brokers.
      {"compression.type", "lz4"},
      // The cluster stands still until it finds the next leader.
      {"topic.metadata.refresh.interval.ms", "500"},
      // Only silence shows that a broker is frozen or its machine is gone.
      {"socket.timeout.ms", "3000"},
      {"socket.connection.setup.timeout.ms", "10000"},
  };
}

/// Ends the current or the next wait of one thread.
class Wakeup {
 public:
  void Notify() {
    {
      const env::MutexLock lock(mutex_);
      is_notified_ = true;
    }
    changed_.NotifyOne();
  }

  void Wait(Duration limit) {
    const env::MutexLock lock(mutex_);
    changed_.WaitFor(mutex_, limit,
                     [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return is_notified_; });
    is_notified_ = false;
  }

 private:
  env::Mutex mutex_;
  env::CondVar changed_;
  bool is_notified_ ABSL_GUARDED_BY(mutex_) = false;
};

class KafkaJournal final : public PolledJournal {
 public:
  KafkaJournal(KafkaJournalOptions options, kafka::ClientOptions connection)
      : options_(std::move(options)), connection_(std::move(connection)), watch_(NewConnection()) {}

  Status Open() {
    SLUICE_ASSIGN_OR_RETURN(
        const InspectedTopic topic,
        InspectTopic(NewConnection(), options_.skips_topic_check, options_.open_deadline));
    retention_ = topic.retention;
    // A former leader would report an old end, which looks like a lost tail.
    SLUICE_RETURN_IF_ERROR(Connect(watch_.Start(topic.layout.leadership)));
    SLUICE_ASSIGN_OR_RETURN(
        const std::vector<kafka::OffsetRange> ranges,
        kafka::StartQueries(reader_->client(), options_.open_deadline).Ranges(1));
    bounds_ = {.first = ranges.front().first, .end = ranges.front().end};
    known_end_ = bounds_.end;
    // The first append should find the leader known and connected.
    return kafka::StartQueries(writer_->client(), options_.open_deadline).Ranges(1).status();
  }

  [[nodiscard]] Bounds bounds() const override { return bounds_; }
  [[nodiscard]] Duration retention() const override { return retention_; }

  void Append(std::uint64_t tag, std::string_view header, std::string_view body) override {
    SLUICE_CHECK(header.size() + body.size() <= kRecordBytesMax, "large frames go in parts");
    const env::MutexLock lock(writer_mutex_);
    in_flight_.insert(tag);
    writer_->Append(tag, header, body);
  }

  void ReadFrom(Offset offset) override {
    next_to_read_ = offset;
    reader_->Start(kPartition, offset);
  }

  void StopReading() override {
    next_to_read_.reset();
    reader_->Stop(kPartition);
  }

  void Poll(Duration wait, JournalListener& listener) override {
    if (wait > absl::ZeroDuration() && !may_have_events_)
      wakeup_.Wait(std::min(wait, kPollWaitMax));
    DeliverResults(listener);
    may_have_events_ = DeliverRecords(listener);
    FollowLeader(listener);
  }

  void Wake() override { wakeup_.Notify(); }

 private:
  /// With warnings of its own, since the first client that ends closes them.
  [[nodiscard]] kafka::ClientOptions NewConnection() const {
    kafka::ClientOptions connection = connection_;
    connection.warnings = std::make_shared<env::Warnings>(options_.warn);
    return connection;
  }

  /// Replaces both clients, or neither. The appends of the old writer become `abandoned_`.
  Status Connect(const std::string& brokers) {
    kafka::ClientOptions connection = NewConnection();
    connection.properties["bootstrap.servers"] = brokers;
    connection.on_event = [this] { Wake(); };
    // Otherwise another program's open transaction would hide all later records.
    SLUICE_ASSIGN_OR_RETURN(auto reader,
                            kafka::Reader::Make(connection, kafka::Isolation::kReadUncommitted));
    SLUICE_ASSIGN_OR_RETURN(auto writer, kafka::Writer::Make(connection));
    reader_.swap(reader);
    if (next_to_read_) reader_->Start(kPartition, *next_to_read_);
    may_have_events_ = true;
    const env::MutexLock lock(writer_mutex_);  // released before the old clients end
    writer_.swap(writer);
    abandoned_.merge(in_flight_);
    return {};
  }

  void DeliverResults(JournalListener& listener) {
    for (const auto& [tag, offset] : writer_->TakeResults()) {
      {
        const env::MutexLock lock(writer_mutex_);
        in_flight_.extract(tag);
      }
      if (offset.ok()) {
        known_end_ = std::max(known_end_, *offset + 1);
        write_stall_.Clear();
      }
      listener.OnAppended(tag, offset);
    }
  }

  /// Returns whether the reader may have more.
  bool DeliverRecords(JournalListener& listener) {
    const auto deliver = [&](Offset offset, std::string_view record) {
      next_to_read_ = offset + 1;
      read_stall_.Clear();
      listener.OnRecord(offset, record);  // may move or stop the reader
    };
    for (int i = 0; i < kRecordsPerPollMax; ++i) {
      const StatusOr<std::optional<kafka::Fetched>> next = reader_->Next(absl::ZeroDuration());
      if (!next.ok()) {
        StopReading();
        listener.OnReadFailed(next.status());
        break;
      }
      const std::optional<kafka::Fetched>& fetched = *next;
      if (!fetched) return false;
      const Offset offset = fetched->offset();
      if (next_to_read_ && *next_to_read_ < offset) deliver(offset - 1, "");
      if (next_to_read_ == offset && !fetched->is_end())
        deliver(offset, fetched->value().value_or(""));
    }
    return true;
  }

  bool IsStalled(env::MonotonicTime now) {
    const bool awaits_record =
        next_to_read_ && (*next_to_read_ < known_end_ || reader_->is_halted());
    const bool is_read_stalled = awaits_record && read_stall_.Confirm(now);
    const env::MutexLock lock(writer_mutex_);
    return (!in_flight_.empty() && write_stall_.Confirm(now)) || is_read_stalled;
  }

  void FollowLeader(JournalListener& listener) {
    const env::MonotonicTime now = env::SteadyClock().Now();
    const std::optional<std::string> brokers = watch_.Check(IsStalled(now), now);
    if (!brokers) return;
    if (const Status status = Connect(*brokers); !status.ok()) {
      reader_->client().Warn(fmt::format("cannot reconnect: {}", Message(status)));
      return watch_.OnReconnectFailed();
    }
    write_stall_.Clear();
    read_stall_.Clear();
    for (const std::uint64_t tag : std::exchange(abandoned_, {})) {
      listener.OnAppended(tag, Unavailable("the journal has reconnected to its leader"));
    }
  }

  const KafkaJournalOptions options_;
  const kafka::ClientOptions connection_;
  kafka::LeaderWatch watch_;
  Wakeup wakeup_;  // outlives the clients, which notify it
  Bounds bounds_;
  Duration retention_;
  Offset known_end_ = 0;         // the topic has at least the offsets before it
  bool may_have_events_ = true;  // only a queue that was empty announces its next event

  std::unique_ptr<kafka::Reader> reader_;
  std::optional<Offset> next_to_read_;  // nothing: it does not read
  kafka::Suspicion read_stall_{kStallDuration, kStallGapMax};

  env::Mutex writer_mutex_;  // also for `writer_`, except for reads by the thread of Poll
  std::unique_ptr<kafka::Writer> writer_;
  std::multiset<std::uint64_t> in_flight_ ABSL_GUARDED_BY(writer_mutex_);  // the tags of appends
  std::multiset<std::uint64_t> abandoned_;
  kafka::Suspicion write_stall_{kStallDuration, kStallGapMax};
};

}  // namespace

StatusOr<std::unique_ptr<PolledJournal>> OpenKafkaJournal(const KafkaJournalOptions& options) {
  kafka::ClientOptions connection;
  SLUICE_ASSIGN_OR_RETURN(connection.address, kafka::ParseUrl(options.url));
  SLUICE_ASSIGN_OR_RETURN(
      connection.properties,
      kafka::ReadProperties(options.properties_file, kafka::Access::kReadAndWrite));
  connection.properties.merge(DefaultProperties());
  auto journal = std::make_unique<KafkaJournal>(options, std::move(connection));
  SLUICE_RETURN_IF_ERROR(journal->Open());
  return journal;
}

}  // namespace sluice::journal
