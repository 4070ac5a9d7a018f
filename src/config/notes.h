// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a valid configuration file has that deserves a warning. Parsing has no effects, so the notes
// are collected, and the server logs them.
//
// Threading: one thread.

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/compatibility.h"
#include "config/file_position.h"
#include "core/tasks/target.h"

namespace sluice::config {

struct Note {
  enum class Kind : std::uint8_t { kIgnored, kMisread, kWouldRefuse, kWouldDiffer };
  Kind kind = Kind::kIgnored;
  std::string_view rule;  // of Compatibility; empty for kIgnored and kMisread
  std::string text;       // begins with the position
};

/// Keeps the first note of each rule, and of each reason to ignore something.
class NoteCollector final : public Compatibility::Observer {
 public:
  explicit NoteCollector(std::vector<Note>* notes) : notes_(*notes) {}

  void AddIgnored(const FilePosition& position, const std::string& reason);
  /// Notes each `Sluice-*` header that is not one of Sluice's.
  void AddUnknownHeaders(const FilePosition& position, const std::vector<core::Header>& headers);

  /// Sets the position for the following calls of the observer.
  void BeginEntry(const FilePosition& position) { entry_ = position; }
  void OnWouldRefuse(std::string_view rule, std::string_view reason) override;
  void OnWouldDiffer(std::string_view rule, std::string_view reason) override;

 private:
  void AddRule(Note::Kind kind, std::string_view rule, std::string_view reason);

  std::vector<Note>& notes_;
  std::set<std::string> seen_;
  FilePosition entry_;
};

}  // namespace sluice::config
