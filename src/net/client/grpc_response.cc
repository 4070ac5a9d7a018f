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

GrpcStatus StatusOfTrailersOnly(const HeaderBlock& header) {
  GrpcStatus status = StatusOfFields(header);
  if (status.code == StatusCode::kUnauthenticated) {
    status.message += ClockDifference(header.Find("date"), env::SystemClock().Now());
  }
  return status;
}

}  // namespace

void GrpcResponse::HandleHeader(const HeaderBlock& header, bool is_end_stream) {
  has_begun_ = true;
  if (is_end_stream && !header.Find("grpc-status").empty())
    return End(StatusOfTrailersOnly(header));
  const std::string_view http_status = header.Find(":status");
  if (http_status != "200") return End(StatusOfHttp(http_status));
  const std::string_view type = header.Find("content-type");
  if (!type.starts_with("application/grpc")) {
    return End(
        {StatusCode::kUnknown,
         fmt::format("the server responded with content type \"{}\", not with gRPC", Quote(type))});
  }
  is_gzip_ = header.Find("grpc-encoding") == "gzip";
}

void GrpcResponse::HandleTrailers(const HeaderBlock& trailers) {
  if (!trailers.Find("grpc-status").empty()) End(StatusOfFields(trailers));
}

void GrpcResponse::HandleEnd() {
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
  if (!buffered_.empty()) {
    buffered_.append(*bytes);
    *bytes = {};
  }
  std::string_view rest =
      buffered_.empty() ? *bytes : std::string_view(buffered_).substr(buffered_offset_);
  const std::size_t before = rest.size();
  GrpcMessageReader::Result result = GrpcMessageReader::Result::kNeedMore;
  if (!is_broken_) result = reader_.Next(&rest);
  if (buffered_.empty()) {
    *bytes = rest;
  } else {
    buffered_offset_ += before - rest.size();
  }
  if (result == GrpcMessageReader::Result::kMessage) {
    *message = reader_.message();
    if (!reader_.is_compressed() || Decompress(message)) return true;
  }
  if (result == GrpcMessageReader::Result::kTooLarge) {
    status_ = {StatusCode::kResourceExhausted,
               fmt::format("the response has a message of {} bytes; at most {} are allowed",
                           reader_.message_bytes(), message_bytes_max_)};
  }
  if (result == GrpcMessageReader::Result::kInvalid) {
    status_ = {StatusCode::kInternal, "the response body has invalid gRPC framing"};
  }
  is_broken_ = is_broken_ || result != GrpcMessageReader::Result::kNeedMore;
  std::string().swap(buffered_);
  buffered_offset_ = 0;
  *bytes = {};
  return false;
}

bool GrpcResponse::Decompress(std::string_view* message) {
  if (!is_gzip_) {
    status_ = {StatusCode::kInternal, "the response uses an unsupported compression"};
    return false;
  }
  const GunzipResult result = Gunzip(*message, message_bytes_max_, &decompressed_);
  *message = decompressed_;
  if (result == GunzipResult::kInvalid) {
    status_ = {StatusCode::kInternal, "the response is marked as gzip but is not valid gzip"};
  }
  if (result == GunzipResult::kTooLarge) {
    status_ = {StatusCode::kResourceExhausted,
               fmt::format("the response decompresses to more than the {} bytes allowed",
                           message_bytes_max_)};
  }
  return result == GunzipResult::kDone;
}

}  // namespace sluice::net
