// SPDX-License-Identifier: Apache-2.0
#include "listener/bound_sockets.h"

#include <sys/socket.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

namespace sluice::listener {
namespace {

// A port that the kernel chose in one family may be in use in the other.
constexpr int kPortChoicesMax = 16;

net::SocketAddress Wildcard(int family, std::uint16_t port) {
  return *net::SocketAddress::OfLiteral(family == AF_INET ? "0.0.0.0" : "::", port);
}

bool WantsBothFamilies(const ListenEntry& entry) {
  return entry.is_host_omitted ||
         entry.address.ToString() == Wildcard(AF_INET6, entry.address.Port()).ToString();
}

bool IsLeftToOthers(const ListenEntry& entry, int family, const std::vector<ListenEntry>& entries) {
  const std::uint16_t port = entry.address.Port();
  return port != 0 && std::ranges::any_of(entries, [&](const ListenEntry& other) {
           return !other.is_host_omitted && other.address.family() == family &&
                  other.address.Port() == port;
         });
}

Status AddSocket(const net::SocketAddress& address, const BindFunction& bind,
                 std::vector<BoundSocket>* sockets) {
  SLUICE_ASSIGN_OR_RETURN(net::UniqueFd fd, bind(address));
  SLUICE_ASSIGN_OR_RETURN(const net::SocketAddress bound, net::BoundAddress(fd.get()));
  sockets->push_back({std::move(fd), bound});
  return {};
}

StatusOr<std::vector<BoundSocket>> BindEntry(const ListenEntry& entry,
                                             const std::vector<ListenEntry>& entries,
                                             const BindFunction& bind) {
  std::vector<BoundSocket> sockets;
  if (!entry.is_host_omitted || !IsLeftToOthers(entry, AF_INET, entries)) {
    SLUICE_RETURN_IF_ERROR(AddSocket(entry.address, bind, &sockets));
  }
  const int other_family = entry.is_host_omitted ? AF_INET6 : AF_INET;
  if (!WantsBothFamilies(entry) || IsLeftToOthers(entry, other_family, entries)) return sockets;

  const std::uint16_t port = (sockets.empty() ? entry.address : sockets.front().address).Port();
  Status status = AddSocket(Wildcard(other_family, port), bind, &sockets);
  // Any other error means that the machine lacks this family.
  if (absl::IsAlreadyExists(status) && (entry.is_host_omitted || entry.address.Port() == 0)) {
    return status;
  }
  return sockets;
}

}  // namespace

StatusOr<ListenEntry> ListenEntry::Parse(const std::string& text) {
  const bool has_no_host = text.starts_with(':') && text.rfind(':') == 0;
  SLUICE_ASSIGN_OR_RETURN(const net::SocketAddress parsed,
                          net::SocketAddress::Parse(has_no_host ? "0.0.0.0" + text : text));
  return ListenEntry{parsed, has_no_host};
}

StatusOr<std::vector<BoundSocket>> BindSockets(const std::vector<ListenEntry>& entries,
                                               const BindFunction& bind) {
  std::vector<BoundSocket> sockets;
  for (const ListenEntry& entry : entries) {
    StatusOr<std::vector<BoundSocket>> added = BindEntry(entry, entries, bind);
    const int choices = entry.address.Port() == 0 ? kPortChoicesMax : 1;
    for (int i = 1; i < choices && absl::IsAlreadyExists(added.status()); ++i) {
      added = BindEntry(entry, entries, bind);
    }
    SLUICE_RETURN_IF_ERROR(added.status());
    std::ranges::move(*added, std::back_inserter(sockets));
  }
  return sockets;
}

}  // namespace sluice::listener
