// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/model.h"

#include "base/codec.h"

namespace sluice::core {

std::string PolicyEtag(const Queue& queue) {
  std::string etag;
  ByteWriter writer(&etag);
  writer.Varint(queue.incarnation);
  writer.Varint(queue.policy.revision);
  return etag;
}

std::size_t BytesOf(const HttpRequest& request) {
  std::size_t bytes = request.url.size() + request.body.size() + request.trace_parent.size();
  for (const Header& header : request.headers) bytes += header.name.size() + header.value.size();
  return bytes;
}

std::size_t DetailBytesOf(const TaskProgress& progress) {
  std::size_t bytes = 0;
  PastAttempt previous;
  const auto is_new = [](const auto& value, auto& latest) {
    if (value == nullptr || AreEqual(value, latest)) return false;
    latest = value;
    return true;
  };
  for (const PastAttempt& attempt : progress.past) {
    if (is_new(attempt.response, previous.response)) bytes += attempt.response->bytes();
    if (is_new(attempt.url, previous.url)) bytes += attempt.url->size();
    if (is_new(attempt.error, previous.error)) bytes += attempt.error->size();
  }
  return bytes;
}

}  // namespace sluice::core
