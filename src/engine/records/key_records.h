// SPDX-License-Identifier: Apache-2.0
#pragma once

// The record of a key, byte for byte as docs/format/store.md describes it.
//
// Pure functions; any thread. Failure: as in task_records.h.

#include <string>
#include <string_view>

#include "core/tasks/flows/key_record.h"
#include "sluice/status.h"

namespace sluice::engine {

[[nodiscard]] std::string EncodeKeyRecord(const core::KeyRecord& record);
[[nodiscard]] StatusOr<core::KeyRecord> DecodeKeyRecord(std::string_view value);

}  // namespace sluice::engine
