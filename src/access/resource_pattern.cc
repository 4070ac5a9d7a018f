// SPDX-License-Identifier: Apache-2.0
#include "access/resource_pattern.h"

#include <algorithm>

namespace sluice::access {
namespace {

constexpr std::string_view kEverything = "*";
constexpr std::string_view kProjects = "projects/";

}  // namespace

std::string_view TakeSegment(std::string_view* name) {
  const std::size_t slash = name->find('/');
  const std::string_view segment = name->substr(0, slash);
  name->remove_prefix(slash == std::string_view::npos ? name->size() : slash + 1);
  return segment;
}

// Greedy: after a mismatch, the last wildcard takes one character more. Takes at most the product
// of both lengths.
bool FitsWildcards(std::string_view text, std::string_view pattern) {
  std::size_t at = 0;
  std::size_t in_pattern = 0;
  std::size_t last_wildcard = std::string_view::npos;
  std::size_t taken_from = 0;
  while (at < text.size()) {
    if (in_pattern < pattern.size() && pattern[in_pattern] == '*') {
      last_wildcard = in_pattern++;
      taken_from = at;
    } else if (in_pattern < pattern.size() && pattern[in_pattern] == text[at]) {
      ++in_pattern;
      ++at;
    } else if (last_wildcard != std::string_view::npos) {
      in_pattern = last_wildcard + 1;
      at = ++taken_from;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', in_pattern) == std::string_view::npos;
}

StatusOr<ResourcePattern> ResourcePattern::Parse(std::string_view text) {
  const bool is_name = text.starts_with(kProjects) && !text.ends_with('/') &&
                       text.find("//") == std::string_view::npos;
  if (text != kEverything && !is_name) {
    return InvalidArgument(
        "\"{}\" names no resources: write projects/P, a name below it, or * for everything", text);
  }
  return ResourcePattern(std::string(text), text.find('*') != std::string_view::npos);
}

bool ResourcePattern::Overlaps(const ResourcePattern& other) const {
  std::string_view mine = text_;
  std::string_view theirs = other.text_;
  while (!mine.empty() && !theirs.empty()) {
    const std::string_view a = TakeSegment(&mine);
    const std::string_view b = TakeSegment(&theirs);
    if (!a.contains('*') || !b.contains('*')) {
      if (!FitsWildcards(a, b) && !FitsWildcards(b, a)) return false;
      continue;
    }
    // The wildcards of each can take up whatever the other has between its own.
    const std::size_t head = std::min(a.find('*'), b.find('*'));
    const std::size_t tail = std::min(a.size() - a.rfind('*'), b.size() - b.rfind('*')) - 1;
    if (!a.starts_with(b.substr(0, head)) || !a.ends_with(b.substr(b.size() - tail))) return false;
  }
  return true;
}

bool ResourcePattern::Covers(std::string_view resource) const {
  if (!has_wildcard_) {
    return resource.starts_with(text_) &&
           (resource.size() == text_.size() || resource[text_.size()] == '/');
  }
  if (text_ == kEverything) return true;
  std::string_view pattern = text_;
  while (!pattern.empty()) {
    if (resource.empty()) return false;
    if (!FitsWildcards(TakeSegment(&resource), TakeSegment(&pattern))) return false;
  }
  return true;
}

}  // namespace sluice::access
