// SPDX-License-Identifier: Apache-2.0
// The records of jobs, as written by hand from docs/format/records.md.
#include "engine/records/job_records.h"

#include <gtest/gtest.h>

namespace sluice::engine {
namespace {

using namespace std::string_literals;

TEST(JobRecords, SettingsOfVersion1) {
  core::JobSettings job{
      "d", "s", "z", absl::Microseconds(3), {}, core::JobMessage{"t", "m", {{"k", "v"}}}};
  const std::string message = "\1\1d\1s\1z\6\0\0\1\1t\1m\1\1k\1v"s;
  EXPECT_EQ(EncodeJobSettings(job), message);
  EXPECT_EQ(DecodeJobSettings(message).value(), job);

  job.is_from_cron_file = true;
  job.retry = core::RetryConfig{2, {}, absl::Microseconds(1), absl::Microseconds(2), 3};
  job.target = core::HttpRequest{.url = "u",
                                 .headers = {{"k", "v"}},
                                 .body = "b",
                                 .app_engine = core::AppEngineRouting{.service = "w"},
                                 .token = core::OidcToken{"e", "a"}};
  const std::string request = "\1\1d\1s\1z\6\1\1\4\0\2\4\6\0\1\1u\1\1k\1v\1b\1\1w\0\0\0\2\1e\1a"s;
  EXPECT_EQ(EncodeJobSettings(job), request);
  EXPECT_EQ(DecodeJobSettings(request).value(), job);
  for (std::size_t size = 0; size < request.size(); ++size)
    EXPECT_FALSE(DecodeJobSettings(request.substr(0, size)).ok());
}

TEST(JobRecords, ProgressOfVersion1) {
  const auto at = absl::FromUnixMicros;
  core::JobProgress progress{true, at(1), at(2), at(3), std::nullopt, 7, 4, 2, 1};
  progress.runs.push_back({7, at(1), at(2), at(3), 2, 1, true, {}, false, /*attempt=*/9});
  progress.outcomes.push_back({at(1), at(2), 0, {3, "m"}});
  progress.last_response.emplace().body = "b";
  progress.last_response->is_truncated = true;
  const std::string record = "\1\1\2\1\4\1\6\0\7\4\2\1\1\7\2\4\6\4\2\1\1\2\4\0\6\1m\1\0\0\1b\2"s;
  EXPECT_EQ(EncodeJobProgress(DecodeJobProgress(record).value()), EncodeJobProgress(progress));
}

TEST(JobRecords, ProgressOfVersion2) {
  const auto at = absl::FromUnixMicros;
  core::JobProgress progress{
      .user_update_time = at(1), .skipped = {1, 2, 3, 4}, .was_declared = true};
  progress.runs.push_back({7, at(1), at(2), at(3), 0, 0, false, at(4), true});
  progress.position = {at(1), 3, at(2), at(4)};
  progress.skips.push_back({core::SkipReason::kPaused, {at(1), at(2), 9}});
  const std::string record =
      "\2\0\2\0\0\0\0\0\0\0\1\7\2\4\6\0\0\0\1\10\1\0\0\1\2\6\4\1\10\1\2\3\4\1\2\2\4\11\1"s;
  EXPECT_EQ(EncodeJobProgress(progress), record);
  EXPECT_EQ(EncodeJobProgress(DecodeJobProgress(record).value()), record);
}

}  // namespace
}  // namespace sluice::engine
