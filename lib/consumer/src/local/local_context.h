// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state that the receivers and timers of a LocalBroker share.

#include <map>
#include <set>
#include <vector>

#include "local/callback_thread.h"
#include "local/local_service.h"
#include "sluice/consumer/local_broker.h"
#include "sluice/env/mutex.h"

namespace sluice::consumer {

class LocalReceiver;

struct LocalContext {
  explicit LocalContext(Time now) : service(now) {}

  env::Mutex mutex;
  LocalService service ABSL_GUARDED_BY(mutex);
  std::map<SubscriptionName, std::vector<LocalDelivery>> deliveries ABSL_GUARDED_BY(mutex);
  std::set<LocalReceiver*> receivers ABSL_GUARDED_BY(mutex);
  CallbackThread callbacks;
};

}  // namespace sluice::consumer
