// SPDX-License-Identifier: Apache-2.0
#include "sim/erasure_marks.h"

#include <string_view>
#include <vector>

#include "base/text.h"
#include "engine/records/cluster_records.h"
#include "engine/records/erasure_records.h"

namespace sluice::sim {
namespace {

constexpr std::string_view kMarkPrefix = "erased data ";
constexpr std::size_t kMarkDigits = 6;

}  // namespace

void WriteErasure(engine::Lane& lane, std::uint64_t number) {
  lane.PutRecord(engine::SharedValueKey("mark"),
                 fmt::format("{}{:0{}}", kMarkPrefix, number, kMarkDigits), [] {});
  lane.PutRecord(std::string(store::kErasuresKey), engine::EncodeErasures({number, lane.now()}),
                 [] {});
}

Status CheckSweptMarksAreGone(const store::Store& store, env::FileSystem& disk,
                              const std::string& log_dir) {
  SLUICE_ASSIGN_OR_RETURN(const engine::ErasureProgress progress,
                          engine::ReadErasureProgress(store));
  if (progress.swept_count == 0) return {};
  for (const std::string& name : disk.List(log_dir).value_or(std::vector<std::string>())) {
    const std::string bytes =
        env::ReadFile(disk, env::JoinPath(log_dir, name), UINT32_MAX).value_or("");
    for (std::size_t at = bytes.find(kMarkPrefix); at != std::string::npos;
         at = bytes.find(kMarkPrefix, at + 1)) {
      const auto number =
          ParseNumber<std::uint64_t>(bytes.substr(at + kMarkPrefix.size(), kMarkDigits));
      if (number && *number <= progress.swept_count)
        return DataLoss("erasure {} counts as swept, but {} still has its data", *number, name);
    }
  }
  return {};
}

}  // namespace sluice::sim
