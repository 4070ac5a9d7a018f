// SPDX-License-Identifier: Apache-2.0
#include "net/client/grpc_request.h"

#include <nghttp2/nghttp2.h>

#include <cstdint>
#include <string_view>
#include <utility>

#include "net/client/quote.h"

namespace sluice::net {
namespace {

const std::uint8_t* Bytes(std::string_view text) {
  return reinterpret_cast<const std::uint8_t*>(text.data());
}

Status Check(const std::string& path, const std::vector<HttpHeader>& metadata) {
  if (!path.starts_with('/') || nghttp2_check_path(Bytes(path), path.size()) == 0) {
    return InvalidArgument("\"{}\" is not a valid method path", Quote(path));
  }
  for (const auto& [name, value] : metadata) {
    if (name.starts_with(':') || nghttp2_check_header_name(Bytes(name), name.size()) == 0) {
      return InvalidArgument("\"{}\" is not a valid metadata name", Quote(name));
    }
    if (nghttp2_check_header_value_rfc9113(Bytes(value), value.size()) == 0) {
      return InvalidArgument("the value of {} cannot be sent as metadata", name);
    }
  }
  return {};
}

}  // namespace

GrpcRequestHeader::GrpcRequestHeader(std::string path, std::vector<HttpHeader> metadata)
    : path_(std::move(path)), metadata_(std::move(metadata)), status_(Check(path_, metadata_)) {}

}  // namespace sluice::net
