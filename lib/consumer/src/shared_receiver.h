// SPDX-License-Identifier: Apache-2.0
#pragma once

// A receiver must stay open after its runner has stopped, until the jobs with its messages have
// settled them. So the runner and its jobs share it, and it closes with its last owner.
//
// Threading: any thread. Ownership: the context outlives the receiver.

#include <memory>
#include <utility>

#include "context.h"
#include "sluice/consumer/broker.h"

namespace sluice::consumer {

class SharedReceiver {
 public:
  /// The receiver counts in Context::unfinished until it is closed.
  static std::shared_ptr<Receiver> Open(Context* context, ReceiverOptions options) {
    const auto owner = std::make_shared<SharedReceiver>(context, std::move(options));
    return {owner, owner->receiver_.get()};
  }

  SharedReceiver(Context* context, ReceiverOptions options) : context_(*context) {
    context_.unfinished.Add();
    receiver_ = context_.broker->Receive(std::move(options));
  }
  SharedReceiver(const SharedReceiver&) = delete;
  SharedReceiver& operator=(const SharedReceiver&) = delete;

  /// Closes on the pool, because Close blocks, and the last owner may hold the runner's lock or be
  /// in a callback of the broker.
  ~SharedReceiver() {
    context_.pool->Post([&context = context_, receiver = std::move(receiver_)]() mutable {
      receiver->Close(kCloseTimeout);
      receiver.reset();
      context.unfinished.Done();
    });
  }

 private:
  /// For the service to confirm the last settlements.
  static constexpr Duration kCloseTimeout = absl::Seconds(10);

  Context& context_;
  std::unique_ptr<Receiver> receiver_;
};

}  // namespace sluice::consumer
