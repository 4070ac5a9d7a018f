// SPDX-License-Identifier: Apache-2.0
#pragma once

// Shared by the subcommands for resources: calls of the public REST APIs by resource name, and the
// output of resources.
//
// Callers must check a name before it becomes part of a path, so that a call cannot reach another
// resource.
//
// Threading: blocks the calling thread. Failure: as CallAdmin.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <functional>
#include <limits>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "cli/admin_client.h"
#include "cli/exit_code.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::cli {

/// `--server`; its default is SLUICE_SERVER or the default address.
void AddServerOption(CLI::App* command, std::string* server);

/// The largest page size of all services.
inline constexpr std::uint64_t kPageMax = 1000;

/// Validates a number of entries. Returns the error or an empty string.
[[nodiscard]] std::string CheckCount(const std::string& text);

/// `--limit` of a listing.
inline constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();
void AddLimitOption(CLI::App* command, std::uint64_t* limit);

/// `--json`.
void AddJsonFlag(CLI::App* command, bool* is_json);

/// Refuses an empty value, such as that of an unset shell variable, which would select everything.
[[nodiscard]] std::string CheckNotEmpty(const std::string& text);

/// `--search`, which is also called `--filter`, as in the admin API.
void AddSearchOption(CLI::App* command, std::string* text, const char* help);
inline constexpr const char* kMessageSearchHelp =
    "Only messages with this text in their data, attributes, ordering key or ID";

/// The value of `--flag`, a time or a duration before now, in RFC 3339. Errors: INVALID_ARGUMENT.
StatusOr<std::string> ParseMoment(std::string_view flag, const std::string& text);

/// Throws std::system_error, as fmt::print does, if standard output cannot be written.
void FlushOutput();

/// Adds a flag for a duration, which ParseSpan reads.
void AddSpanFlag(CLI::App* command, const char* name, std::string* value, const char* help);

/// The value of `--flag`, a duration. Errors: INVALID_ARGUMENT.
StatusOr<Duration> ParseSpan(std::string_view flag, const std::string& text);

/// The same for a field in whole seconds.
StatusOr<std::int64_t> ParseSeconds(std::string_view flag, const std::string& text);

/// Prints the error. Returns kUsage for INVALID_ARGUMENT, otherwise kFailure.
ExitCode Fail(const Status& status);

class PublicApi {
 public:
  using Json = nlohmann::json;

  /// This version of Cloud Tasks has more fields of queues, and returns all tasks.
  static constexpr std::string_view kCloudTasks = "/v2beta3/";
  static constexpr std::string_view kPubsub = "/v1/";

  explicit PublicApi(std::string server, std::string_view root = kCloudTasks)
      : server_(std::move(server)), root_(root) {}

  /// `query` without its question mark, or empty.
  StatusOr<Json> Get(std::string_view name, std::string_view query) const;
  /// A custom method: `Call("projects/.../queues/q", "pause")`.
  StatusOr<Json> Call(std::string_view name, std::string_view verb,
                      const Json& body = Json::object()) const;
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
  /// `path`: a name, or one with a collection or a method. `query` without its question mark.
  [[nodiscard]] AdminRequest To(std::string_view path, std::string_view query = {}) const;

  std::string server_;
  std::string_view root_;
};

/// The value at `pointer` ("/stats/tasksCount"), or `otherwise`.
[[nodiscard]] std::string ValueText(const nlohmann::json& resource, const char* pointer,
                                    std::string_view otherwise);

/// Prints each field on a line, with its path as in update masks, or the server's JSON.
void PrintResource(const nlohmann::json& resource, bool is_json);

/// Prints the name of a resource, or the server's JSON.
void PrintName(const nlohmann::json& resource, bool is_json);

/// Prints `NAME: WHAT`, or the JSON of the resource.
void PrintChange(const nlohmann::json& resource, std::string_view what, bool is_json);

/// Runs `act` for all names, even after a failure.
ExitCode ForEachName(const std::vector<std::string>& names,
                     const std::function<Status(const std::string&)>& act);

/// Deletes the named resources and prints their names.
ExitCode DeleteNamed(const PublicApi& service, const std::vector<std::string>& names, bool is_json);

}  // namespace sluice::cli
