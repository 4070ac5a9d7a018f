// SPDX-License-Identifier: Apache-2.0
// The clients of S3 and Cloud Storage never take a partial listing for the whole, or a failed
// change for a success. A scripted server on the loopback address plays the service.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/sha256.h"
#include "dispatch/testing/http_target.h"
#include "server/backup/bucket.h"

namespace sluice::server::bucket_clients_test {
namespace {

using ::testing::HasSubstr;

class BucketClients : public ::testing::Test {
 protected:
  /// Returns a client that gets these responses, and gives up instead of repeating a request.
  Bucket& Client(const std::string& scheme, std::vector<dispatch::ScriptedResponse> responses) {
    service_->Clear();
    service_->Script(std::move(responses));
    has_retried_ = false;
    const auto variables = [this](const char* name) { return variables_[name]; };
    client_ = OpenBucket(scheme + "://backups/prod",
                         {.variables = variables,
                          .is_cancelled = [this] { return has_retried_; },
                          .on_retry = [this](const Status&) { has_retried_ = true; }})
                  .value();
    return *client_;
  }
  static Status Put(Bucket& bucket) { return bucket.Put("a", "123456789", Sha256Hex("123456789")); }
  static dispatch::ScriptedResponse S3Error(int status, const std::string& code) {
    return {.status = status, .body = "<Error><Code>" + code + "</Code></Error>"};
  }

