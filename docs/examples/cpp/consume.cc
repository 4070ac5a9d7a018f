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
  auto id = publisher.Publish("orders", "chair", {.key = "customer-7"});
  sluice::Status status = publisher.Close();    // waits until each message has a result
  status.Update(std::move(id).Get().status());  // only this says whether the message failed
  if (!status.ok()) {
    std::cerr << status << "\n";
    return 1;
  }

  Consumer consumer(broker);
  consumer.Handle(argv[1], [](const std::string& text) {
    std::cout << text << std::endl;
    return Ack();
  });
  return consumer.Main();
}
