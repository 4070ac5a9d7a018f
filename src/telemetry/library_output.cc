// SPDX-License-Identifier: Apache-2.0
#include "telemetry/library_output.h"

#include <utility>

namespace sluice::telemetry {

LibraryOutput::LibraryOutput(Logger& log) {
  cookie_io_functions_t functions{};
  functions.write = [](void* logger, const char* text, std::size_t size) {
    static_cast<Logger*>(logger)->WriteText({text, size});
    return static_cast<ssize_t>(size);
  };
  std::FILE* const stream = ::fopencookie(&log, "w", functions);
  if (stream == nullptr) return;
  std::setvbuf(stream, nullptr, _IOLBF, BUFSIZ);  // so that no event lands inside a line
  original_ = std::exchange(stderr, stream);      // glibc documents it as an ordinary variable
}

LibraryOutput::~LibraryOutput() {
  if (original_ != nullptr) std::fclose(std::exchange(stderr, original_));
}

}  // namespace sluice::telemetry