  const std::unique_ptr<dispatch::HttpTarget> service_ = dispatch::HttpTarget::Start();
  std::map<std::string, std::string> variables_ = {{"AWS_ENDPOINT_URL", service_->Url("")},
                                                   {"AWS_ACCESS_KEY_ID", "id"},
                                                   {"AWS_SECRET_ACCESS_KEY", "secret"},
                                                   {"AWS_EC2_METADATA_DISABLED", "true"},
                                                   {"STORAGE_EMULATOR_HOST", service_->Url("")}};
  bool has_retried_ = false;
  std::unique_ptr<Bucket> client_;
};

TEST_F(BucketClients, AListingHasAllPages) {
  const std::map<std::string, std::vector<dispatch::ScriptedResponse>> pages = {
      {"s3",
       {{.body = "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>page2"
                 "</NextContinuationToken><Contents><Key>prod/g/a</Key><Size>7</Size><LastModified>"
                 "1970-01-01T00:00:05Z</LastModified></Contents></ListBucketResult>"},
        {.body = "<ListBucketResult><CommonPrefixes><Prefix>prod/g/b/</Prefix></CommonPrefixes>"
                 "</ListBucketResult>"}}},
      {"gs",
       {{.body = R"({"kind": "storage#objects", "nextPageToken": "page2", "items":
                     [{"name": "prod/g/a", "size": "7", "timeCreated": "1970-01-01T00:00:05Z"}]})"},
        {.body = R"({"kind": "storage#objects", "prefixes": ["prod/g/b/"]})"}}}};
  for (const auto& [scheme, responses] : pages) {
    SCOPED_TRACE(scheme);
    Bucket::Listing listing = Client(scheme, responses).List("g/").value();
    EXPECT_EQ(listing.objects["a"].bytes, 7U);
    EXPECT_EQ(listing.objects["a"].written_at, absl::FromUnixSeconds(5));
    EXPECT_THAT(listing.folders, ::testing::ElementsAre("b"));
    EXPECT_THAT(service_->requests().at(1).target, HasSubstr("page2"));
    EXPECT_THAT(service_->requests().at(1).target, HasSubstr("prefix=prod%2Fg%2F"));
    EXPECT_FALSE(Client(scheme, {responses[0], {.status = 403}}).List("g/").ok());
    EXPECT_FALSE(Client(scheme, {{.body = "<html>a proxy</html>"}}).List("g/").ok());
    EXPECT_TRUE(absl::IsFailedPrecondition(
        Client(scheme, {S3Error(404, "NoSuchBucket")}).List("g/").status()));
  }
  const std::string no_token =
      "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>";
  EXPECT_FALSE(Client("s3", {{.body = no_token}}).List("").ok());
}

TEST_F(BucketClients, OnlyClassesThatCannotBeReadAtOnceAreArchives) {
  for (const std::string name : {"GLACIER", "DEEP_ARCHIVE", "GLACIER_IR"}) {
    const std::string page = "<ListBucketResult><Contents><Key>a</Key><StorageClass>" + name +
                             "</StorageClass></Contents></ListBucketResult>";
    EXPECT_EQ(Client("s3", {{.body = page}}).List("")->objects.at("a").is_archived,
              name != "GLACIER_IR");
  }
}

TEST_F(BucketClients, AMissingObjectCanBeDeletedButNotRead) {
  for (const char* const scheme : {"s3", "gs"}) {
    SCOPED_TRACE(scheme);
    EXPECT_EQ(Client(scheme, {{.status = 404}}).Delete("a"), Status());
    EXPECT_THAT(service_->requests().at(0).target, ::testing::ContainsRegex("prod(/|%2F)a$"));
    EXPECT_TRUE(absl::IsNotFound(Client(scheme, {{.status = 404}}).Get("a").status()));
    EXPECT_TRUE(absl::IsPermissionDenied(Client(scheme, {{.status = 403}}).Delete("a")));
    EXPECT_EQ(Client(scheme, {{.body = "bytes"}}).Get("a").value(), "bytes");
    EXPECT_FALSE(Client(scheme, {{.status = 304}}).Get("a").ok());
  }
}

TEST_F(BucketClients, OnlyTransientErrorsAreUnavailable) {
  for (const char* const scheme : {"s3", "gs"}) {
    for (const int status : {408, 429, 500, 503, 400, 401}) {
      EXPECT_EQ(absl::IsUnavailable(Put(Client(scheme, {{.status = status}}))), status > 401)
          << scheme << status;
      EXPECT_EQ(has_retried_, status != 401) << scheme << status;
    }
  }
  for (const char* const scheme : {"s3", "gs"}) {
    const dispatch::ScriptedResponse cut{.body = "a long object",
                                         .form = dispatch::ScriptedResponse::Form::kTruncatedBody};
    EXPECT_TRUE(absl::IsUnavailable(Client(scheme, {cut}).Get("a").status())) << scheme;
  }
  for (const char* const code : {"ExpiredToken", "RequestTimeout", "XAmzContentSHA256Mismatch"})
    EXPECT_TRUE(absl::IsUnavailable(Put(Client("s3", {S3Error(400, code)})))) << code;
}

TEST_F(BucketClients, S3GetsTheChecksumsOfAnUploadAndMayFailItAfterTheStatus200) {
  EXPECT_EQ(Put(Client("s3", {{.status = 200}})), Status());
  const dispatch::ReceivedRequest request = service_->requests().at(0);
  EXPECT_EQ(request.body, "123456789");
  EXPECT_THAT(request.head, HasSubstr(Sha256Hex("123456789")));
  EXPECT_THAT(request.head, HasSubstr(Md5Base64("123456789")));
  EXPECT_FALSE(Put(Client("s3", {S3Error(200, "InternalError")})).ok());
  EXPECT_FALSE(Client("s3", {S3Error(200, "InternalError")}).Delete("a").ok());
}

TEST_F(BucketClients, AnUploadThatCloudStorageGotDamagedFailsAndIsDeleted) {
  EXPECT_EQ(Put(Client("gs", {{.body = R"({"crc32c": "4waSgw=="})"}})), Status());
  EXPECT_FALSE(Put(Client("gs", {{.body = R"({"crc32c": "AAAAAA=="})"}, {.status = 204}})).ok());
  EXPECT_EQ(service_->requests().back().method, "DELETE");
}

}  // namespace
}  // namespace sluice::server::bucket_clients_test
