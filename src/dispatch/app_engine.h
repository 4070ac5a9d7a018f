// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tells the dispatcher where to send App Engine tasks. The operator configures this table, which
// maps the services, versions and instances of an App Engine application to base URLs.
//
// Threading: the table does not change once it is filled, so any thread may then read it.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/tasks/target.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::dispatch {

class AppEngineTable {
 public:
  /// Adds an entry of the form `SERVICE[/VERSION[/INSTANCE]]=URL`. The entry `*=URL` applies to all
  /// services that have no other entry. The default service is called `default`. The URL has a
  /// scheme, a host, and optionally a port and a path prefix.
  /// Errors: INVALID_ARGUMENT if the entry is malformed; ALREADY_EXISTS if its name has an entry.
  Status Add(std::string_view entry);

  /// Returns the base URL of the most specific entry for `routing`.
  /// Errors: NOT_FOUND, with the name of the service, if no entry matches.
  [[nodiscard]] StatusOr<std::string_view> BaseUrl(const core::AppEngineRouting& routing) const;

 private:
  /// The base URL of each entry, without a trailing slash.
  std::map<std::string, std::string, std::less<>> urls_;
};

/// Builds a table from `entries`. Errors: the same as for AppEngineTable::Add.
StatusOr<AppEngineTable> MakeAppEngineTable(const std::vector<std::string>& entries);

}  // namespace sluice::dispatch
