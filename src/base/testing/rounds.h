// SPDX-License-Identifier: Apache-2.0
#pragma once

// How often a test repeats its steps. Test code only.
//
// With sanitizers a round takes up to 40 times as long, and what they find, they mostly find in the
// first rounds. The ordinary build runs all.
//
//   SLUICE_SOAK_SEEDS=N   run N random histories instead of the default
//   SLUICE_SEED=S         run this seed only

#include <cstdint>
#include <cstdlib>

namespace sluice {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr bool kIsSanitized = true;
#else
inline constexpr bool kIsSanitized = false;
#endif

/// `all`, or a tenth of it with sanitizers.
template <typename Count>
constexpr Count Rounds(Count all) {
  return kIsSanitized ? (all + 9) / 10 : all;
}

/// The seeds of a test with random histories: from `first` to before `end`. A test whose histories
/// are long gives their `cost`, and runs that many times fewer than SLUICE_SOAK_SEEDS.
struct SeedRange {
  explicit SeedRange(std::uint64_t count_default, std::uint64_t cost = 1) {
    const std::uint64_t only = Setting("SLUICE_SEED", 0);
    first = only != 0 ? only : 1;
    const std::uint64_t total = Setting("SLUICE_SOAK_SEEDS", Rounds(count_default) * cost);
    end = first + (only != 0 ? 1 : (total + cost - 1) / cost);
  }

  [[nodiscard]] std::uint64_t count() const { return end - first; }

  std::uint64_t first = 0;
  std::uint64_t end = 0;

 private:
  static std::uint64_t Setting(const char* name, std::uint64_t otherwise) {
    const char* text = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing sets it
    return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
  }
};

}  // namespace sluice
