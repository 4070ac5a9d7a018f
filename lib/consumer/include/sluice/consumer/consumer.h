// SPDX-License-Identifier: Apache-2.0
#pragma once

// Calls handlers for the messages of Pub/Sub subscriptions.
//
//   Consumer consumer(PubSub({.project = "demo"}));
//   consumer.Handle("worker", [](const std::string& text) {
//     std::cout << text << "\n";
//     return Ack();
//   });
//   return consumer.Main();
//
// handler.h lists the functions that can be handlers, and settings.h their settings.
//
// Delivery is at least once: a message is handled again if its process died, its handler failed, or
// its acknowledgement was lost. With exactly-once delivery, no handler starts for a message whose
// lease has expired or whose acknowledgement was confirmed.
//
// Threading: call Handle before Start, from one thread. Any thread may call the rest, but handlers
// may call only Stop, Pause, Resume, state and Metrics.
// Ownership: shares the broker. The destructor stops the consumer, and waits for running handlers
// without a limit.
// Failure: errors of settings and resources are returned by Start, before any handler is called.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "sluice/consumer/broker.h"
#include "sluice/consumer/handler.h"
#include "sluice/consumer/settings.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::consumer {

class Consumer {
 public:
  enum class State : std::uint8_t { kNew, kStarting, kRunning, kStopping, kStopped, kFailed };

  explicit Consumer(std::shared_ptr<Broker> broker, ConsumerOptions options = {});
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;
  ~Consumer();

  /// Calls `handler` for the messages of `subscription`, a full name or the id of one in the
  /// broker's project.
  template <typename F>
  void Handle(std::string_view subscription, F handler, HandlerSettings settings = {}) {
    Add(subscription, std::make_unique<internal::TypedHandler<F>>(std::move(handler)),
        std::move(settings));
  }

  /// Checks all settings, then all resources, creates those that are missing, and opens the
  /// subscriptions. Called once. Errors: INVALID_ARGUMENT for settings; those of the service.
  Status Start();
  /// Takes no more messages, and handles those that are held within the drain time. Does not wait.
  void Stop();
  /// Waits until the consumer has stopped. Errors: of a subscription, or of a handler that threw;
  /// DEADLINE_EXCEEDED if handlers were still running at the drain limit.
  Status Wait();
  /// Starts, and stops on SIGINT and SIGTERM. Returns the exit code of the process.
  int Main();

  /// Returns the messages that wait for a handler, which costs each an attempt, and takes none
  /// until Resume. Errors: NOT_FOUND.
  Status Pause(std::string_view subscription);
  Status Resume(std::string_view subscription);

  [[nodiscard]] State state() const;
  /// How long all subscriptions have had their current streams: only during this time does the
  /// absence of messages say something about them. Zero while one is reconnecting or paused.
  [[nodiscard]] Duration StreamAge() const;
  /// In Prometheus' text format (docs/reference/consumer.md).
  [[nodiscard]] std::string Metrics() const;

 private:
  class Impl;
  void Add(std::string_view subscription, std::unique_ptr<internal::AnyHandler> handler,
           HandlerSettings settings);

  const std::unique_ptr<Impl> impl_;
};

}  // namespace sluice::consumer
