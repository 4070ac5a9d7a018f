// SPDX-License-Identifier: Apache-2.0
#include "cli/admin_listing.h"

#include <algorithm>

#include "cli/admin_client.h"
#include "cli/terminal.h"

namespace sluice::cli {

StatusOr<nlohmann::json> PostAdmin(const std::string& server, std::string_view method,
                                   const nlohmann::json& body, bool has_timeout) {
  AdminRequest request;
  request.server = server;
  request.path = fmt::format("/admin/v1/{}", method);
  request.json_body = BodyOf(body);
  request.has_timeout = has_timeout;
  return CallAdmin(request);
}

Status ListAdmin(const std::string& server, const PagedMethod& paged, nlohmann::json body,
                 std::uint64_t* left, const std::function<void(const nlohmann::json&)>& each) {
  const std::string next = fmt::format("next_{}", paged.cursor);
  while (*left > 0) {
    // A selection by ids has a single page, and refuses a size.
    if (!body.contains("ids")) body["page_size"] = std::min(*left, paged.page_size_max);
    SLUICE_ASSIGN_OR_RETURN(const nlohmann::json page,
                            PostAdmin(server, paged.method, body, paged.has_timeout));
    for (const nlohmann::json& row : page.value(paged.rows, nlohmann::json::array())) {
      if (*left == 0) break;
      --*left;
      each(row);
    }
    // A page may be short or empty without being the last.
    if (!page.contains(next)) break;
    body[paged.cursor] = page[next];
  }
  return absl::OkStatus();
}

void Listing::Add(const nlohmann::json& row) {
  PrintHeadings();
  is_json_ ? PrintJson(row) : print_row_(row);
}

Status Listing::End(Status status) {
  if (status.ok()) PrintHeadings();
  return status;
}

void Listing::PrintHeadings() {
  if (!is_json_ && !headings_.empty()) PrintLine("{}", std::exchange(headings_, {}));
}

}  // namespace sluice::cli
