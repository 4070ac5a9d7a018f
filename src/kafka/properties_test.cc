// SPDX-License-Identifier: Apache-2.0
#include "kafka/properties.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace sluice::kafka {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

std::string Refusal(std::string_view text, Access access = Access::kReadAndWrite) {
  return std::string(Message(ParseProperties("f", text, access).status()));
}

TEST(KafkaProperties, AreReadAsPeopleSaveThem) {
  const auto properties =
      ParseProperties("f",
                      "# comment\r\n\r\n  security.protocol = SASL_SSL \r\n! too\r\n"
                      "sasl.mechanisms=PLAIN\n\tsasl.password=a=b #\\c",
                      Access::kRead);
  ASSERT_TRUE(properties.ok()) << properties.status();
  EXPECT_EQ(*properties, (Properties{{"security.protocol", "SASL_SSL"},
                                     {"sasl.mechanism", "PLAIN"},
                                     {"sasl.password", "a=b #\\c"}}));
}

TEST(KafkaProperties, ThoseOnWhichGuaranteesDependAreRefused) {
  for (const std::string name : {"acks", "request.required.acks", "topic.acks", "auto.offset.reset",
                                 "isolation.level", "group.id", "bootstrap.servers"}) {
    EXPECT_THAT(Refusal("\n" + name + "=1"), StartsWith("f:2: remove " + name));
  }
}

TEST(KafkaProperties, ThoseThatWouldNotActAreRefused) {
  EXPECT_EQ(Refusal("compression.type=lz4"), "");
  EXPECT_THAT(Refusal("compression.type=lz4", Access::kRead), HasSubstr("only read"));
  EXPECT_THAT(Refusal("sasl.username=me"), HasSubstr("needs security.protocol"));
  EXPECT_THAT(Refusal("ssl.ca.location=ca.pem"), HasSubstr("needs security.protocol"));
  EXPECT_THAT(Refusal("security.protocol=sasl_ssl"), HasSubstr("sasl.mechanism must be"));
  EXPECT_THAT(Refusal("sasl.usrname=me"), HasSubstr("has no property sasl.usrname"));
  EXPECT_EQ(Refusal("client.id=a\nclient.id=b"), "f:2: client.id is given twice");
}

TEST(KafkaProperties, ThoseOfTheJavaClientAreTranslated) {
  EXPECT_THAT(Refusal("sasl.jaas.config=x \\\n y"), HasSubstr("sasl.username and sasl.password"));
  EXPECT_THAT(Refusal("ssl.truststore.location=x"), HasSubstr("ssl.ca.location"));
}

TEST(KafkaProperties, ErrorsShowNoSecrets) {
  for (const char* line :
       {"hunter", "hunter==", "sasl.password: hunter=", "sasl.pasword=hunter",
        "security.protocol=SSL sasl.password=hunter", "sasl.jaas.config=hunter"}) {
    EXPECT_THAT(Refusal(line),
                testing::AllOf(StartsWith("f:1: "), testing::Not(HasSubstr("hunter"))));
  }
}

}  // namespace
}  // namespace sluice::kafka
