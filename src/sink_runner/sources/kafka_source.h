// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the committed records of all partitions of a Kafka topic. Like a file, a topic can be read
// again from a position, so the offsets are in the checkpoint and the brokers keep nothing.
//
// Threading and failure: see RecordSource. The first `Next` waits for the brokers and checks the
// position, so that the tasks of a checkpoint are created even while the topic is unavailable.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "kafka/queries.h"
#include "kafka/reader.h"
#include "kafka/suspicion.h"
#include "sink_runner/options/options.h"
#include "sink_runner/sources/record_source.h"
#include "sink_runner/sources/topic_doubt.h"
#include "sink_runner/sources/topic_position.h"
#include "sluice/env/system.h"

namespace sluice::sink_runner {

/// The source for `--from kafka:TOPIC`.
class KafkaSource final : public RecordSource {
 public:
  /// Errors: those of the properties and of kafka::Reader.
  static StatusOr<std::unique_ptr<KafkaSource>> Make(
      const KafkaOptions& options, const std::function<void(std::string_view)>& warn);

  Status Seek(const SourcePosition& position) override;
  StatusOr<Outcome> Next(Duration timeout, Record* record) override;
  [[nodiscard]] SourcePosition position() override;
  void Return(const SourcePosition& begin) override;
  [[nodiscard]] std::uint64_t tombstones() const override { return tombstones_; }
  void Settle(const SourcePosition& /*position*/) override { needs_checkpoint_ = false; }
  [[nodiscard]] Unsettled unsettled() const override {
    return needs_checkpoint_ ? Unsettled::kMany : Unsettled::kNone;
  }

 private:
  KafkaSource(KafkaOptions options, std::function<void(std::string_view)> warn,
              std::unique_ptr<kafka::Reader> reader)
      : options_(std::move(options)), warn_(std::move(warn)), reader_(std::move(reader)) {}
  Status Open();
  /// Compares the topic with the position again, and reads on if they match.
  Status Recheck();
  [[nodiscard]] bool HasReadBeyond(const std::vector<kafka::OffsetRange>& ranges) const;
  Status ResumeAll(const kafka::TopicLayout& layout, const std::vector<kafka::OffsetRange>& ranges);
  Status Resume(std::size_t partition, kafka::OffsetRange range);
  void StopAll();
  void DiscoverPartitions();
  StatusOr<bool> Advance(const kafka::Fetched& fetched);
  [[nodiscard]] Status TopicMismatch(std::string_view evidence) const;

  const KafkaOptions options_;
  const std::function<void(std::string_view)> warn_;
  const std::unique_ptr<kafka::Reader> reader_;
  const env::SteadyClock clock_;
  const env::SystemClock wall_clock_;
  TopicPosition position_;
  /// With stop-at-end: the end offsets of the partitions that are still being read.
  std::map<std::int32_t, std::int64_t> ends_;
  env::MonotonicTime discover_at_;
  std::uint64_t tombstones_ = 0;
  bool is_open_ = false;
  TopicDoubt doubt_;
  bool needs_recheck_ = false;  // meanwhile, no partition is being read
  kafka::Suspicion denied_topic_;
  kafka::Suspicion short_partition_;
  /// After a start at the latest offsets. Another start would find later ones, and skip records.
  bool needs_checkpoint_ = false;
};

}  // namespace sluice::sink_runner
