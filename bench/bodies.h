// SPDX-License-Identifier: Apache-2.0
#pragma once

// Bodies of tasks and messages for load generators. Their content matters where it is compressed.

#include <fmt/format.h>

#include <cstddef>
#include <random>
#include <string>
#include <string_view>
#include <vector>

namespace sluice::bench {

/// An order whose ids, numbers and times are random, cut to `bytes`.
inline std::string JsonBody(std::size_t bytes, std::mt19937_64& random) {
  std::string body = fmt::format(
      R"({{"order_id":"{:016x}{:016x}","customer_id":{},"created_at":"2026-03-01T10:{:02}:{:02}.{:06}Z",)"
      R"("email":"user{}@example.com","status":"confirmed","items":[)",
      random(), random(), random() % 10'000'000, random() % 60, random() % 60, random() % 1'000'000,
      random() % 1'000'000);
  while (body.size() < bytes) {
    body += fmt::format(
        R"({{"sku":"{:08X}","quantity":{},"unit_price":{}.{:02},"currency":"EUR","warehouse":"w{}","gift":{}}},)",
        random() >> 32, 1 + random() % 5, random() % 500, random() % 100, random() % 20,
        random() % 10 == 0);
  }
  body.resize(bytes);
  return body;
}

inline std::string RandomBody(std::size_t bytes, std::mt19937_64& random) {
  std::string body(bytes, '\0');
  for (char& byte : body) byte = static_cast<char>(random());
  return body;
}

/// Made in advance, and repeated only at a distance over which no compression looks back.
class Bodies {
 public:
  /// `content`: "json", "random", or "same" for one repeated letter.
  Bodies(std::string_view content, std::size_t bytes) {
    if (content == "same") {
      bodies_.emplace_back(bytes, 'x');
      return;
    }
    std::mt19937_64 random(bytes);
    for (std::size_t total = 0; total < kDistanceBytes; total += bytes + 1) {
      bodies_.push_back(content == "json" ? JsonBody(bytes, random) : RandomBody(bytes, random));
    }
  }

  [[nodiscard]] bool are_different() const { return bodies_.size() > 1; }
  const std::string& Next() { return bodies_[taken_++ % bodies_.size()]; }

 private:
  static constexpr std::size_t kDistanceBytes = 2u << 20;

  std::vector<std::string> bodies_;
  std::size_t taken_ = 0;
};

}  // namespace sluice::bench
