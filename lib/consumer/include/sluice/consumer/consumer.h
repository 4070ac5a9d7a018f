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
// handler.h describes which functions can be handlers, and settings.h describes their settings.
//
// Delivery is at least once, so handlers must tolerate duplicates. A message is handled again if
// the process died, the handler failed, or the acknowledgement was lost. If the subscription has
// exactly-once delivery, no handler starts for a message once its lease has expired, or once the
// service has confirmed its acknowledgement.
//
// Threading: make all calls to Handle from one thread, before Start. Any thread may call the other
// functions, but a handler may call only Stop, Pause, Resume, state and Metrics.
// Ownership: the consumer shares ownership of the broker. The destructor stops the consumer and
// waits for running handlers, however long they take.
// Failure: Start reports invalid settings and problems with topics or subscriptions before any
// handler is called.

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

  /// Registers `handler` to be called for the messages of `subscription`. The subscription is
  /// either a full name or an id in the broker's project.
  template <typename F>
  void Handle(std::string_view subscription, F handler, HandlerSettings settings = {}) {
    Add(subscription, std::make_unique<internal::TypedHandler<F>>(std::move(handler)),
        std::move(settings));
  }

  /// Starts the consumer. It checks all settings, then checks the topics and subscriptions and
  /// begins to receive. Missing topics and subscriptions are created if the handler's settings name
  /// a topic (see HandlerSettings::topic). Call it only once.
  /// Errors: INVALID_ARGUMENT for invalid settings; FAILED_PRECONDITION if there is no handler or a
  /// resource does not match the settings; any error from the service or from the hooks
  /// ConsumerOptions::before_start and after_start.
  Status Start();
  /// Asks the consumer to stop, and returns without waiting. The consumer requests no more
  /// messages, and has ConsumerOptions::drain to handle the messages that it has already received.
  void Stop();
  /// Waits until the consumer has stopped.
  /// Errors: the error that stopped the consumer, if a subscription failed or a handler threw an
  /// exception; DEADLINE_EXCEEDED if handlers were still running after ConsumerOptions::drain and
  /// ConsumerOptions::overtime.
  Status Wait();
  /// Starts the consumer, runs it until SIGINT, SIGTERM or an error, and returns the exit code for
  /// the process. Errors are printed to standard error. If handlers are still running when the time
  /// for stopping is up (see Wait), it ends the process instead of returning, because the
  /// destructor would wait for them.
  int Main();

  /// Stops receiving from `subscription` until Resume is called. Messages that are waiting for a
  /// handler go back to the service, which uses up one delivery attempt of each.
  /// Errors: NOT_FOUND if the subscription has no handler; FAILED_PRECONDITION if the consumer is
  /// stopping.
  Status Pause(std::string_view subscription);
  Status Resume(std::string_view subscription);

  [[nodiscard]] State state() const;
  /// Returns how long all subscriptions have been connected without interruption. Use it to tell
  /// empty subscriptions from a broken connection: a lack of messages means something only while
  /// the consumer is connected. Returns zero while any subscription is reconnecting or paused.
  [[nodiscard]] Duration StreamAge() const;
  /// Returns the consumer's metrics in Prometheus' text format. They are listed in
  /// lib/consumer/README.md.
  [[nodiscard]] std::string Metrics() const;

 private:
  class Impl;
  void Add(std::string_view subscription, std::unique_ptr<internal::AnyHandler> handler,
           HandlerSettings settings);

  const std::unique_ptr<Impl> impl_;
};

}  // namespace sluice::consumer
