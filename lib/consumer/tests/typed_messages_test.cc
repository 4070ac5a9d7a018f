// SPDX-License-Identifier: Apache-2.0
//
// Codecs and middleware in a consumer.

#include <string>

#include "consumer_fixture.h"
#include "sluice/consumer/json.h"
#include "sluice/consumer/middlewares.h"
#include "sluice/consumer/publisher.h"

namespace sluice::consumer {
namespace {

using ::testing::ElementsAre;
using namespace std::string_literals;

struct PlacedOrder {
  std::string id;
  int count = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(PlacedOrder, id, count)

class TypedMessagesTest : public testing::ConsumerTest {
 protected:
  /// Starts a consumer that records the orders.
  void Start(HandlerSettings settings = {}) {
    consumer_->Handle(
        "worker",
        [this](const PlacedOrder& order) {
          seen_.Add(fmt::format("{} {}", order.id, order.count));
        },
        std::move(settings));
    const Status status = consumer_->Start();
    ASSERT_TRUE(status.ok()) << status;
  }
};

TEST_F(TypedMessagesTest, ValuesPassFromPublisherToHandler) {
  Start();
  Publisher publisher(broker_);
  EXPECT_TRUE(publisher.Publish("orders", PlacedOrder{"a", 3}).Get().ok());
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("a 3"));
}

TEST_F(TypedMessagesTest, HeadersArriveAsTheyWerePublished) {
  std::map<std::string, std::string> headers = {{"empty", ""}};
  for (int i = 1; i < 24; ++i) headers[fmt::format("n{}", i)] = "é\n" + std::string(i, '\0');
  std::map<std::string, std::string> received;
  consumer_->Handle("worker", [&](const Message& message) { received = message.Headers(); });
  ASSERT_TRUE(consumer_->Start().ok());
  Publisher publisher(broker_);
  EXPECT_TRUE(publisher.Publish("orders", "x", {.headers = headers}).Get().ok());
  Settle();
  EXPECT_EQ(received, headers);
}

TEST_F(TypedMessagesTest, HandlersGetAvroAsTheirType) {
  pubsub::Schema schema;
  schema.set_name("projects/local/schemas/order");
  schema.set_type(pubsub::Schema::AVRO);
  schema.set_definition(R"({"type":"record","name":"Order","fields":[
      {"name":"id","type":"string"},{"name":"count","type":["null","int"]}]})");
  ASSERT_TRUE(broker_->CreateSchema(schema).ok());
  pubsub::Topic topic;
  topic.set_name("projects/local/topics/avro");
  topic.mutable_schema_settings()->set_schema(schema.name());
  topic.mutable_schema_settings()->set_encoding(pubsub::BINARY);
  ASSERT_TRUE(broker_->CreateTopic(topic).ok());
  ASSERT_TRUE(broker_->Subscribe("avro-worker", "avro").ok());
  consumer_->Handle("avro-worker", [this](const PlacedOrder& order) {
    seen_.Add(fmt::format("{} {}", order.id, order.count));
  });
  ASSERT_TRUE(consumer_->Start().ok());
  Publisher publisher(broker_);
  EXPECT_TRUE(publisher.Publish("avro", "\x02"s + "a\x02\x06").Get().ok());
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("a 3"));
}

TEST_F(TypedMessagesTest, EqualMessagesAreHandledOnce) {
  Start({.middleware = {Deduplicate({.header = "id"}, broker_->timers())}});
  for (int i = 0; i < 3; ++i) {
    Publish(R"({"id":"a","count":1})", "", {{"id", "a"}});
    Settle();
  }
  EXPECT_THAT(seen_.all(), ElementsAre("a 1"));
  ExpectMetric(Messages("acknowledged"), 3);
}

TEST_F(TypedMessagesTest, ThrottledMessagesWait) {
  Start({.middleware = {Throttle(0.1, 1, broker_->timers())}});
  Publish(R"({"id":"a","count":1})");
  Publish(R"({"id":"b","count":1})");
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("a 1"));
  broker_->Advance(absl::Seconds(10));
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("a 1", "b 1"));
}

TEST_F(TypedMessagesTest, ReplyContinuesTheTraceOfTheHandler) {
  ASSERT_TRUE(broker_->Subscribe("reader", "replies").ok());
  std::vector<Span> spans;
  consumer_->Handle("worker", [](const PlacedOrder& order) { return order; },
                    {.reply = "replies",
                     .middleware = {Trace([&](const Span& span) { spans.push_back(span); })}});
  ASSERT_TRUE(consumer_->Start().ok());
  Publish(R"({"id":"a","count":1})", "",
          {{"traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"}});
  Settle();
  ASSERT_EQ(spans.size(), 1U);
  EXPECT_EQ(spans[0].parent_id, "b7ad6b7169203331");
  const std::vector<pubsub::PubsubMessage> replies = broker_->Messages("replies");
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].attributes().at("traceparent"),
            "00-0af7651916cd43dd8448eb211c80319c-" + spans[0].span_id + "-01");
}

}  // namespace
}  // namespace sluice::consumer
