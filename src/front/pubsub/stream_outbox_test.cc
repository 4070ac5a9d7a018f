// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/stream_outbox.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "front/pubsub/testing/delivered.h"

namespace sluice::front::stream_outbox_test {
namespace {

using testing::Delivered;
using ::testing::ElementsAre;
using ::testing::SizeIs;

constexpr core::DeliveryProperties kExactlyOnce{.is_exactly_once = true, .is_ordered = false};

class StreamOutboxTest : public ::testing::Test {
 protected:
  StreamOutbox::Response Take() {
    EXPECT_TRUE(outbox_.IsReady());
    const StreamOutbox::Taken taken = outbox_.TakeResponse();
    bytes_ = taken.message_bytes;
    return testing::ResponseIn(taken.response);
  }

  const api::AckIdSealer ids_{1};
  StreamOutbox outbox_{&ids_};
  std::size_t bytes_ = 0;
};

TEST_F(StreamOutboxTest, TheFirstResponseHasTheProperties) {
  outbox_.OweResponse();
  outbox_.Add(Delivered({"a"}));
  EXPECT_FALSE(outbox_.IsReady()) << "the properties are not known";
  outbox_.TakeMessages();
  outbox_.SetProperties(kExactlyOnce);
  const auto response = Take();
  EXPECT_TRUE(response.subscription_properties().exactly_once_delivery_enabled());
  EXPECT_FALSE(response.subscription_properties().message_ordering_enabled());
  EXPECT_FALSE(outbox_.IsReady());
}

TEST_F(StreamOutboxTest, OneResponseAnswersAllRequestsBeforeIt) {
  outbox_.SetProperties({});
  Take();
  outbox_.OweResponse();
  outbox_.OweResponse();
  Take();
  EXPECT_FALSE(outbox_.IsReady());
}

TEST_F(StreamOutboxTest, EachDeliveryIsAResponseWithItsSize) {
  outbox_.SetProperties({});
  const core::PulledMessages two = Delivered({"a", "bc"}, kExactlyOnce);
  const core::MessagePayload& payload = *two.messages[0].batch.payload;
  outbox_.Add(two);
  outbox_.Add(Delivered({"d"}));
  const auto first = Take();
  ASSERT_THAT(first.received_messages(), SizeIs(2));
  EXPECT_EQ(first.received_messages(1).message().data(), "bc");
  EXPECT_TRUE(first.subscription_properties().exactly_once_delivery_enabled());
  EXPECT_EQ(bytes_, payload.SizeOf(0) + payload.SizeOf(1));
  EXPECT_THAT(Take().received_messages(), SizeIs(1));
  EXPECT_FALSE(outbox_.IsReady());
}

TEST_F(StreamOutboxTest, ConfirmsEachIdWithExactlyOnceDelivery) {
  outbox_.SetProperties(kExactlyOnce);
  Take();
  using enum core::AckOutcome;
  const core::AckReport report{kExactlyOnce, {kDone, kStale, kUnordered}};
  outbox_.Confirm({{"a", "b", "c"}, true}, &report);
  const core::AckReport modified{kExactlyOnce, {kDone}};
  outbox_.Confirm({{"d"}, false}, &modified);
  const auto response = Take();
  const auto& confirmation = response.acknowledge_confirmation();
  EXPECT_THAT(confirmation.ack_ids(), ElementsAre("a"));
  EXPECT_THAT(confirmation.invalid_ack_ids(), ElementsAre("b"));
  EXPECT_THAT(confirmation.unordered_ack_ids(), ElementsAre("c"));
  EXPECT_THAT(response.modify_ack_deadline_confirmation().ack_ids(), ElementsAre("d"));
  outbox_.OweResponse();
  EXPECT_FALSE(Take().has_acknowledge_confirmation()) << "confirmed once";
}

TEST_F(StreamOutboxTest, ConfirmsNothingWithoutExactlyOnceDelivery) {
  outbox_.SetProperties({});
  Take();
  const core::AckReport report{{}, {core::AckOutcome::kStale}};
  outbox_.Confirm({{"a"}, true}, &report);
  EXPECT_FALSE(outbox_.IsReady());
}

TEST_F(StreamOutboxTest, ReportsFailuresThatMayBeRepeated) {
  outbox_.SetProperties({});
  Take();
  outbox_.Confirm({{"a"}, true}, nullptr);
  outbox_.Confirm({{"b"}, false}, nullptr);
  const auto response = Take();
  EXPECT_THAT(response.acknowledge_confirmation().temporary_failed_ack_ids(), ElementsAre("a"));
  EXPECT_THAT(response.modify_ack_deadline_confirmation().temporary_failed_ack_ids(),
              ElementsAre("b"));
}

}  // namespace
}  // namespace sluice::front::stream_outbox_test
