// SPDX-License-Identifier: Apache-2.0
#pragma once

// Fuzz targets without gRPC and protobuf, which are also part of the sanitizer builds.

#include <string_view>

namespace sluice::fuzz {

void FuzzNames(std::string_view input);     // resource names
void FuzzLogFrame(std::string_view input);  // headers of segments and frames
void FuzzRecords(std::string_view input);   // the first byte selects the record type
void FuzzMessages(std::string_view input);  // stored messages, and their batches in a frame
void FuzzMessageFilter(std::string_view input);
void FuzzSchedule(std::string_view input);  // cron and App Engine's format

}  // namespace sluice::fuzz
