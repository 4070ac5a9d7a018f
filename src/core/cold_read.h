// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "sluice/status.h"

namespace sluice::core {

/// Returns the status by which a command reports that it needs data that is only on disk. The
/// command has changed nothing, and the engine runs it again once the data is in memory. This
/// status never reaches a client.
[[nodiscard]] Status ColdRead();
[[nodiscard]] bool IsColdRead(const Status& status);

}  // namespace sluice::core
