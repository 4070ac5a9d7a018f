// SPDX-License-Identifier: Apache-2.0
#include "listener/request_fields.h"

#include <gmock/gmock.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <gtest/gtest.h>

#include <string>

#include "google/iam/v1/iam_policy.pb.h"

namespace sluice::listener {
namespace {

using ::testing::HasSubstr;

// Splits the input within fields, as the buffers of a connection.
constexpr int kBlockBytes = 7;

Status Check(const std::string& wire) {
  google::protobuf::io::ArrayInputStream in(wire.data(), static_cast<int>(wire.size()),
                                            kBlockBytes);
  return CheckFieldCount(*google::iam::v1::SetIamPolicyRequest::descriptor(), &in);
}

void ExpectTooMany(const Status& status) {
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(std::string(Message(status)), HasSubstr(std::to_string(kRequestFieldsMax)));
}

TEST(RequestFields, NestedFieldsAreCounted) {
  google::iam::v1::SetIamPolicyRequest request;
  google::iam::v1::Binding& binding = *request.mutable_policy()->add_bindings();
  constexpr int kAround = 2;  // the policy and its binding
  for (int i = 0; i < kRequestFieldsMax - kAround; ++i) binding.add_members("");
  EXPECT_TRUE(Check(request.SerializeAsString()).ok());
  binding.add_members("");
  ExpectTooMany(Check(request.SerializeAsString()));
}

TEST(RequestFields, UnknownFieldsAreCounted) {
  std::string wire;
  for (int i = 0; i < kRequestFieldsMax; ++i) wire += std::string("\x7a\0", 2);  // 15, empty
  EXPECT_TRUE(Check(wire).ok());
  ExpectTooMany(Check(wire + wire.substr(0, 2)));
}

TEST(RequestFields, MalformedRequestsAreRefused) {
  for (const char* wire : {"\x0a\x05xy",    // a truncated resource
                           "\x12\x02\x0a",  // a truncated policy
                           "\x0b\x0c",      // a group
                           "\x0f"}) {       // an invalid wire type
    const Status status = Check(wire);
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
    EXPECT_THAT(std::string(Message(status)), HasSubstr("SetIamPolicyRequest"));
  }
}

}  // namespace
}  // namespace sluice::listener
