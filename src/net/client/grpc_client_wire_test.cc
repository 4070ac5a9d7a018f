// SPDX-License-Identifier: Apache-2.0
#include "net/client/grpc_client_wire.h"

#include <gtest/gtest.h>

namespace sluice::net {
namespace {

TEST(GrpcClientWire, AMessageComesBackAndInvalidEscapesStay) {
  const std::string text("100 %\n\xc3\xbc\0.", 10);
  EXPECT_EQ(DecodeGrpcMessage(EncodeGrpcMessage(text)), text);
  EXPECT_EQ(DecodeGrpcMessage("%e4%E4%"), "\xe4\xe4%");
  EXPECT_EQ(DecodeGrpcMessage("%zz%4"), "%zz%4");
}

TEST(GrpcClientWire, ATimeoutIsRoundedUpByLessThanOnePercent) {
  EXPECT_EQ(FormatGrpcTimeout(absl::Seconds(20)), "20S");
  EXPECT_EQ(FormatGrpcTimeout(absl::Seconds(20) - absl::Microseconds(70)), "20S");
  EXPECT_EQ(FormatGrpcTimeout(absl::Milliseconds(1500)), "1500m");
  EXPECT_EQ(FormatGrpcTimeout(absl::Microseconds(7)), "7u");
  EXPECT_EQ(FormatGrpcTimeout(absl::ZeroDuration()), "1u");
  EXPECT_EQ(FormatGrpcTimeout(absl::Seconds(99'999'999)), "99999999S");
  EXPECT_EQ(FormatGrpcTimeout(absl::Seconds(100'000'000)), "");
  EXPECT_EQ(FormatGrpcTimeout(absl::InfiniteDuration()), "");
  for (std::int64_t micros = 1; micros < 100'000'000'000; micros += 1 + micros / 7) {
    const Duration timeout = absl::Microseconds(micros);
    const auto written = ParseGrpcTimeout(FormatGrpcTimeout(timeout));
    ASSERT_TRUE(written) << micros;
    EXPECT_GE(*written, timeout);
    EXPECT_LE(*written, timeout * 1.01) << micros;
  }
}

TEST(GrpcClientWire, AnInvalidStatusIsUnknown) {
  HeaderBlock fields;
  fields.Add("grpc-status", "17");
  EXPECT_EQ(StatusOfFields(fields).code, absl::StatusCode::kUnknown);
  EXPECT_EQ(StatusOfFields(fields).message, "invalid grpc-status: 17");
}

}  // namespace
}  // namespace sluice::net
