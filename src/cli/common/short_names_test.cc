// SPDX-License-Identifier: Apache-2.0
#include "cli/common/short_names.h"

#include <gtest/gtest.h>

namespace sluice::cli {
namespace {

TEST(ShortNames, AreCompletedByProjectAndLocation) {
  CLI::App app;
  ShortNames names;
  names.AddLocationOptions(&app);
  app.parse("--project shop --location eu");
  EXPECT_EQ(names.Project(), "projects/shop");
  EXPECT_EQ(names.Topic("orders"), "projects/shop/topics/orders");
  EXPECT_EQ(names.Subscription("worker"), "projects/shop/subscriptions/worker");
  EXPECT_EQ(names.Queue("mail"), "projects/shop/locations/eu/queues/mail");
  EXPECT_EQ(names.Task("mail/42"), "projects/shop/locations/eu/queues/mail/tasks/42");
  EXPECT_EQ(names.Resource("queues/mail"), "projects/shop/locations/eu/queues/mail");
  EXPECT_EQ(names.Resource("topics/orders"), "projects/shop/topics/orders");
}

TEST(ShortNames, FullNamesAreUnchanged) {
  CLI::App app;
  ShortNames names;
  names.AddLocationOptions(&app);
  app.parse("--project shop");
  const std::string task = "projects/p/locations/l/queues/q/tasks/t";
  EXPECT_EQ(names.Task(task), task);
  EXPECT_EQ(names.Queue("projects/p/locations/l/queues/q"), "projects/p/locations/l/queues/q");
  EXPECT_EQ(names.Resource(task), task);
  EXPECT_EQ(names.Project("projects/p"), "projects/p");
  EXPECT_EQ(names.Project("p"), "projects/p");
}

}  // namespace
}  // namespace sluice::cli
