// SPDX-License-Identifier: Apache-2.0
#pragma once

// A journal in memory for tests, with one client. It stores each record at once, and confirms it at
// the next Poll.
//
// Threading: one thread.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "journal/journal.h"

namespace sluice::journal {

struct MemoryJournal final : PolledJournal {
  [[nodiscard]] Bounds bounds() const override { return at_start; }
  void Append(std::uint64_t tag, std::string_view header, std::string_view body) override {
    unconfirmed.emplace_back(tag, std::ssize(records));
    records.push_back(std::string(header).append(body));
  }
  void ReadFrom(Offset offset) override { next = offset; }
  void StopReading() override { next.reset(); }
  void Poll(Duration /*wait*/, JournalListener& listener) override {
    for (const auto& [tag, offset] : std::exchange(unconfirmed, {}))
      listener.OnAppended(tag, offset);
    if (next && !read_error.ok()) return listener.OnReadFailed(read_error);
    while (next && *next < std::ssize(records)) {
      const Offset offset = (*next)++;
      listener.OnRecord(offset, records[offset]);
    }
  }
  void Wake() override {}

  std::vector<std::string> records;
  Bounds at_start;
  std::vector<std::pair<std::uint64_t, Offset>> unconfirmed;  // with their tags
  std::optional<Offset> next;
  Status read_error;
};

}  // namespace sluice::journal
