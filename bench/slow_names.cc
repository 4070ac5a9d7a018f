// SPDX-License-Identifier: Apache-2.0
//
// A library for LD_PRELOAD that stands in for a name server. Names below hooks.test resolve to
// 127.0.0.1, and every lookup of one that begins with "slow" takes half a second.

#include <dlfcn.h>
#include <netdb.h>

#include <chrono>
#include <string_view>
#include <thread>

extern "C" int getaddrinfo(const char* node, const char* service, const addrinfo* hints,
                           addrinfo** result) {
  static const auto kReal =
      reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  const std::string_view name = node == nullptr ? "" : node;
  if (!name.ends_with(".hooks.test")) return kReal(node, service, hints, result);
  if (name.starts_with("slow")) std::this_thread::sleep_for(std::chrono::milliseconds(500));
  return kReal("127.0.0.1", service, hints, result);
}
