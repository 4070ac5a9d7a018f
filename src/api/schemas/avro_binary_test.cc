// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <random>
#include <string>

#include "api/schemas/avro_types.h"

namespace sluice::api {
namespace {

using testing::HasSubstr;
using namespace std::string_literals;

AvroTypes Types(std::string_view definition) {
  StatusOr<AvroTypes> types = ReadAvroTypes(definition);
  EXPECT_TRUE(types.ok()) << definition << ": " << types.status();
  return std::move(types).value_or(AvroTypes{{}});
}

/// The message as JSON text.
std::string Read(std::string_view definition, std::string_view data) {
  const StatusOr<nlohmann::json> value = ReadAvroBinary(Types(definition), data);
  return value.ok() ? value->dump() : std::string(Message(value.status()));
}

TEST(AvroBinary, ReadsEveryTypeAsPlainJson) {
  EXPECT_EQ(Read(R"("null")", ""), "null");
  EXPECT_EQ(Read(R"("boolean")", "\x01"), "true");
  EXPECT_EQ(Read(R"("int")", "\x03"), "-2");
  EXPECT_EQ(Read(R"("long")", std::string(9, '\xff') + "\x01"), "-9223372036854775808");
  EXPECT_EQ(Read(R"("float")", "\0\0\xc0\x3f"s), "1.5");
  EXPECT_EQ(Read(R"("double")", "\0\0\0\0\0\0\xf8\x3f"s), "1.5");
  EXPECT_EQ(Read(R"("double")", "\0\0\0\0\0\0\xf8\x7f"s), "null");  // not a number
  EXPECT_EQ(Read(R"("string")", "\x08\xc3\xa9\"x"), "\"é\\\"x\"");
  EXPECT_EQ(Read(R"("bytes")", "\x06\x01\x7f\xe9"), "\"\\u0001\x7fé\"");
  EXPECT_EQ(Read(R"({"type":"fixed","name":"F","size":2})", "ab"), R"("ab")");
  EXPECT_EQ(Read(R"({"type":"enum","name":"E","symbols":["A","B"]})", "\x02"), R"("B")");
  EXPECT_EQ(Read(R"({"type":"array","items":"int"})", "\x02\x02\x02\x04\x00"s), "[1,2]");
  EXPECT_EQ(Read(R"({"type":"array","items":"null"})", "\x04\x00"s), "[null,null]");
  EXPECT_EQ(Read(R"({"type":"map","values":"int"})", "\x04\x02"s + "a\x02\x02" + "b\x04\x00"s),
            R"({"a":1,"b":2})");
  EXPECT_EQ(Read(R"(["null","string"])", "\x02\x02x"), R"("x")");
  EXPECT_EQ(Read(R"(["null","string"])", "\x00"s), "null");
  EXPECT_EQ(Read(R"({"type":"record","name":"R","fields":[
                     {"name":"a","type":"int"},{"name":"next","type":["null","R"]}]})",
                 "\x02\x02\x04\x00"s),
            R"({"a":1,"next":{"a":2,"next":null}})");
}

// A message of a few bytes may hold a thousand records without bytes.
TEST(AvroBinary, LimitsTheNamesOfWhatItReads) {
  const std::string definition = R"({"type":"array","items":{"type":"record","name":"R","fields":[
      {"name":")" + std::string(200'000, 'n') +
                                 R"(","type":"null"}]}})";
  const std::string data = "\xa0\x06\x00"s;  // 400 items
  EXPECT_TRUE(ValidateAvroBinary(Types(definition), data).ok());
  EXPECT_THAT(Read(definition, data), HasSubstr("its names have more than"));
}

TEST(AvroBinary, ReadsWhatIsValid) {
  const AvroTypes types = Types(R"({"type":"record","name":"R","fields":[
      {"name":"a","type":{"type":"array","items":["int","string","R"]}},
      {"name":"b","type":{"type":"map","values":"bytes"}}]})");
  std::mt19937_64 random(7);
  int valid = 0;
  for (int round = 0; round < 50'000; ++round) {
    std::string data(random() % 12, '\0');
    for (char& byte : data) byte = static_cast<char>(random() % 6);
    const bool is_valid = ValidateAvroBinary(types, data).ok();
    EXPECT_EQ(ReadAvroBinary(types, data).ok(), is_valid);
    valid += is_valid ? 1 : 0;
  }
  EXPECT_GT(valid, 100);
}

}  // namespace
}  // namespace sluice::api
