// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options for the connections of tasks and pushes. Plain values; dispatch_option_table.h has
// their keys.

#include <cstddef>
#include <string>
#include <vector>

namespace sluice::config {

struct DeliveryOptions {
  std::vector<std::string> allow;  // dispatch::HostPattern
  std::vector<std::string> deny;
  bool public_only = false;
  std::string proxy;                  // dispatch::HttpProxy; empty: none
  std::vector<std::string> no_proxy;  // dispatch::ProxyTable::AddException
  bool proxy_from_environment = false;
  std::string ca;  // empty: the system's
  std::string client_cert;
  std::string client_key;
  std::string signing_secrets;
  std::size_t response_bytes_max = 1024;
};

}  // namespace sluice::config
