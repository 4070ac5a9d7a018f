// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads messages in Avro's binary encoding with the revision of the schema that their attributes
// name. A revision never changes, so each is requested once, also when several messages need it at
// the same time. After a failure, the next request is sent after kRetryDelay; until then, calls
// return the failure.
//
// Threading: any thread; the first message of a revision blocks until the service has responded.
// Ownership: the broker outlives the reader.
// Failure: INVALID_ARGUMENT if the message does not match its schema, names none or one that does
// not exist; those of the service.

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "api/schemas/avro_types.h"
#include "sluice/consumer/broker.h"
#include "sluice/consumer/codec.h"
#include "sluice/env/mutex.h"

namespace sluice::consumer {

class AvroReader final : public SchemaReader {
 public:
  static constexpr Duration kRetryDelay = absl::Seconds(1);
  /// At this size the cache is cleared.
  static constexpr std::size_t kRevisionsMax = 1000;

  /// `warn` receives a line for each request that failed, unless the schema does not exist.
  AvroReader(Broker& broker, std::function<void(std::string_view)> warn)
      : broker_(broker), warn_(std::move(warn)) {}

  StatusOr<nlohmann::json> ReadBinary(const Message& message) override;

 private:
  using Types = std::shared_ptr<const api::AvroTypes>;
  struct Revision {  // guarded by mutex_
    bool is_requested = false;
    StatusOr<Types> types = nullptr;  // null: not yet requested
    env::MonotonicTime retry_at = {};
  };

  StatusOr<Types> TypesOf(const std::string& name);
  StatusOr<Types> Request(const std::string& name);

  Broker& broker_;
  const std::function<void(std::string_view)> warn_;
  env::Mutex mutex_;
  env::CondVar loaded_;
  absl::flat_hash_map<std::string, std::shared_ptr<Revision>> revisions_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::consumer
