// SPDX-License-Identifier: Apache-2.0
#include "dispatch/host_pattern.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "base/url.h"

namespace sluice::dispatch {
namespace {

constexpr int kV6Bits = 128;

std::string CanonicalName(std::string_view name) {
  while (name.ends_with('.')) name.remove_suffix(1);
  return absl::AsciiStrToLower(std::string(name));
}

std::string_view WithoutBrackets(std::string_view host) {
  return host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

Status CheckHostName(std::string_view name) {
  const auto is_allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
  };
  if (std::any_of(name.begin(), name.end(), [](unsigned char c) { return c >= 0x80; })) {
    return InvalidArgument("it has a non-ASCII character; write international names in Punycode");
  }
  if (name.starts_with('.')) return InvalidArgument("write *{} for the hosts of a domain", name);
  if (name.empty() || name.find("..") != std::string_view::npos ||
      !std::all_of(name.begin(), name.end(), is_allowed)) {
    return InvalidArgument(
        "write a host name, *.DOMAIN, an address, a range such as 10.0.0.0/8, or *, with an "
        "optional :PORT");
  }
  // No top-level domain is a number, so this is a mistyped address.
  const std::string_view last_label = name.substr(name.rfind('.') + 1);
  if (last_label.find_first_not_of("0123456789") == std::string_view::npos) {
    return InvalidArgument("it is not a valid IPv4 address");
  }
  return {};
}

/// The position of the colon before the port, if there is one.
std::size_t PortSeparator(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return colon;
  const bool has_port = text.find(':') == colon || text[colon - 1] == ']';
  return has_port ? colon : std::string_view::npos;
}

}  // namespace

Destination Destination::Of(std::string_view host, std::uint16_t port) {
  std::string name = CanonicalName(WithoutBrackets(host));
  const std::optional<IpAddress> address = IpAddress::ParseHost(name);
  if (address.has_value()) return {{}, address->Reached(), port};
  return {std::move(name), std::nullopt, port};
}

Destination Destination::At(const IpAddress& resolved) const {
  return {name, resolved.Reached(), port};
}

std::string Destination::ToString() const {
  return JoinHostPort(name.empty() && address.has_value() ? address->ToString() : name, port);
}

StatusOr<HostPattern> HostPattern::Parse(std::string_view text) {
  const auto refuse = [text](std::string_view why) {
    return InvalidArgument("{:?} is not a host pattern: {}", text, why);
  };
  if (text.find("://") != std::string_view::npos) return refuse("omit the scheme and the path");
  HostPattern pattern;
  pattern.text_ = text;
  const std::size_t colon = PortSeparator(text);
  if (colon != std::string_view::npos) {
    pattern.port_ = ParseNumber<std::uint16_t>(text.substr(colon + 1)).value_or(0);
    if (pattern.port_ == 0) return refuse("the port must be a number from 1 to 65535");
  }
  const Status status = pattern.SetHost(WithoutBrackets(text.substr(0, colon)));
  if (!status.ok()) return refuse(Message(status));
  return pattern;
}

Status HostPattern::SetHost(std::string_view host) {
  if (host == "*") return {};
  if (const auto address = IpAddress::Parse(host.substr(0, host.find('/')))) {
    return SetRange(*address, host);
  }
  const bool is_domain = host.starts_with("*.");
  const std::string name = CanonicalName(host.substr(is_domain ? 2 : 0));
  kind_ = is_domain ? Kind::kDomain : Kind::kName;
  name_ = is_domain ? "." + name : name;
  return CheckHostName(name);
}

Status HostPattern::SetRange(const IpAddress& address, std::string_view host) {
  kind_ = Kind::kRange;
  prefix_bits_ = address.bits();
  if (const std::size_t slash = host.find('/'); slash != std::string_view::npos) {
    // The prefix of an IPv4 address in IPv6 notation counts the 96 bits before it.
    const int skipped = host.find(':') == std::string_view::npos ? 0 : kV6Bits - address.bits();
    const int written = ParseNumber<int>(host.substr(slash + 1)).value_or(-1);
    if (written < skipped || written > skipped + address.bits()) {
      return InvalidArgument("the prefix length must be from {} to {}", skipped,
                             skipped + address.bits());
    }
    prefix_bits_ = written - skipped;
  }
  network_ = prefix_bits_ == address.bits() ? address.Reached() : address.Masked(prefix_bits_);
  return {};
}

bool HostPattern::Matches(const Destination& destination) const {
  if (port_ != 0 && port_ != destination.port) return false;
  switch (kind_) {
    case Kind::kAny:
      return true;
    case Kind::kDomain:
      return destination.name.ends_with(name_);
    case Kind::kRange:
      return destination.address.has_value() &&
             destination.address->Masked(prefix_bits_) == network_;
    case Kind::kName:
      return destination.name == name_;
  }
  return false;
}

std::strong_ordering HostPattern::CompareSpecificity(const HostPattern& other) const {
  const auto key = [](const HostPattern& pattern) {
    return std::tuple(pattern.kind_, pattern.name_.size(), pattern.prefix_bits_,
                      pattern.port_ != 0);
  };
  return key(*this) <=> key(other);
}

bool HostPattern::IsOneEndpoint() const {
  return port_ != 0 &&
         (kind_ == Kind::kName || (kind_ == Kind::kRange && prefix_bits_ == network_.bits()));
}

}  // namespace sluice::dispatch
