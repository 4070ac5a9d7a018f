// SPDX-License-Identifier: Apache-2.0
#pragma once

// The place of backups in an object store: s3://BUCKET/PREFIX or gs://BUCKET/PREFIX.
//
// Pure functions; any thread.

#include <algorithm>
#include <string>
#include <string_view>

#include "base/printable.h"
#include "sluice/status.h"

namespace sluice {

struct BucketUrl {
  /// Whether `text` is meant as a URL rather than as the path of a folder.
  [[nodiscard]] static bool IsMeant(std::string_view text) {
    return text.find("://") != std::string_view::npos || text.starts_with("s3:/") ||
           text.starts_with("gs:/");
  }

  /// Errors: INVALID_ARGUMENT.
  static StatusOr<BucketUrl> Parse(std::string_view text) {
    const auto refuse = [text](std::string_view reason) {
      // What precedes an @ may be a password.
      const std::size_t at = text.rfind('@');
      return InvalidArgument("\"{}\" {}", Printable(text.substr(at == text.npos ? 0 : at, 200)),
                             reason);
    };
    if (!text.starts_with("s3://") && !text.starts_with("gs://"))
      return refuse("must be a folder, s3://BUCKET/PREFIX or gs://BUCKET/PREFIX");
    const std::string_view rest = text.substr(5);
    BucketUrl url{text.starts_with("s3"), std::string(rest.substr(0, rest.find('/'))), ""};
    const auto is_allowed = [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
    };
    if (url.bucket.size() < 3 || !std::ranges::all_of(url.bucket, is_allowed)) {
      return refuse(
          "does not begin with the name of a bucket; endpoint and credentials come from variables");
    }
    url.prefix = rest.substr(url.bucket.size());
    if (!url.prefix.ends_with('/')) url.prefix += '/';
    for (const std::string_view part : {"//", "/./", "/../"}) {
      if (url.prefix.find(part) != std::string::npos) return refuse("has an empty, . or .. part");
    }
    url.prefix.erase(0, 1);
    return url;
  }

  bool is_s3 = false;
  std::string bucket;
  std::string prefix;  // empty, or with a slash at its end
};

}  // namespace sluice
