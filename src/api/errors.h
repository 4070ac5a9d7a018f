// SPDX-License-Identifier: Apache-2.0
#pragma once

// Maps sluice::Status to errors of the public API: google.rpc.Status, which gRPC sends in the
// trailer grpc-status-details-bin, and the HTTP status and code name for REST. Error details are
// attached where they are known, as payloads of the status under their type URL.
//
// The status that ends a gRPC call is made by errors_grpc.h.
//
// Threading: pure functions, any thread.
// Failure: a detail that cannot be parsed is omitted.

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "google/rpc/status.pb.h"
#include "sluice/status.h"

namespace sluice::api {

/// Longer messages are truncated, since clients reject trailers over 8 KiB.
inline constexpr std::size_t kErrorMessageBytesMax = 2048;

/// The HTTP status for `code`, as defined in google/rpc/code.proto.
[[nodiscard]] int HttpStatusOf(absl::StatusCode code);
/// The code's name on the wire: "INVALID_ARGUMENT".
[[nodiscard]] std::string_view NameOf(absl::StatusCode code);

/// The error in the form of the public API. Details are in the order of their type URLs.
[[nodiscard]] google::rpc::Status ToRpcStatus(const Status& status);

/// The message for clients: at most kErrorMessageBytesMax bytes of valid UTF-8, even if it quotes
/// invalid UTF-8 or is truncated within a character.
[[nodiscard]] std::string ClientMessage(const Status& status);

// --- Details. They have no effect on an OK status. A second detail of the same type replaces the
// first, except that field violations are added. ---

/// google.rpc.Help with one link.
void AddHelp(Status* status, std::string_view description, std::string_view url);
/// google.rpc.ErrorInfo: a machine-readable reason with metadata.
using ErrorMetadata = std::vector<std::pair<std::string, std::string>>;
void AddErrorInfo(Status* status, std::string_view reason, std::string_view domain,
                  const ErrorMetadata& metadata = {});
/// A second ErrorInfo, after the first.
void AddSecondErrorInfo(Status* status, std::string_view reason, std::string_view domain,
                        const ErrorMetadata& metadata = {});
/// google.rpc.ResourceInfo: which resource the error is about.
void AddResourceInfo(Status* status, std::string_view type, std::string_view name);
/// google.rpc.BadRequest: the path of the invalid request field.
void AddFieldViolation(Status* status, std::string_view field, std::string_view description);

/// Returns the field of the first field violation, or an empty string if there is none.
[[nodiscard]] std::string ViolatedField(const Status& status);

/// Returns `status` with a field violation added.
[[nodiscard]] Status AtField(std::string_view field, Status status);

}  // namespace sluice::api
