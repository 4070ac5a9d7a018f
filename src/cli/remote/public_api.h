// SPDX-License-Identifier: Apache-2.0
#pragma once

// Calls the public REST APIs by resource name.
//
// Callers must check a name before it becomes part of a path, so that a call cannot reach another
// resource.
//
// Threading: blocks the calling thread. Failure: as CallAdmin.

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/admin_client.h"
#include "cli/common/exit_code.h"
#include "sluice/status.h"

namespace sluice::cli {

/// The largest page size of all services.
inline constexpr std::uint64_t kPageMax = 1000;

class PublicApi {
 public:
  using Json = nlohmann::json;

  /// This version of Cloud Tasks has more fields of queues, and returns all tasks.
  static constexpr std::string_view kCloudTasks = "/v2beta3/";
  static constexpr std::string_view kPubsub = "/v1/";
  static constexpr std::string_view kScheduler = "/v1/";

  /// The field by which a response is recognized. Google's JSON omits an empty list, so some
  /// responses have no field at all.
  struct Expected {
    std::string_view field;
    Json::value_t type = Json::value_t::array;
    bool may_be_empty = true;
  };
  static constexpr Expected kResource{"name", Json::value_t::string, false};
  static constexpr Expected kEmpty{"", Json::value_t::null, true};
  static constexpr Expected kPublished{"messageIds", Json::value_t::array, false};
  static constexpr Expected kPulled{"receivedMessages", Json::value_t::array, true};

  explicit PublicApi(std::string server, std::string_view root = kCloudTasks)
      : server_(std::move(server)), root_(root) {}

  /// `query` without its question mark, or empty.
  StatusOr<Json> Get(std::string_view name, std::string_view query) const;
  /// A custom method: `Call("projects/.../queues/q", "pause")`.
  StatusOr<Json> Call(std::string_view name, std::string_view verb,
                      const Json& body = Json::object(),
                      const Expected& expected = kResource) const;
  /// Creates a resource whose name the server may choose, in `collection`: "projects/.../queues".
  StatusOr<Json> Create(std::string_view collection, const Json& resource) const;
  /// Creates the resource with this name.
  StatusOr<Json> Put(std::string_view name, const Json& resource) const;
  /// `query` without its question mark, or empty.
  StatusOr<Json> Patch(std::string_view name, std::string_view query, const Json& body) const;
  Status Delete(std::string_view name) const;

  /// Calls `each` for every `member` below `parent`, in the server's order and across all pages.
  /// Decrements `left` for each, and stops at zero.
  Status List(std::string_view parent, std::string_view member, std::string_view query,
              std::uint64_t* left, const std::function<void(const Json&)>& each) const;

 private:
  StatusOr<Json> Send(const AdminRequest& request, const Expected& expected = kResource) const;
  /// `path`: a name, or one with a collection or a method. `query` without its question mark.
  [[nodiscard]] AdminRequest To(std::string_view path, std::string_view query = {}) const;

  std::string server_;
  std::string_view root_;
};

/// Deletes the named resources and prints their names.
ExitCode DeleteNamed(const PublicApi& service, const std::vector<std::string>& names, bool is_json);

}  // namespace sluice::cli
