// SPDX-License-Identifier: Apache-2.0
//
// Publishes an order to the topic `orders`, and then prints the messages of a subscription until it
// is interrupted. Usage: consume SUBSCRIPTION
#include <sluice/consumer/consumer.h>
#include <sluice/consumer/publisher.h>
#include <sluice/consumer/pubsub.h>

#include <iostream>
#include <string>

using namespace sluice::consumer;

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: consume SUBSCRIPTION\n";
    return 2;
  }
  const auto broker = PubSub();
  Publisher publisher(broker);
  const auto id = publisher.Publish("orders", "chair", {.key = "customer-7"}).Get();
  if (!id.ok()) {
    std::cerr << id.status() << "\n";
    return 1;
  }

  Consumer consumer(broker);
  consumer.Handle(argv[1], [](const std::string& text) {
    std::cout << text << std::endl;
    return Ack();
  });
  return consumer.Main();
}
