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
  std::string text;
  std::size_t cut = 0;  // where the text ends if it is truncated
  for (std::string_view rest = message; !rest.empty();) {
    const std::size_t length = Utf8Length(rest);
    text += length == 0 ? std::string_view("?") : rest.substr(0, length);
    rest.remove_prefix(std::max<std::size_t>(1, length));
    if (text.size() + kEllipsis.size() <= kDeadLetterErrorBytesMax) cut = text.size();
    if (text.size() > kDeadLetterErrorBytesMax) return text.substr(0, cut).append(kEllipsis);
  }
  return text;
}

}  // namespace sluice::sink
