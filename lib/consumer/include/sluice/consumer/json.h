// SPDX-License-Identifier: Apache-2.0
#pragma once

// Codecs of nlohmann::json and of all types that it converts:
//
//   struct Order {
//     std::string id;
//     int count = 0;
//   };
//   NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Order, id, count)
//
// A type that has only from_json can be received, one that has only to_json can be published.
//
// Decoding rejects data that is not exactly one value in the expected format, text that is not
// UTF-8, duplicate keys, and nesting deeper than kJsonDepthMax. Numbers that do not fit their field
// are detected only for types with both functions; from_json alone truncates them.
//
// Threading: any thread. Failure: INVALID_ARGUMENT names the field, also for exceptions of
// from_json.

#include <concepts>
#include <exception>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "sluice/consumer/codec.h"
#include "sluice/consumer/message.h"
#include "sluice/status.h"

namespace sluice::consumer {

inline constexpr std::size_t kJsonDepthMax = 100;
inline constexpr std::size_t kJsonBytesMax = std::size_t{20} << 20;

StatusOr<nlohmann::json> ParseJson(std::string_view data, Format format);
/// The data of a message, in `context.format` or in its schema's binary encoding.
StatusOr<nlohmann::json> ReadJson(const Message& message, const DecodeContext& context);
Status WriteJson(const nlohmann::json& value, Format format, std::string* data);

namespace internal {

template <typename T>
concept FromJson = requires(const nlohmann::json& json) {
  { json.template get<T>() } -> std::same_as<T>;
};
template <typename T>
concept ToJson = std::constructible_from<nlohmann::json, const T&>;
/// Protocol Buffers have their own codec.
template <typename T>
concept IsProtobuf = std::derived_from<T, google::protobuf::Message>;

/// Converts `json`, or throws.
using Conversion = std::function<void(const nlohmann::json& json)>;
/// What is wrong with `json`, for which `convert` has thrown `what`.
Status ConversionError(const nlohmann::json& json, std::string_view what,
                       const Conversion& convert);
/// Errors: a number in `json` has another value in `converted`, as if its high bits were missing.
Status CheckNumbers(const nlohmann::json& json, const nlohmann::json& converted);

}  // namespace internal

template <typename T>
  requires(!internal::IsProtobuf<T> && (internal::FromJson<T> || internal::ToJson<T>))
struct Codec<T> {
  static StatusOr<T> Decode(const Message& message, const DecodeContext& context) {
    static_assert(internal::FromJson<T>, "this type needs from_json to be received");
    StatusOr<nlohmann::json> json = ReadJson(message, context);
    if constexpr (std::same_as<T, nlohmann::json>) {
      return json;
    } else {
      if (!json.ok()) return json.status();
      return Convert(*json);
    }
  }

  static Status Encode(const T& value, Format format, std::string* data) {
    static_assert(internal::ToJson<T>, "this type needs to_json to be published");
    try {
      return WriteJson(nlohmann::json(value), format, data);
    } catch (const std::exception& exception) {
      return InvalidArgument("the value cannot be written as JSON: {}", exception.what());
    }
  }

 private:
  static StatusOr<T> Convert(const nlohmann::json& json) {
    const auto convert = [](const nlohmann::json& part) {
      static_cast<void>(part.template get<T>());
    };
    try {
      StatusOr<T> value = json.template get<T>();
      if constexpr (internal::ToJson<T>) {
        SLUICE_RETURN_IF_ERROR(internal::CheckNumbers(json, nlohmann::json(*value)));
      }
      return value;
    } catch (const std::exception& exception) {
      return internal::ConversionError(json, exception.what(), convert);
    } catch (...) {
      return internal::ConversionError(json, "unknown exception", convert);
    }
  }
};

}  // namespace sluice::consumer
