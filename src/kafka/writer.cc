// SPDX-License-Identifier: Apache-2.0
#include "kafka/writer.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <string>

#include "sluice/env/system.h"

namespace sluice::kafka {
namespace {

// A broker works on one request of a connection at a time, so more would only wait there.
constexpr std::size_t kInFlightBytesMax = 4 << 20;
// Some failures come at once. A caller that then tries again must not spin.
constexpr std::chrono::milliseconds kFailureDelay{100};

Properties ProducerProperties() {
  return {
      {"acks", "all"},
      {"linger.ms", "0"},
      // It would hold back all records until those at a frozen leader have timed out, and its
      // reports of repeated records may lack the offset.
      {"enable.idempotence", "false"},
      {"message.timeout.ms", "10000"},
      {"request.timeout.ms", "10000"},
      {"retry.backoff.ms", "50"},
      {"message.max.bytes", std::to_string(Writer::kBatchBytesMax)},
      {"batch.size", std::to_string(Writer::kBatchBytesMax / 2)},
      {"message.copy.max.bytes", "4096"},
  };
}

}  // namespace

StatusOr<std::unique_ptr<Writer>> Writer::Make(ClientOptions options) {
  SLUICE_ASSIGN_OR_RETURN(
      auto client, Client::Make(RD_KAFKA_PRODUCER, std::move(options), ProducerProperties()));
  return std::unique_ptr<Writer>(new Writer(std::move(client)));
}

void Writer::Append(std::uint64_t tag, std::string_view header, std::string_view body) {
  const std::size_t size = header.size() + body.size();
  std::unique_ptr<char, Free> bytes(
      static_cast<char*>(std::malloc(std::max<std::size_t>(size, 1))));
  SLUICE_CHECK(bytes != nullptr, "there is memory for a record");
  std::copy(body.begin(), body.end(), std::copy(header.begin(), header.end(), bytes.get()));
  const env::MutexLock lock(mutex_);
  unsent_.push_back({.tag = tag, .bytes = std::move(bytes), .size = size});
  Send();
}

void Writer::Send() {
  while (!unsent_.empty() && bytes_in_flight_ < kInFlightBytesMax) {
    Unsent record = std::move(unsent_.front());
    unsent_.pop_front();
    char* const bytes = record.bytes.release();
    if (rd_kafka_produce(client_->topic(), 0, RD_KAFKA_MSG_F_FREE, bytes, record.size, nullptr, 0,
                         std::bit_cast<void*>(record.tag)) == 0) {
      bytes_in_flight_ += record.size;
    } else {
      record.bytes.reset(bytes);  // only a success takes them
      Fail(record.tag, rd_kafka_last_error());
    }
  }
}

/// The records that wait fail with it, instead of taking their turns to time out.
void Writer::Fail(std::uint64_t tag, rd_kafka_resp_err_t error) {
  const env::MonotonicTime now = env::SteadyClock().Now();
  const Status status = Explain(error, now);
  failures_.push_back({{tag, status}, now + kFailureDelay});
  for (const Unsent& record : unsent_)
    failures_.push_back({{record.tag, status}, now + kFailureDelay});
  unsent_.clear();
}

Status Writer::Explain(rd_kafka_resp_err_t error, env::MonotonicTime now) {
  const std::string& topic = client_->address().topic;
  if (error == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) return client_->Denied("Write");
  if (IsUnknownTopic(error) && suspicion_.Confirm(now)) {
    return FailedPrecondition("the topic {} was deleted", topic);
  }
  if (error == RD_KAFKA_RESP_ERR_UNSUPPORTED_COMPRESSION_TYPE ||
      error == RD_KAFKA_RESP_ERR_UNSUPPORTED_FOR_MESSAGE_FORMAT) {
    return FailedPrecondition(
        "the topic {} refuses a record; try compression.type=none in the properties: {}", topic,
        rd_kafka_err2str(error));
  }
  if (error == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
      error == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE ||
      error == RD_KAFKA_RESP_ERR_INVALID_RECORD || error == RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP) {
    return FailedPrecondition("the topic {} refuses a record; check its settings: {}", topic,
                              rd_kafka_err2str(error));
  }
  return Unavailable("the topic {} did not confirm a record: {}", topic, rd_kafka_err2str(error));
}

std::vector<Writer::Result> Writer::TakeResults() {
  std::vector<Result> results;
  const env::MutexLock lock(mutex_);
  // Events without messages are errors of connections, which are in the warnings already.
  while (const Event event = client_->Poll(absl::ZeroDuration())) {
    while (const rd_kafka_message_t* const report = rd_kafka_event_message_next(event.get())) {
      const auto tag = std::bit_cast<std::uint64_t>(report->_private);
      bytes_in_flight_ -= report->len;
      if (report->err == RD_KAFKA_RESP_ERR_NO_ERROR && report->offset >= 0) {
        results.push_back({tag, report->offset});
        suspicion_.Clear();
      } else {
        Fail(tag, report->err);
      }
    }
  }
  Send();
  while (!failures_.empty() && failures_.front().report_at <= env::SteadyClock().Now()) {
    results.push_back(std::move(failures_.front().result));
    failures_.pop_front();
  }
  return results;
}

}  // namespace sluice::kafka
