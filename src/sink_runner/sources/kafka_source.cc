// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/kafka_source.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "env/sleep.h"
#include "sink_runner/sources/file_source.h"

namespace sluice::sink_runner {
namespace {

constexpr Duration kOpenTimeout = absl::Seconds(30);
// A recheck is repeated until it succeeds, but a stop has to wait for the current one.
constexpr Duration kRecheckTimeout = absl::Seconds(2);
constexpr Duration kRecheckPause = absl::Milliseconds(100);
constexpr Duration kDiscoveryTimeout = absl::Seconds(1);

Record ToRecord(const std::string& topic, const kafka::Fetched& fetched) {
  auto metadata = std::make_shared<KafkaMetadata>();
  metadata->topic = topic;
  metadata->partition = fetched.partition();
  metadata->offset = fetched.offset();
  if (fetched.timestamp_millis() >= 0)
    metadata->timestamp = absl::FromUnixMillis(fetched.timestamp_millis());
  metadata->key = fetched.key();
  metadata->headers = fetched.headers();

  const std::string_view value = fetched.value().value_or("");
  Record record;
  record.begin.source = static_cast<std::uint32_t>(fetched.partition());
  record.begin.offset = static_cast<std::uint64_t>(fetched.offset());
  record.sequence = record.begin.source;
  record.is_too_long = value.size() > kRecordBytesMax;
  record.text = record.is_too_long ? value.substr(0, kOverlongHeadBytes) : value;
  record.place =
      fmt::format("{} partition {} offset {}", topic, fetched.partition(), fetched.offset());
  record.kafka = std::move(metadata);
  return record;
}

}  // namespace

StatusOr<std::unique_ptr<KafkaSource>> KafkaSource::Make(
    const KafkaOptions& options, const std::function<void(std::string_view)>& warn) {
  kafka::ClientOptions client;
  client.address = {.brokers = options.brokers, .topic = options.topic};
  SLUICE_ASSIGN_OR_RETURN(client.properties,
                          kafka::ReadProperties(options.properties_file, kafka::Access::kRead));
  client.warnings = std::make_shared<env::Warnings>(warn);
  SLUICE_ASSIGN_OR_RETURN(auto reader, kafka::Reader::Make(std::move(client)));
  return std::unique_ptr<KafkaSource>(new KafkaSource(options, warn, std::move(reader)));
}

Status KafkaSource::Seek(const SourcePosition& position) {
  SLUICE_ASSIGN_OR_RETURN(position_, TopicPosition::Decode(position.held));
  return {};
}

SourcePosition KafkaSource::position() {
  return {.source = 0, .offset = 0, .line = 0, .held = position_.Encode()};
}

void KafkaSource::Return(const SourcePosition& begin) {
  PartitionPosition& position = position_.partitions[begin.source];
  position = {.next = std::min(position.next, static_cast<std::int64_t>(begin.offset)), .last = {}};
}

Status KafkaSource::TopicMismatch(std::string_view evidence) const {
  return FailedPrecondition(
      "the topic {} does not match the checkpoint: {}. Check kafka.brokers; if the topic was "
      "re-created, start with another checkpoint directory",
      options_.topic, evidence);
}

Status KafkaSource::Open() {
  kafka::StartQueries queries(reader_->client(), kOpenTimeout);
  SLUICE_ASSIGN_OR_RETURN(const kafka::TopicLayout layout, queries.Layout());
  SLUICE_ASSIGN_OR_RETURN(const std::vector<kafka::OffsetRange> ranges,
                          queries.Ranges(layout.partitions));
  std::vector<PartitionPosition>& partitions = position_.partitions;
  if (partitions.empty()) {
    position_.cluster_id = layout.cluster_id;
    for (const auto& [first, end] : ranges)
      partitions.push_back({.next = options_.starts_at_latest ? end : first, .last = {}});
    needs_checkpoint_ = options_.starts_at_latest;
  }
  SLUICE_RETURN_IF_ERROR(ResumeAll(layout, ranges));
  is_open_ = true;
  return {};
}

bool KafkaSource::HasReadBeyond(const std::vector<kafka::OffsetRange>& ranges) const {
  for (std::size_t i = 0; i < std::min(ranges.size(), position_.partitions.size()); ++i) {
    if (position_.partitions[i].next > ranges[i].end) return true;
  }
  return false;
}

// A broker that restarts also denies a topic or a login for a moment, and one that has lost its
// lead reports an old end. None of this must end the run.
Status KafkaSource::Recheck() {
  kafka::StartQueries queries(reader_->client(), kRecheckTimeout,
                              kafka::StartQueries::Refusals::kRetry);
  const StatusOr<kafka::TopicLayout> layout = queries.Layout();
  const StatusOr<std::vector<kafka::OffsetRange>> ranges =
      layout.ok() ? queries.Ranges(layout->partitions) : layout.status();
  if (ranges.ok()) {
    if (HasReadBeyond(*ranges) && !short_partition_.Confirm(clock_.Now())) {
      env::SleepFor(kRecheckPause);
      return {};
    }
    short_partition_.Clear();
    denied_topic_.Clear();
    needs_recheck_ = false;
    return ResumeAll(*layout, *ranges);
  }
  if (!absl::IsUnavailable(ranges.status()) && denied_topic_.Confirm(clock_.Now()))
    return ranges.status();
  reader_->client().Warn(Message(ranges.status()));
  env::SleepFor(kRecheckPause);
  return {};
}

Status KafkaSource::ResumeAll(const kafka::TopicLayout& layout,
                              const std::vector<kafka::OffsetRange>& ranges) {
  std::vector<PartitionPosition>& partitions = position_.partitions;
  if (layout.cluster_id != position_.cluster_id) {
    return TopicMismatch(
        fmt::format("it is in the cluster {}, not {}", layout.cluster_id, position_.cluster_id));
  }
  if (ranges.size() < partitions.size()) {
    return TopicMismatch(
        fmt::format("it has only {} of {} partitions", ranges.size(), partitions.size()));
  }
  partitions.resize(ranges.size());
  for (std::size_t i = 0; i < ranges.size(); ++i) SLUICE_RETURN_IF_ERROR(Resume(i, ranges[i]));
  discover_at_ = env::After(clock_.Now(), options_.discovery_interval);
  doubt_.Clear(wall_clock_.Now());
  return {};
}

Status KafkaSource::Resume(std::size_t partition, kafka::OffsetRange range) {
  PartitionPosition& position = position_.partitions[partition];
  if (position.next > range.end) {
    return TopicMismatch(fmt::format("partition {} ends at offset {}, but was read up to {}",
                                     partition, range.end, position.next));
  }
  if (position.next < range.first) {
    const std::string loss = fmt::format(
        "the offsets {} to {} in partition {} of the topic {} were deleted before they were read",
        position.next, range.first - 1, partition, options_.topic);
    if (!options_.skips_deleted || is_open_) {  // the option applies only to the start of a run
      return FailedPrecondition(
          "{}. Use --kafka.skip-deleted to continue without them; a longer retention prevents this",
          loss);
    }
    if (warn_) warn_(loss);
    position = {.next = range.first, .last = {}};
  }
  const auto id = static_cast<std::int32_t>(partition);
  if (options_.stops_at_end && !is_open_) ends_[id] = range.end;
  if (options_.stops_at_end && !ends_.contains(id)) return {};
  // The last record is read again, to recognize it.
  reader_->Start(id, position.last.offset >= range.first ? position.last.offset : position.next);
  return {};
}

void KafkaSource::StopAll() {
  for (std::size_t i = 0; i < position_.partitions.size(); ++i) {
    reader_->Stop(static_cast<std::int32_t>(i));
  }
}

void KafkaSource::DiscoverPartitions() {
  if (options_.stops_at_end || clock_.Now() < discover_at_) return;
  const StatusOr<kafka::TopicLayout> layout =
      kafka::QueryLayout(reader_->client(), kDiscoveryTimeout);
  discover_at_ = env::After(clock_.Now(), options_.discovery_interval);
  if (!layout.ok()) return;  // the reader reports persistent errors
  while (position_.partitions.size() < layout->partitions) {
    reader_->Start(static_cast<std::int32_t>(position_.partitions.size()), 0);
    position_.partitions.emplace_back();
  }
}

/// Moves the position, and returns whether `fetched` is a record for this run.
StatusOr<bool> KafkaSource::Advance(const kafka::Fetched& fetched) {
  const std::int32_t partition = fetched.partition();
  PartitionPosition& position = position_.partitions[static_cast<std::size_t>(partition)];
  // The offsets in between are markers of transactions, or aborted or compacted records.
  position.next = std::max(position.next, fetched.offset());
  if (options_.stops_at_end && fetched.offset() >= ends_.at(partition)) {
    reader_->Stop(partition);
    ends_.erase(partition);
    return false;
  }
  if (fetched.is_end()) return false;
  const RecordMark mark{.offset = fetched.offset(), .timestamp_millis = fetched.timestamp_millis()};
  if (mark.offset < position.next) {
    if (mark == position.last) return false;
    return TopicMismatch(
        fmt::format("partition {} has a different record at offset {}", partition, mark.offset));
  }
  position = {.next = mark.offset + 1, .last = mark};
  return true;
}

StatusOr<RecordSource::Outcome> KafkaSource::Next(Duration timeout, Record* record) {
  if (!is_open_ || needs_recheck_) {
    SLUICE_RETURN_IF_ERROR(is_open_ ? Recheck() : Open());
    return Outcome::kNotYet;
  }
  if (options_.stops_at_end && ends_.empty()) return Outcome::kEnd;
  DiscoverPartitions();
  SLUICE_ASSIGN_OR_RETURN(const std::optional<kafka::Fetched> fetched, reader_->Next(timeout));
  const TopicDoubt::Poll poll{.has_record = fetched && !fetched->is_end(),
                              .has_end = fetched && fetched->is_end(),
                              .has_denial = reader_->TakeDenial(),
                              .has_connection_error = reader_->TakeConnectionError()};
  if (doubt_.IsDueAfter(poll, wall_clock_.Now())) {
    StopAll();
    needs_recheck_ = true;
    return Outcome::kNotYet;
  }
  if (!fetched) return Outcome::kNotYet;
  SLUICE_ASSIGN_OR_RETURN(const bool is_new, Advance(*fetched));
  if (!is_new) return Outcome::kNotYet;
  if (!fetched->value()) {
    ++tombstones_;
    return Outcome::kNotYet;
  }
  *record = ToRecord(options_.topic, *fetched);
  return Outcome::kRecord;
}

}  // namespace sluice::sink_runner
