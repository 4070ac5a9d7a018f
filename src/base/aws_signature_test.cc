// SPDX-License-Identifier: Apache-2.0
#include "base/aws_signature.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace sluice::aws_signature_test {
namespace {

using ::testing::EndsWith;

// The examples of AWS use these keys and this time.
const AwsKeys kKeys{
    .id = "AKIDEXAMPLE", .secret = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY", .session_token = ""};
const Time kTime = absl::FromUnixSeconds(1'440'938'160);

TEST(AwsSignature, IsThatOfTheExampleOfAws) {
  const AwsRequest request{"GET", "example.amazonaws.com", "/"};
  const auto headers = SignAwsRequest(request, "us-east-1", "service", kKeys, kTime);
  EXPECT_EQ(headers.at("x-amz-date"), "20150830T123600Z");
  EXPECT_EQ(headers.at("Authorization"),
            "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/aws4_request, "
            "SignedHeaders=host;x-amz-date, "
            "Signature=5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31");
}

TEST(AwsSignature, ParametersAreSortedAndEncoded) {
  for (const char* const query : {"Param2=value2&Param1=a%20b", "Param1=a%20b&Param2=value2"}) {
    const std::string target = "/?" + std::string(query);
    const auto headers = SignAwsRequest({"GET", "service.amazonaws.com", target}, "us-east-1",
                                        "service", kKeys, kTime);
    EXPECT_THAT(headers.at("Authorization"),
                EndsWith("6c0be79628d97b291c3694f063b5642a8e88fbdd5d5f3d5a18510065e839085d"));
  }
}

// botocore's S3SigV4Auth signs this request so.
TEST(AwsSignature, CoversTheBodyAndSortsByNameBeforeValue) {
  const AwsRequest request{
      .method = "PUT",
      .host = "s3.example:9000",
      .target = "/b/a%2Bb?a-b=1&a=2&a=&a1&c=%2B%2F%3D",
      .headers = {{"x-amz-content-sha256", Sha256Hex("body")}, {"x-amz-meta-note", " two  words "}},
      .body_sha256 = Sha256Hex("body")};
  EXPECT_THAT(SignAwsRequest(request, "us-east-1", "s3", kKeys, kTime).at("Authorization"),
              EndsWith("7addb775e74df2e60b671bc9f70f8f5be5ecb5ed833e37c8846f1cbda948aa6f"));
}

// Google's library for Python signs this request so.
TEST(AwsSignature, CoversHeadersAndTheTokenOfTemporaryKeys) {
  AwsKeys keys = kKeys;
  keys.session_token = "session";
  const AwsRequest request{"POST",
                           "sts.us-east-2.amazonaws.com",
                           "/?Action=GetCallerIdentity&Version=2011-06-15",
                           {{"x-goog-cloud-target-resource", "//iam.googleapis.com/pools/p"}}};
  const auto headers =
      SignAwsRequest(request, "us-east-2", "sts", keys, absl::FromUnixSeconds(1'597'128'922));
  EXPECT_EQ(headers.at("x-amz-security-token"), "session");
  EXPECT_EQ(headers.at("host"), "sts.us-east-2.amazonaws.com");
  EXPECT_THAT(
      headers.at("Authorization"),
      EndsWith("SignedHeaders=host;x-amz-date;x-amz-security-token;x-goog-cloud-target-resource, "
               "Signature=80af188644d0cd0b72068c607d5b5230788303c2fd0aaeec7398b3fe97ea14ee"));
}

}  // namespace
}  // namespace sluice::aws_signature_test
