// SPDX-License-Identifier: Apache-2.0
#pragma once

// Listings of the commands: the pages of the admin API, and tables or JSON lines as output.
//
// Threading: blocks the calling thread. Failure: as CallAdmin.

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "sluice/status.h"

namespace sluice::cli {

/// Calls `/admin/v1/METHOD`. `has_timeout`: false if the work grows with a backlog.
StatusOr<nlohmann::json> PostAdmin(const std::string& server, std::string_view method,
                                   const nlohmann::json& body, bool has_timeout = true);

struct PagedMethod {
  std::string_view method;
  const char* rows;  // the member of the response
  std::uint64_t page_size_max;
  /// The member of the request that continues a listing; the response has it with `next_`.
  const char* cursor = "page_token";
  bool has_timeout = true;  // as for PostAdmin
};

/// Calls `each` for the rows of all pages. Decrements `left` for each, and stops at zero.
Status ListAdmin(const std::string& server, const PagedMethod& paged, nlohmann::json body,
                 std::uint64_t* left, const std::function<void(const nlohmann::json&)>& each);

/// Prints rows as a table or as JSON. Headings are never printed above an error.
class Listing {
 public:
  using PrintRow = std::function<void(const nlohmann::json&)>;

  /// `headings` may be empty.
  Listing(bool is_json, std::string headings, PrintRow print_row)
      : is_json_(is_json), headings_(std::move(headings)), print_row_(std::move(print_row)) {}

  void Add(const nlohmann::json& row);
  /// Returns `status`, the outcome of reading the rows.
  Status End(Status status);

 private:
  void PrintHeadings();

  const bool is_json_;
  std::string headings_;  // empty once they are printed
  const PrintRow print_row_;
};

}  // namespace sluice::cli
