// SPDX-License-Identifier: Apache-2.0
#include "net/client/grpc_response.h"

#include <fmt/format.h>

#include <utility>

#include "net/client/clock_difference.h"
#include "net/client/grpc_client_wire.h"
#include "net/client/quote.h"
#include "net/gzip.h"
#include "sluice/env/system.h"

namespace sluice::net {

using absl::StatusCode;

namespace {

GrpcStatus StatusOfWhole(const HeaderBlock& header) {
  GrpcStatus status = StatusOfFields(header);
  if (status.code == StatusCode::kUnauthenticated) {
    status.message += ClockDifference(header.Find("date"), env::SystemClock().Now());
  }
  return status;
}

}  // namespace

void GrpcResponse::TakeHeader(const HeaderBlock& header, bool is_all) {
  has_begun_ = true;
  if (is_all && !header.Find("grpc-status").empty()) return End(StatusOfWhole(header));
  const std::string_view http_status = header.Find(":status");
  if (http_status != "200") return End(StatusOfHttp(http_status));
  const std::string_view type = header.Find("content-type");
  if (!type.starts_with("application/grpc")) {
    return End({StatusCode::kUnknown,
                fmt::format("the server answers with content of type \"{}\", not as a gRPC server",
                            Quote(type))});
  }
  is_gzip_ = header.Find("grpc-encoding") == "gzip";
}

void GrpcResponse::TakeTrailers(const HeaderBlock& trailers) {
  if (!trailers.Find("grpc-status").empty()) End(StatusOfFields(trailers));
}

void GrpcResponse::TakeEnd() {
  End({StatusCode::kInternal, "the server ended the call without a status"});
}

void GrpcResponse::End(GrpcStatus status) {
  if (!status_) status_ = std::move(status);
}

GrpcStatus GrpcResponse::TakeStatus() {
  if (status_->code == StatusCode::kOk && reader_.held_bytes() > 0) {
    return {StatusCode::kInternal, "the response ends within a message"};
  }
  return *std::move(status_);
}

bool GrpcResponse::Next(std::string_view* bytes, std::string_view* message) {
  if (!kept_.empty()) {
    kept_.append(*bytes);
    *bytes = {};
  }
  std::string_view rest = kept_.empty() ? *bytes : std::string_view(kept_).substr(kept_at_);
  const std::size_t before = rest.size();
  GrpcMessageReader::Result result = GrpcMessageReader::Result::kNeedMore;
  if (!is_broken_) result = reader_.Next(&rest);
  if (kept_.empty()) {
    *bytes = rest;
  } else {
    kept_at_ += before - rest.size();
  }
  if (result == GrpcMessageReader::Result::kMessage) {
    *message = reader_.message();
    if (!reader_.is_compressed() || Unpack(message)) return true;
  }
  if (result == GrpcMessageReader::Result::kTooLarge) {
    status_ = {StatusCode::kResourceExhausted,
               fmt::format("the response has a message of {} bytes; at most {} are allowed",
                           reader_.message_bytes(), message_bytes_max_)};
  }
  if (result == GrpcMessageReader::Result::kInvalid) {
    status_ = {StatusCode::kInternal, "the response's body is not cut into messages"};
  }
  is_broken_ = is_broken_ || result != GrpcMessageReader::Result::kNeedMore;
  std::string().swap(kept_);
  kept_at_ = 0;
  *bytes = {};
  return false;
}

bool GrpcResponse::Unpack(std::string_view* message) {
  if (!is_gzip_) {
    status_ = {StatusCode::kInternal, "the response is compressed, and not with gzip"};
    return false;
  }
  const GunzipResult result = Gunzip(*message, message_bytes_max_, &unpacked_);
  *message = unpacked_;
  if (result == GunzipResult::kInvalid) {
    status_ = {StatusCode::kInternal, "the response is marked as gzip and is none"};
  }
  if (result == GunzipResult::kTooLarge) {
    status_ = {
        StatusCode::kResourceExhausted,
        fmt::format("the response unpacks to more than the {} bytes allowed", message_bytes_max_)};
  }
  return result == GunzipResult::kDone;
}

}  // namespace sluice::net
