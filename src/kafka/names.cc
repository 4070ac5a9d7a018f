// SPDX-License-Identifier: Apache-2.0
#include "kafka/names.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "base/server_address.h"
#include "base/text.h"

namespace sluice::kafka {
namespace {

constexpr std::string_view kScheme = "kafka://";
constexpr std::size_t kTopicBytesMax = 249;

bool IsWord(std::string_view text, std::string_view marks) {
  return !text.empty() && std::ranges::all_of(text, [marks](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           marks.find(c) != std::string_view::npos;
  });
}

bool IsHostAndPort(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return false;
  if (ParseNumber<std::uint16_t>(text.substr(colon + 1)).value_or(0) == 0) return false;
  const std::string_view host = text.substr(0, colon);
  const bool is_ipv6 = host.starts_with('[') && host.ends_with(']');
  return is_ipv6 ? IsWord(host.substr(1, host.size() - 2), ":.%") : IsWord(host, "._-");
}

/// Comes before any error that quotes the text.
Status CheckNoCredentials(std::string_view text) {
  if (text.find_first_of("@?") == std::string_view::npos) return {};
  return InvalidArgument(
      "credentials and settings belong in the file of properties, not in the address of the "
      "brokers");
}

}  // namespace

StatusOr<std::string> ParseBrokers(std::string_view text) {
  SLUICE_RETURN_IF_ERROR(CheckNoCredentials(text));
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::string_view broker = text.substr(begin, text.find(',', begin) - begin);
    if (!IsHostAndPort(broker))
      return InvalidArgument("the broker \"{}\" is not HOST:PORT", broker);
    begin += broker.size() + 1;
  }
  return std::string(text);
}

StatusOr<std::string> ParseTopic(std::string_view text) {
  if (IsWord(text, "._-") && text.size() <= kTopicBytesMax && text != "." && text != "..") {
    return std::string(text);
  }
  return InvalidArgument(
      "\"{}\" is not a topic's name: 1 to {} letters, digits, dots, underscores and hyphens", text,
      kTopicBytesMax);
}

StatusOr<TopicAddress> ParseUrl(std::string_view url) {
  SLUICE_RETURN_IF_ERROR(CheckNoCredentials(url));
  const std::size_t slash = url.find('/', kScheme.size());
  if (!url.starts_with(kScheme) || slash == std::string_view::npos) {
    return InvalidArgument("\"{}\" is not kafka://HOST:PORT,.../TOPIC", url);
  }
  TopicAddress address;
  SLUICE_ASSIGN_OR_RETURN(address.brokers,
                          ParseBrokers(url.substr(kScheme.size(), slash - kScheme.size())));
  SLUICE_ASSIGN_OR_RETURN(address.topic, ParseTopic(url.substr(slash + 1)));
  return address;
}

bool IsLoopbackBroker(std::string_view broker) {
  return IsLoopbackHost(broker.substr(0, broker.rfind(':')));
}

}  // namespace sluice::kafka
