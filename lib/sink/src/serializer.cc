// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/serializer.h"

#include <exception>

namespace sluice::sink {

// This is not in the header, which must also compile with -fno-exceptions.
Status CatchRecordError(absl::FunctionRef<void()> function) {
  try {
    function();
    return {};
  } catch (const std::exception& error) {
    return InvalidArgument("an exception was thrown: {}", error.what());
  } catch (...) {
    return InvalidArgument("an exception was thrown");
  }
}

}  // namespace sluice::sink
