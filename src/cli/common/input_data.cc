// SPDX-License-Identifier: Apache-2.0
#include "cli/common/input_data.h"

#include <cerrno>
#include <cstdio>
#include <memory>
#include <string_view>
#include <system_error>

#include "base/text_encoding.h"
#include "cli/common/terminal.h"

namespace sluice::cli {
namespace {

struct InputDataCloser {
  void operator()(std::FILE* file) const {
    if (file != stdin) std::fclose(file);
  }
};

bool HasByteOrderMark(std::string_view data) {
  return data.starts_with(kUtf8ByteOrderMark) || data.starts_with("\xFF\xFE") ||
         data.starts_with("\xFE\xFF");
}

}  // namespace

StatusOr<std::string> ReadInputData(const std::string& path, std::size_t bytes_max) {
  const std::string name = path == "-" ? "standard input" : fmt::format("\"{}\"", path);
  const auto cannot_read = [&name] {
    return InvalidArgument("cannot read {}: {}", name, std::generic_category().message(errno));
  };
  const std::unique_ptr<std::FILE, InputDataCloser> file(
      path == "-" ? stdin : std::fopen(path.c_str(), "rb"));
  if (file == nullptr) return cannot_read();
  constexpr std::size_t kPieceBytes = std::size_t{64} << 10;
  std::string data;
  while (std::feof(file.get()) == 0) {
    const std::size_t size = data.size();
    data.resize(size + kPieceBytes);
    data.resize(size + std::fread(data.data() + size, 1, kPieceBytes, file.get()));
    if (std::ferror(file.get()) != 0) return cannot_read();
    if (data.size() > bytes_max) {
      return InvalidArgument("{} is larger than the limit of {} bytes", name, bytes_max);
    }
  }
  if (HasByteOrderMark(data)) {
    PrintError("warning: {} begins with a byte-order mark, which is sent unchanged", name);
  }
  return data;
}

}  // namespace sluice::cli
