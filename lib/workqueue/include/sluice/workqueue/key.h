// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keys of a work queue and the names of their objects: the key, unchanged, after a prefix for its
// state. Dispatchers and producers in Go use the same names.
//
// Pure functions; any thread.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::workqueue {

/// A key may have an object in each of these states at once: it can be queued again while it runs,
/// and a dead letter stays until the key succeeds.
enum class KeyState : std::uint8_t { kQueued, kInProgress, kDeadLetter };

/// With the longest prefix, a key of this size fits into an object name of Cloud Storage.
inline constexpr std::size_t kKeyBytesMax = 1000;

/// New keys are UTF-8 without control characters. Errors: INVALID_ARGUMENT.
[[nodiscard]] Status ValidateKey(std::string_view key);

/// The Go queue accepts more: any key that gives a valid object name in `state`, which is UTF-8 of
/// at most 1024 bytes without CR or LF. Such keys can be read, run and revived. Errors:
/// INVALID_ARGUMENT.
[[nodiscard]] Status ValidateStoredKey(KeyState state, std::string_view key);

/// "queued/", "in-progress/" or "dead-letter/".
[[nodiscard]] std::string_view PrefixOf(KeyState state);
[[nodiscard]] std::string ObjectName(KeyState state, std::string_view key);
/// The key in the name of an object in one of the three states. Valid as long as `object_name`.
[[nodiscard]] std::string_view KeyOf(std::string_view object_name);

}  // namespace sluice::workqueue
