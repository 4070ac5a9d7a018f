// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/pubsub_dead_letter_queue.h"

#include <google/pubsub/v1/pubsub.pb.h>

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "client/dead_letter_publisher.h"

namespace sluice::sink {
namespace {

// The service's limit of attributes of a message, and how many a record without a task gets.
constexpr std::size_t kAttributesMax = 100;
constexpr std::size_t kOwnAttributes = DeadLetterPublisher::kAttributes + 1;

constexpr std::string_view kEllipsis = "...";

class PubSubDeadLetterQueue : public DeadLetterQueue {
 public:
  PubSubDeadLetterQueue(PubSubDeadLetterSettings settings, OriginalRecord original)
      : publisher_(std::move(settings)), original_(std::move(original)) {}

  Status Open(const HandlerContext& context) override { return publisher_.Open(context); }
  Status Offer(const FailedTask& failed) override {
    return publisher_.Offer({.connector = failed.connector(),
                             .destination = failed.destination_text(),
                             .error = failed.message()},
                            MessageOf(failed));
  }
  Status Flush() override { return publisher_.Flush(); }
  Status Close() override {
    publisher_.Close();
    return {};
  }

 private:
  [[nodiscard]] google::pubsub::v1::PubsubMessage MessageOf(const FailedTask& failed) const {
    google::pubsub::v1::PubsubMessage message;
    if (std::optional<std::string> payload = failed.Payload()) {
      message.set_data(*std::move(payload));
    } else if (original_) {
      original_(&message);
      const bool fits = message.attributes_size() + kOwnAttributes <= kAttributesMax;
      if (!fits) {
        const std::string whole = message.SerializeAsString();
        message.Clear();
        message.set_data(whole);
      }
      (*message.mutable_attributes())["dlq-payload"] = fits ? "record" : "message";
    }
    return message;
  }

  DeadLetterPublisher publisher_;
  const OriginalRecord original_;
};

}  // namespace

std::unique_ptr<DeadLetterQueue> MakePubSubDeadLetterQueue(PubSubDeadLetterSettings settings,
                                                           OriginalRecord original) {
  return std::make_unique<PubSubDeadLetterQueue>(std::move(settings), std::move(original));
}

std::string DeadLetterError(std::string_view message) {
  if (message.size() <= kDeadLetterErrorBytesMax) return ValidUtf8(message, "?");
  return ValidUtf8(message, "?", kDeadLetterErrorBytesMax - kEllipsis.size()).append(kEllipsis);
}

}  // namespace sluice::sink
