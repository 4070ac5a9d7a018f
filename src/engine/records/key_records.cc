// SPDX-License-Identifier: Apache-2.0
#include "engine/records/key_records.h"

#include "engine/records/record_codec.h"

namespace sluice::engine {

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::KeyRecord> record) {
  auto& [url, sign, limits, is_paused] = record.settings;
  auto& [last_success, last_error, failures_since, is_failing] = record.health;
  c.KnownFlags("flags", is_paused, is_failing, last_success, failures_since, last_error);
  c.Bytes(record.key);
  c.Bytes(url);
  c.Bytes(sign);
  c.Double(limits.rate);
  c.Int(limits.burst);
  c.Int(limits.concurrency);
  if (last_success) c.Time(*last_success);
  if (failures_since) c.Time(*failures_since);
  if (!last_error) return;
  c.Time(last_error->time);
  c.Int(last_error->http_status);
  c.Int(last_error->status.code);
  c.Bytes(last_error->status.message);
}

std::string EncodeKeyRecord(const core::KeyRecord& record) { return EncodeRecord(record); }
StatusOr<core::KeyRecord> DecodeKeyRecord(std::string_view value) {
  return DecodeRecord<core::KeyRecord>("key", value);
}

}  // namespace sluice::engine
