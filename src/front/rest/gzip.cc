// SPDX-License-Identifier: Apache-2.0
#include "front/rest/gzip.h"

#include "net/gzip.h"

namespace sluice::front {

StatusOr<std::string> Gunzip(std::string_view bytes, std::size_t bytes_max) {
  std::string text;
  switch (net::Gunzip(bytes, bytes_max, &text)) {
    case net::GunzipResult::kDone:
      return text;
    case net::GunzipResult::kInvalid:
      return InvalidArgument(
          "Content-Encoding gzip: the body is not gzip, is truncated, or has trailing data");
    case net::GunzipResult::kTooLarge:
      break;
  }
  return InvalidArgument("Content-Encoding gzip: the body unpacks to more than {} bytes",
                         bytes_max);
}

}  // namespace sluice::front
