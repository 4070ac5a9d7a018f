// SPDX-License-Identifier: Apache-2.0
#include "dispatch/proxy_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "dispatch/ip_address.h"

namespace sluice::dispatch {
namespace {

using ReadVariable = std::function<const char*(const char*)>;

struct Variable {
  std::string name;
  std::string value;
};

/// The first of `names` that is set in lower or upper case and is not empty.
std::optional<Variable> FirstVariable(const ReadVariable& read,
                                      std::initializer_list<const char*> names) {
  for (const char* const lower : names) {
    for (const std::string& name : {std::string(lower), absl::AsciiStrToUpper(lower)}) {
      const char* const value = read(name.c_str());
      if (value != nullptr && *value != '\0') return Variable{name, value};
    }
  }
  return std::nullopt;
}

Status InvalidVariable(const Variable& variable, const Status& status) {
  return InvalidArgument("environment variable {}: {}", variable.name, Message(status));
}

StatusOr<std::optional<HttpProxy>> ProxyOfVariable(const ReadVariable& read, const char* name) {
  const std::optional<Variable> variable = FirstVariable(read, {name, "all_proxy"});
  if (!variable.has_value()) return std::nullopt;
  StatusOr<HttpProxy> proxy = HttpProxy::Parse(variable->value);
  if (!proxy.ok()) return InvalidVariable(*variable, proxy.status());
  return *std::move(proxy);
}

}  // namespace

StatusOr<HttpProxy> HttpProxy::Parse(std::string_view url) {
  SLUICE_ASSIGN_OR_RETURN(const net::Proxy proxy, net::Proxy::Parse(url));
  const std::string& host = proxy.address.host;
  const bool is_address = host.find(':') != std::string::npos || IpAddress::Parse(host).has_value();
  return HttpProxy{proxy, proxy.address.ToString(), is_address ? "" : host};
}

Status ProxyTable::AddException(std::string_view entry) {
  if (entry.starts_with('.')) entry.remove_prefix(1);
  SLUICE_ASSIGN_OR_RETURN(HostPattern pattern, HostPattern::Parse(entry));
  if (pattern.kind() == HostPattern::Kind::kName) {
    SLUICE_ASSIGN_OR_RETURN(HostPattern domain, HostPattern::Parse(fmt::format("*.{}", entry)));
    exceptions.push_back(std::move(domain));
  }
  exceptions.push_back(std::move(pattern));
  return {};
}

StatusOr<ProxyTable> ProxyTable::FromEnvironment(const ReadVariable& read, bool reads_exceptions) {
  ProxyTable table;
  SLUICE_ASSIGN_OR_RETURN(table.for_http, ProxyOfVariable(read, "http_proxy"));
  SLUICE_ASSIGN_OR_RETURN(table.for_https, ProxyOfVariable(read, "https_proxy"));
  const std::optional<Variable> variable = FirstVariable(read, {"no_proxy"});
  if (!reads_exceptions || !variable.has_value()) return table;
  const std::vector<std::string> entries =
      absl::StrSplit(variable->value, absl::ByAnyChar(", \t"), absl::SkipEmpty());
  for (const std::string& entry : entries) {
    const Status status = table.AddException(entry);
    if (!status.ok()) return InvalidVariable(*variable, status);
  }
  return table;
}

const HttpProxy* ProxyTable::For(const Destination& destination, bool is_https) const {
  const std::optional<HttpProxy>& proxy = is_https ? for_https : for_http;
  const auto matches = [&](const HostPattern& pattern) { return pattern.Matches(destination); };
  if (!proxy.has_value() || std::any_of(exceptions.begin(), exceptions.end(), matches)) {
    return nullptr;
  }
  return &*proxy;
}

}  // namespace sluice::dispatch
