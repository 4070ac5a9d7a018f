// SPDX-License-Identifier: Apache-2.0
#pragma once

// librdkafka, which is loaded on demand, and owners of its objects. A function that the linker
// misses needs a line in library.cc.
//
// Threading: as librdkafka.

#include <librdkafka/rdkafka.h>

#include <array>
#include <memory>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::kafka {

/// Must have succeeded before any function of librdkafka is called. Errors: FAILED_PRECONDITION.
Status LoadLibrary();

template <auto destroy>
struct Destroyer {
  void operator()(auto* object) const { destroy(object); }
};
template <typename Object, auto destroy>
using Owned = std::unique_ptr<Object, Destroyer<destroy>>;

using Configuration = Owned<rd_kafka_conf_t, rd_kafka_conf_destroy>;
using Event = Owned<rd_kafka_event_t, rd_kafka_event_destroy>;
using Queue = Owned<rd_kafka_queue_t, rd_kafka_queue_destroy>;

/// Where librdkafka writes why a call failed.
using ErrorText = std::array<char, 512>;

/// A finite wait as librdkafka takes it.
[[nodiscard]] inline int Milliseconds(Duration wait) {
  return static_cast<int>(absl::ToInt64Milliseconds(wait));
}

/// Whether a broker does not know the topic or the partition.
[[nodiscard]] inline bool IsUnknownTopic(rd_kafka_resp_err_t error) {
  return error == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART ||
         error == RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC || error == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION;
}

}  // namespace sluice::kafka
