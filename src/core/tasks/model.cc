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

std::size_t ResponseBytesOf(const TaskProgress& progress) {
  std::size_t bytes = 0;
  SharedResponse previous;
  for (const PastAttempt& attempt : progress.past) {
    if (attempt.response == nullptr || AreEqual(attempt.response, previous)) continue;
    previous = attempt.response;
    bytes += previous->bytes();
  }
  return bytes;
}

}  // namespace sluice::core
