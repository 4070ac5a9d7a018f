// SPDX-License-Identifier: Apache-2.0
#include "journal/kafka_journal.h"

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "journal/kafka_topic_rules.h"
#include "kafka/queries.h"
#include "kafka/reader.h"
#include "kafka/writer.h"

namespace sluice::journal {
namespace {

constexpr std::int32_t kPartition = 0;
constexpr int kRecordsPerPollMax = 64;
// Reader and writer have retries that no event announces.
constexpr Duration kPollWaitMax = absl::Milliseconds(100);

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
      const std::lock_guard lock(mutex_);
      is_notified_ = true;
    }
    changed_.notify_one();
  }

  void Wait(Duration limit) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, absl::ToChronoNanoseconds(limit), [this] { return is_notified_; });
    is_notified_ = false;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_notified_ = false;
};

class KafkaJournal final : public PolledJournal {
 public:
  Status Open(const KafkaJournalOptions& options) {
    kafka::ClientOptions client;
    SLUICE_ASSIGN_OR_RETURN(client.address, kafka::ParseUrl(options.url));
    SLUICE_ASSIGN_OR_RETURN(client.properties, kafka::ReadProperties(options.properties_file,
                                                                     kafka::Access::kReadAndWrite));
    client.properties.merge(DefaultProperties());
    client.warnings = std::make_shared<kafka::Warnings>(options.warn);
    client.on_event = [this] { Wake(); };
    SLUICE_ASSIGN_OR_RETURN(reader_, kafka::Reader::Make(client));
    SLUICE_ASSIGN_OR_RETURN(writer_, kafka::Writer::Make(client));
    SLUICE_RETURN_IF_ERROR(Inspect(options.open_deadline));
    // The first append should find the leader known and connected.
    return kafka::StartQueries(writer_->client(), options.open_deadline).Ranges(1).status();
  }

  [[nodiscard]] Bounds bounds() const override { return bounds_; }

  void Append(std::uint64_t tag, std::string_view header, std::string_view body) override {
    SLUICE_CHECK(header.size() + body.size() <= kRecordBytesMax, "large frames go in parts");
    writer_->Append(tag, header, body);
  }

  void ReadFrom(Offset offset) override { reader_->Start(kPartition, offset); }
  void StopReading() override { reader_->Stop(kPartition); }

  void Poll(Duration wait, JournalListener& listener) override {
    if (wait > absl::ZeroDuration() && !may_have_events_)
      wakeup_.Wait(std::min(wait, kPollWaitMax));
    for (const auto& [tag, offset] : writer_->TakeResults()) listener.OnAppended(tag, offset);
    may_have_events_ = DeliverRecords(listener);
  }

  void Wake() override { wakeup_.Notify(); }

 private:
  Status Inspect(Duration patience) {
    const kafka::Client& client = reader_->client();
    kafka::StartQueries queries(client, patience);
    const StatusOr<kafka::TopicLayout> layout = queries.Layout();
    if (absl::IsNotFound(layout.status())) {
      return FailedPrecondition("the topic {} does not exist. Create it: {}",
                                client.address().topic, CreateTopicCommand(client.address()));
    }
    SLUICE_RETURN_IF_ERROR(layout.status());
    SLUICE_ASSIGN_OR_RETURN(const kafka::Properties settings, queries.Settings());
    SLUICE_RETURN_IF_ERROR(CheckTopic(client.address(), *layout, settings));
    if (!ShowsQuorum(settings)) {
      client.Warn(
          "the brokers do not report min.insync.replicas; make sure that they confirm a record "
          "only when two machines have it");
    }
    SLUICE_ASSIGN_OR_RETURN(const std::vector<kafka::OffsetRange> ranges, queries.Ranges(1));
    bounds_ = {.first = ranges.front().first, .end = ranges.front().end};
    return {};
  }

  /// Returns whether the reader may have more.
  bool DeliverRecords(JournalListener& listener) {
    for (int i = 0; i < kRecordsPerPollMax; ++i) {
      const StatusOr<std::optional<kafka::Fetched>> next = reader_->Next(absl::ZeroDuration());
      if (!next.ok()) {
        StopReading();
        listener.OnReadFailed(next.status());
        break;
      }
      const std::optional<kafka::Fetched>& fetched = *next;
      if (!fetched) return false;
      if (!fetched->is_end()) listener.OnRecord(fetched->offset(), fetched->value().value_or(""));
    }
    return true;
  }

  Wakeup wakeup_;  // outlives the clients, which notify it
  std::unique_ptr<kafka::Reader> reader_;
  std::unique_ptr<kafka::Writer> writer_;
  Bounds bounds_;
  bool may_have_events_ = true;  // only a queue that was empty announces its next event
};

}  // namespace

StatusOr<std::unique_ptr<PolledJournal>> OpenKafkaJournal(const KafkaJournalOptions& options) {
  auto journal = std::make_unique<KafkaJournal>();
  SLUICE_RETURN_IF_ERROR(journal->Open(options));
  return journal;
}

}  // namespace sluice::journal
