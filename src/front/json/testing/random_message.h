// SPDX-License-Identifier: Apache-2.0
#pragma once

// Fills messages of any type with random and edge values. For tests.
//
// Threading: not thread-safe.

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <random>
#include <string>

namespace sluice::front::testing {

class RandomMessage {
 public:
  explicit RandomMessage(std::uint64_t seed) : random_(seed) {}

  void Fill(google::protobuf::Message* message, int depth = 0);

  std::size_t Below(std::size_t bound) { return static_cast<std::size_t>(random_() % bound); }
  template <typename T>
  T OneOf(std::initializer_list<T> values) {
    return values.begin()[Below(values.size())];
  }

 private:
  void FillTime(google::protobuf::Message* message);
  void Set(google::protobuf::Message* message, const google::protobuf::FieldDescriptor& field,
           int depth);
  std::string Text();
  std::string Bytes();
  std::int64_t Integer();

  std::mt19937_64 random_;
};

}  // namespace sluice::front::testing
