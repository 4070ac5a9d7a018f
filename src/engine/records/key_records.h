// SPDX-License-Identifier: Apache-2.0
#pragma once

// The record with the settings and health of a queue's key, byte for byte as docs/format/store.md
// describes it.
//
// Threading: any thread may call these pure functions.
// Failure: decoders return the errors that task_records.h describes.

#include <string>
#include <string_view>

#include "core/tasks/flows/key_record.h"
#include "sluice/status.h"

namespace sluice::engine {

[[nodiscard]] std::string EncodeKeyRecord(const core::KeyRecord& record);
[[nodiscard]] StatusOr<core::KeyRecord> DecodeKeyRecord(std::string_view value);

}  // namespace sluice::engine
