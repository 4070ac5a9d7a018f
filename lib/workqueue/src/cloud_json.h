// SPDX-License-Identifier: Apache-2.0
#pragma once

// Bodies of Cloud Storage's JSON API.
//
// Pure functions; any thread. Failure: UNAVAILABLE for a response that does not come from the API,
// for example from a proxy.

#include <string>
#include <string_view>
#include <vector>

#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

/// The fields that ParseObject reads, for the parameter `fields`.
inline constexpr std::string_view kObjectFields =
    "name,generation,metageneration,metadata,timeCreated";

[[nodiscard]] StatusOr<Object> ParseObject(std::string_view json);
struct Listed {
  std::vector<Object> objects;
  std::string next_page_token;  // empty at the end
};
[[nodiscard]] StatusOr<Listed> ParseListing(std::string_view json, bool has_names_only);
/// The token with which an unfinished copy continues; empty when it is done.
[[nodiscard]] StatusOr<std::string> ParseRewriteToken(std::string_view json);
/// The object in the response to a finished copy.
[[nodiscard]] StatusOr<Object> ParseRewritten(std::string_view json);

/// A resource with metadata, and with a name unless that is empty.
[[nodiscard]] std::string ResourceJson(std::string_view name, const Metadata& metadata);
[[nodiscard]] std::string ChangeJson(const MetadataChange& change);

/// The fields of a bucket that CheckBucketJson reads.
inline constexpr std::string_view kBucketFields = "versioning,retentionPolicy";
/// Errors: FAILED_PRECONDITION for a bucket that keeps what is deleted.
[[nodiscard]] Status CheckBucketJson(std::string_view json);

/// The status for a response that is not 2xx.
[[nodiscard]] Status ErrorOf(int http_status, std::string_view body);

}  // namespace sluice::workqueue
