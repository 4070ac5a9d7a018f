// SPDX-License-Identifier: Apache-2.0
#pragma once

// An instance of librdkafka for one topic: its connections, its threads and its queue of events.
//
// Threading: any thread.
// Ownership: events must be destroyed before their client.
// Failure: connections are made in the background, and again for ever. Their errors are warnings.

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "env/warnings.h"
#include "kafka/library.h"
#include "kafka/names.h"
#include "kafka/properties.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::kafka {

struct ClientOptions {
  TopicAddress address;
  Properties properties;  // override the defaults of the client
  /// Required. Clients may share it; the first that ends closes it.
  std::shared_ptr<env::Warnings> warnings;
  /// Called when the queue is no longer empty, on any thread. Must not call the client. Optional.
  std::function<void()> on_event;
};

class Client {
 public:
  /// `fixed` override all other properties. Errors: INVALID_ARGUMENT for properties that cannot be
  /// used, such as a missing certificate; that of LoadLibrary.
  static StatusOr<std::unique_ptr<Client>> Make(rd_kafka_type_t type, ClientOptions options,
                                                Properties fixed);
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  /// Drops what is not sent yet. Takes at most half a second.
  ~Client();

  /// The next event, or null.
  [[nodiscard]] Event Poll(Duration wait) const;
  void Warn(std::string_view text) const;
  /// The error for a missing ACL.
  [[nodiscard]] Status Denied(std::string_view operation) const;

  [[nodiscard]] const TopicAddress& address() const { return options_.address; }
  [[nodiscard]] rd_kafka_t* handle() const { return handle_.get(); }
  [[nodiscard]] rd_kafka_topic_t* topic() const { return topic_.get(); }
  [[nodiscard]] rd_kafka_queue_t* queue() const { return queue_.get(); }

 private:
  Client(ClientOptions options, rd_kafka_t* handle);

  ClientOptions options_;
  Owned<rd_kafka_t, rd_kafka_destroy> handle_;
  Owned<rd_kafka_topic_t, rd_kafka_topic_destroy> topic_;
  Queue queue_;
};

}  // namespace sluice::kafka
