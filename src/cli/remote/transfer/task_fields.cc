// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/transfer/task_fields.h"

#include <tuple>

#include "base/http_headers.h"
#include "base/sluice_headers.h"
#include "base/text.h"

namespace sluice::cli {
namespace {

/// A service may store a URL with percent-encoding, or add the slash of an empty path.
std::string ComparableUrl(const std::string& url) {
  std::string plain = DecodePercent(url).value_or(url);
  if (plain.ends_with('/')) plain.pop_back();
  return plain;
}

using ComparableRequest = std::tuple<google::cloud::tasks::v2::HttpMethod, std::string,
                                     std::string_view, std::string_view>;

ComparableRequest ComparableRequestOf(const google::cloud::tasks::v2::Task& task) {
  const std::string* const key = FindTaskHeader(task, kKeyHeader);
  const auto parts = [key](const auto& request, const std::string& url) {
    using google::cloud::tasks::v2::HTTP_METHOD_UNSPECIFIED;
    using google::cloud::tasks::v2::POST;
    const bool has_method = request.http_method() != HTTP_METHOD_UNSPECIFIED;
    return ComparableRequest(has_method ? request.http_method() : POST, ComparableUrl(url),
                             request.body(), key == nullptr ? std::string_view() : *key);
  };
  if (task.has_http_request()) return parts(task.http_request(), task.http_request().url());
  return parts(task.app_engine_http_request(), task.app_engine_http_request().relative_uri());
}

}  // namespace

std::string_view IdOfTask(const google::cloud::tasks::v2::Task& task) {
  return std::string_view(task.name()).substr(task.name().rfind('/') + 1);
}

const std::string* FindTaskHeader(const google::cloud::tasks::v2::Task& task,
                                  std::string_view name) {
  const auto& headers = task.has_http_request() ? task.http_request().headers()
                                                : task.app_engine_http_request().headers();
  for (const auto& header : headers) {
    if (IsSameHeader(header.first, name)) return &header.second;
  }
  return nullptr;
}

bool HaveSameRequest(const google::cloud::tasks::v2::Task& a,
                     const google::cloud::tasks::v2::Task& b) {
  return ComparableRequestOf(a) == ComparableRequestOf(b);
}

}  // namespace sluice::cli
