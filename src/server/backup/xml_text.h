// SPDX-License-Identifier: Apache-2.0
#pragma once

// Extracts values from the XML responses of S3 and STS. It is not a general parser: it relies on
// their elements having no attributes and never containing an element of the same name.
//
// Threading: these are pure functions, which any thread may call.

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <string>
#include <string_view>
#include <vector>

namespace sluice::server {

/// Returns the raw content of each element named `name`.
[[nodiscard]] inline std::vector<std::string_view> XmlElements(std::string_view xml,
                                                               std::string_view name) {
  const std::string open = fmt::format("<{}>", name);
  const std::string close = fmt::format("</{}>", name);
  std::vector<std::string_view> found;
  for (std::size_t at = xml.find(open); at != xml.npos; at = xml.find(open, at)) {
    const std::size_t begin = at + open.size();
    at = xml.find(close, begin);
    if (at == xml.npos) break;
    found.push_back(xml.substr(begin, at - begin));
  }
  return found;
}

/// Returns the unescaped text of the first element named `name`, or an empty string.
[[nodiscard]] inline std::string XmlText(std::string_view xml, std::string_view name) {
  const std::vector<std::string_view> found = XmlElements(xml, name);
  if (found.empty()) return "";
  return absl::StrReplaceAll(std::string(found.front()), {{"&amp;", "&"},
                                                          {"&lt;", "<"},
                                                          {"&gt;", ">"},
                                                          {"&quot;", "\""},
                                                          {"&#34;", "\""},
                                                          {"&apos;", "'"},
                                                          {"&#39;", "'"}});
}

}  // namespace sluice::server
