// SPDX-License-Identifier: Apache-2.0
#include "config/notes.h"

#include <fmt/format.h>

#include "config/header_options.h"

namespace sluice::config {

void NoteCollector::AddIgnored(const FilePosition& position, const std::string& reason) {
  if (!seen_.insert(reason).second) return;
  notes_.push_back({Note::Kind::kIgnored, {}, fmt::format("{}: {}", position.ToString(), reason)});
}

void NoteCollector::AddUnknownHeaders(const FilePosition& position,
                                      const std::vector<core::Header>& headers) {
  for (const core::Header& header : headers) {
    const std::string warning = UnknownHeaderWarning(header.name);
    if (!warning.empty()) AddIgnored(position, warning);
  }
}

void NoteCollector::OnWouldRefuse(std::string_view rule, std::string_view reason) {
  AddRule(Note::Kind::kWouldRefuse, rule, reason);
}

void NoteCollector::OnWouldDiffer(std::string_view rule, std::string_view reason) {
  AddRule(Note::Kind::kWouldDiffer, rule, reason);
}

void NoteCollector::AddRule(Note::Kind kind, std::string_view rule, std::string_view reason) {
  if (!seen_.emplace(rule).second) return;
  notes_.push_back({kind, rule, fmt::format("{}: {}", entry_.ToString(), reason)});
}

}  // namespace sluice::config
