// SPDX-License-Identifier: Apache-2.0
#include "net/read_gate.h"

#include <chrono>

namespace sluice::net {
namespace {

constexpr auto kCheckInterval = std::chrono::milliseconds(50);
constexpr int kIdleChecksMax = 20;  // a second

}  // namespace

bool ReadGate::MayRead(Reader* reader) {
  if (!IsSet()) loop_->timers().Set(this, loop_->now() + kCheckInterval);
  if (reading_ == nullptr) reading_ = reader;
  if (reading_ == reader) {
    idle_checks_ = 0;
    return true;
  }
  if (!reader->is_waiting_) {
    reader->is_waiting_ = true;
    reader->position_ = waiting_.insert(waiting_.end(), reader);
  }
  return false;
}

void ReadGate::Leave(Reader* reader) {
  if (reading_ == reader) reading_ = nullptr;
  if (!reader->is_waiting_) return;
  reader->is_waiting_ = false;
  waiting_.erase(reader->position_);
}

ReadGate::Reader* ReadGate::TakeFirst() {
  Reader* const first = waiting_.front();
  Leave(first);
  return first;
}

void ReadGate::OnTimer() {
  if (!budget_->IsTight()) {
    reading_ = nullptr;
    while (!waiting_.empty()) TakeFirst()->OnReadAllowed();
    return;
  }
  if (reading_ != nullptr && !waiting_.empty() && ++idle_checks_ > kIdleChecksMax) {
    reading_->OnReadTimeout();
  }
  if (reading_ == nullptr && !waiting_.empty()) {
    reading_ = TakeFirst();
    idle_checks_ = 0;
    reading_->OnReadAllowed();
  }
  if (reading_ != nullptr) loop_->timers().Set(this, loop_->now() + kCheckInterval);
}

}  // namespace sluice::net
