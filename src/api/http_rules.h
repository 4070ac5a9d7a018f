// SPDX-License-Identifier: Apache-2.0
#pragma once

// Validates HTTP targets of all API versions. Does not check whether a URL is reachable.
//
// Threading: thread-safe.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/compatibility.h"
#include "base/target_limits.h"
#include "core/tasks/model.h"
#include "google/protobuf/map.h"
#include "sluice/status.h"

namespace sluice::api {

/// Errors: INVALID_ARGUMENT naming `field`, also for a control character that is not written as
/// %XX.
Status CheckUrl(std::string_view url, std::string_view field);

/// Returns the headers to store: sorted by name, and with the User-Agent of the service. Drops
/// headers that the service computes, and those with invalid names; control characters become
/// spaces. Moves the strings out of `headers`. Errors: INVALID_ARGUMENT naming `field` for two
/// names that differ only in case, and for too many bytes.
StatusOr<std::vector<core::Header>> StoredHeaders(
    google::protobuf::Map<std::string, std::string>& headers, std::string_view field,
    const Compatibility& compatibility = {});

/// The same for an App Engine task. The User-Agent of the service is appended to that of the
/// caller; with a body, Content-Type and Content-Length are added.
StatusOr<std::vector<core::Header>> StoredAppEngineHeaders(
    google::protobuf::Map<std::string, std::string>& headers, std::size_t body_bytes,
    std::string_view field, const Compatibility& compatibility = {});

/// Errors: INVALID_ARGUMENT naming `field` for a relative URI that does not begin with a slash,
/// contains a space or a control character, or is too long. An empty URI is valid and means `/`.
Status CheckRelativeUri(std::string_view uri, std::string_view field);

/// Errors: INVALID_ARGUMENT if there is a body that `method` does not allow.
Status CheckBody(core::HttpMethod method, std::size_t body_bytes, std::string_view field);
Status CheckAppEngineBody(core::HttpMethod method, std::size_t body_bytes, std::string_view field);

}  // namespace sluice::api
