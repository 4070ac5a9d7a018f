// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options for a publisher as a whole (PublisherOptions) and for one message (PublishOptions).
//
// Threading: options are plain values.

#include <cstddef>
#include <map>
#include <string>

#include "sluice/consumer/codec.h"
#include "sluice/time.h"

namespace sluice::consumer {

struct PublisherOptions {
  /// A batch is sent when it reaches `messages_max` messages or `bytes_max` bytes, or when it has
  /// waited for `wait`.
  std::size_t messages_max = 100;
  std::size_t bytes_max = std::size_t{1} << 20;
  Duration wait = absl::Milliseconds(10);
  /// The limit on the total size of the messages that have no result yet. Publish blocks while a
  /// new message would exceed it.
  std::size_t pending_bytes_max = std::size_t{100} << 20;
  /// The time limit for all attempts to publish a message.
  Duration timeout = absl::Seconds(60);
  Format format = Format::kJson;
};

/// The ordering key and the headers (Pub/Sub attributes) of one message.
struct PublishOptions {
  std::string key = {};  // ordering key
  std::map<std::string, std::string> headers = {};
};

}  // namespace sluice::consumer
