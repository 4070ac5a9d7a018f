// SPDX-License-Identifier: Apache-2.0
#include "server/backup/s3_address.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

namespace sluice::server::s3_address_test {
namespace {

TEST(S3Address, IsTheFormThatIsSignedAndSent) {
  // The URL, and then its origin, its header Host and its path.
  const std::vector<std::array<std::string, 4>> cases = {
      {"https://b.s3.eu-west-1.amazonaws.com/", "https://b.s3.eu-west-1.amazonaws.com",
       "b.s3.eu-west-1.amazonaws.com", "/"},
      {"https://s3.test:443/b/", "https://s3.test:443", "s3.test", "/b/"},
      {"http://s3.test:80/b/", "http://s3.test:80", "s3.test", "/b/"},
      {"http://s3.test:443/b/", "http://s3.test:443", "s3.test:443", "/b/"},
      {"http://my_minio:09000/b/", "http://my_minio:09000", "my_minio:9000", "/b/"},
      {"http://s3.test:/b/", "http://s3.test:", "s3.test", "/b/"},
      {"http:///s3.test/b/", "http://s3.test", "s3.test", "/b/"},
      {"http://user:secret@s3.test/b/", "http://s3.test", "s3.test", "/b/"},
      {"http://[::1]:9000/b/", "http://[::1]:9000", "[::1]:9000", "/b/"},
      {"http://[fe80::1%25eth0]/b/", "http://[fe80::1%25eth0]", "[fe80::1]", "/b/"},
      {"http://bücher.test/b/", "http://xn--bcher-kva.test", "xn--bcher-kva.test", "/b/"},
      {"http://s3.test/x/../v1/./s3/%2e%2E/b/", "http://s3.test", "s3.test", "/v1/b/"},
      {"http://s3.test//b/", "http://s3.test", "s3.test", "//b/"},
      {"http://s3.test/a+é%c3%a9%2f%7e/b/", "http://s3.test", "s3.test",
       "/a%2B%C3%A9%C3%A9%2F~/b/"},
  };
  for (const auto& [url, origin, host, path] : cases) {
    const StatusOr<S3Address> address = S3Address::Of(url);
    ASSERT_TRUE(address.ok()) << url << ": " << address.status();
    EXPECT_EQ(address->origin, origin);
    EXPECT_EQ(address->host, host);
    EXPECT_EQ(address->path, path);
  }
}

TEST(S3Address, AUrlThatCannotLeadToABucketIsRefused) {
  for (const char* url : {"http://s3 test/b/", "http://s3.test:0/b/", "http://s3.test?x/b/",
                          "http://s3.test/#x/b/", "http:////b/"}) {
    EXPECT_FALSE(S3Address::Of(url).ok()) << url;
  }
}

}  // namespace
}  // namespace sluice::server::s3_address_test
