// SPDX-License-Identifier: Apache-2.0
#pragma once

// Recognizes credentials in headers and URLs, and hides them. Sluice cannot know what a receiver
// takes for a secret, so these functions go by names and shapes.
//
// Pure functions; any thread.

#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice {

/// What stands in the place of a credential.
inline constexpr std::string_view kHidden = "[hidden]";

/// Whether the name of a header suggests that its value is a credential.
[[nodiscard]] bool IsCredentialHeader(std::string_view name);

/// Whether a header stays behind when a redirect, or the URL of a key, sends its request to another
/// origin. That is a credential header, unless its name clearly says that it is not a secret,
/// because dropping a header does more harm than hiding it. In strict mode, it is only
/// Authorization and Cookie, as at Google.
[[nodiscard]] bool StaysAtOrigin(std::string_view header_name, bool is_strict);

/// Hides the user and password of `url`, the query parameters that are named like credentials, and
/// the path segments that look random. `url` may be only a path or, from its `?`, a query. The
/// hidden passwords and parameters are appended to `hidden`, and the segments to `hidden_segments`,
/// in the form that RedactCredential takes.
[[nodiscard]] std::string HideCredentialsInUrl(std::string_view url, std::string* hidden = nullptr,
                                               std::string* hidden_segments = nullptr);

/// Refuses a setting that has been copied from a response in which it was hidden.
/// Errors: INVALID_ARGUMENT.
Status CheckNotHidden(std::string_view value, std::string_view field);

/// Whether `value` has `${NAME}`, with which people expect to insert a secret from the environment.
/// Outside a credential, a name with small letters is more likely part of a template.
[[nodiscard]] bool HasVariableReference(std::string_view value, bool is_credential);

/// Hides each part of a header value, such as the token after `Bearer`, wherever a receiver has
/// echoed it in `text`. A part that is too short to be a secret stays. `text` may be truncated in
/// the middle of a secret.
void RedactCredential(std::string_view value, std::string* text);

}  // namespace sluice
