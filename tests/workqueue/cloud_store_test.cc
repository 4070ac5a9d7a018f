// SPDX-License-Identifier: Apache-2.0
//
// Cloud Storage as a store over real sockets: the contract of all stores, against a server on a
// loopback port that accepts only requests that are formed as documented.

#include "sluice/workqueue/cloud_store.h"

#include "sluice/workqueue/cloud_transport.h"
#include "testing/store_contract.h"
#include "workqueue/cloud_endpoint.h"

namespace sluice::workqueue {
namespace {

std::unique_ptr<CloudTransport> Connect(const std::string& emulator) {
  auto transport = CloudTransport::Make(emulator);
  SLUICE_CHECK(transport.ok(), Message(transport.status()));
  return *std::move(transport);
}

/// The server and the client, in the order of their construction.
struct Connected {
  explicit Connected(const env::Clock* clock)
      : endpoint(clock), transport(Connect(fmt::format("127.0.0.1:{}", endpoint.port()))) {}

  CloudEndpoint endpoint;
  std::unique_ptr<CloudTransport> transport;
};

StoreUnderTest MakeConnectedStore(const env::Clock* clock) {
  auto connected = std::make_shared<Connected>(clock);
  auto store = std::make_unique<CloudStore>(std::string(StrictCloud::kBucket),
                                            connected->transport.get(), clock);
  return {.cleanup = std::move(connected), .store = std::move(store)};
}

INSTANTIATE_TEST_SUITE_P(Loopback, StoreContract,
                         testing::Values(StoreMaker{"Cloud", MakeConnectedStore}), NameOfStore);

TEST(CloudStoreOverHttp, ServerThatIsGoneLeavesTheOutcomeOpen) {
  const env::VirtualClock clock(absl::FromUnixSeconds(1'800'000'000));
  const net::testing::HttpEndpoint silent([](const std::string&) { return "HTTP/1.1 200"; });
  // The path of an emulator's URL does not matter.
  const auto transport = Connect(silent.Url("/storage/v1/"));
  CloudStore store("bucket-1", transport.get(), &clock);
  EXPECT_TRUE(absl::IsUnavailable(store.Create("a", {}).status()));
  ASSERT_EQ(silent.requests().size(), 1U);
  EXPECT_TRUE(silent.requests()[0].starts_with("POST /upload/storage/v1/b/bucket-1/o?"));
}

TEST(CloudStoreOverHttp, BucketThatKeepsDeletedObjectsIsRefused) {
  const env::VirtualClock clock(absl::FromUnixSeconds(1'800'000'000));
  Connected connected(&clock);
  CloudStore store(std::string(StrictCloud::kBucket), connected.transport.get(), &clock);
  EXPECT_TRUE(store.CheckBucket().ok());
  for (const char* const resource : {R"({"versioning": {"enabled": true}})",
                                     R"({"retentionPolicy": {"retentionPeriod": "9"}})"}) {
    connected.endpoint.cloud().SetBucket(resource);
    EXPECT_TRUE(absl::IsFailedPrecondition(store.CheckBucket())) << resource;
  }
  connected.endpoint.cloud().SetBucket(R"({"versioning": {"enabled": false}})");
  EXPECT_TRUE(store.CheckBucket().ok());
  connected.endpoint.cloud().Add({.method = "GET", .status = 403});  // not allowed to know
  EXPECT_TRUE(store.CheckBucket().ok());
  CloudStore missing("other", connected.transport.get(), &clock);
  EXPECT_TRUE(absl::IsNotFound(missing.CheckBucket()));
}

}  // namespace
}  // namespace sluice::workqueue
