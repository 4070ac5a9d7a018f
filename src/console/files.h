// SPDX-License-Identifier: Apache-2.0
#pragma once

// The files of the web pages, as the build has embedded them (embed.py). Constants; any thread.

#include <cstddef>
#include <span>
#include <string_view>

namespace sluice::console {

struct File {
  std::string_view path;  // of the request: `/ui/app.js`; that of index.html is `/ui/`
  std::string_view content_type;
  std::string_view etag;  // with its quotation marks
  std::size_t bytes = 0;  // unpacked
  std::string_view gzip;
};

[[nodiscard]] std::span<const File> Files();

}  // namespace sluice::console
