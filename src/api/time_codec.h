// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts google.protobuf.Timestamp and Duration. Rejects invalid values, such as nanoseconds
// above 999,999,999, different signs, or the year 30000.
//
// Threading: thread-safe.

#include <cstdint>

#include "google/protobuf/duration.pb.h"
#include "google/protobuf/timestamp.pb.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::api {

inline constexpr std::int64_t kTimestampSecondsMin = -62'135'596'800;  // 0001-01-01

/// Requires: `time` is finite and lies in the years 1 to 9999.
void EncodeTime(Time time, google::protobuf::Timestamp* out);
/// Requires: `span` is finite and shorter than 10,000 years.
void EncodeSpan(Duration span, google::protobuf::Duration* out);

/// Not rounded. Errors: INVALID_ARGUMENT naming `field`.
StatusOr<Time> DecodeTime(const google::protobuf::Timestamp& in, std::string_view field);
/// Not rounded; may be negative. Errors: INVALID_ARGUMENT naming `field`.
StatusOr<Duration> DecodeSpan(const google::protobuf::Duration& in, std::string_view field);

}  // namespace sluice::api
