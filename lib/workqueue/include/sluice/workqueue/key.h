// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rules for valid keys, and the names of the objects that represent keys in the object store
// (see object_store.h). An object's name is a prefix for the key's state, followed by the unchanged
// key. Chainguard's Go work queue uses the same names.
//
// Threading: these are pure functions, which any thread may call.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::workqueue {

/// A key may have an object in each of these states at once: it can be queued again while it runs,
/// and a dead letter stays until the key succeeds.
enum class KeyState : std::uint8_t { kQueued, kInProgress, kDeadLetter };

/// The maximum size of a new key. It leaves room for the longest prefix in a Cloud Storage object
/// name.
inline constexpr std::size_t kKeyBytesMax = 1000;

/// Checks a key that is about to be queued. The key must have 1 to kKeyBytesMax bytes of UTF-8,
/// without control characters.
/// Errors: INVALID_ARGUMENT.
[[nodiscard]] Status ValidateKey(std::string_view key);

/// Checks a key that may already be in the store. This is more lenient than ValidateKey, because
/// Chainguard's Go work queue accepts any key that gives a valid object name in `state`. A valid
/// name is UTF-8 of at most 1024 bytes, without CR or LF. If a key passes this check but not
/// ValidateKey, it can still be read, run, and queued again from its dead letter.
/// Errors: INVALID_ARGUMENT.
[[nodiscard]] Status ValidateStoredKey(KeyState state, std::string_view key);

/// Returns "queued/", "in-progress/" or "dead-letter/".
[[nodiscard]] std::string_view PrefixOf(KeyState state);
[[nodiscard]] std::string ObjectName(KeyState state, std::string_view key);
/// Returns the key in an object's name, by removing the prefix of its state. The result points into
/// `object_name`.
[[nodiscard]] std::string_view KeyOf(std::string_view object_name);

}  // namespace sluice::workqueue
