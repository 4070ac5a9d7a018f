// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes the last message of a process that is about to end because it cannot continue.
//
// Threading: any thread.

#include <string>

namespace sluice {

/// Writes `text` to standard error, unless another writer is set.
void WriteFatalMessage(const std::string& text);

/// A server sets a writer that gives up after a while. Otherwise, a log that nobody reads would
/// keep a broken server from ending.
void SetFatalMessageWriter(void (*writer)(const std::string& text));

}  // namespace sluice
