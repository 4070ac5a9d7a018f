// SPDX-License-Identifier: Apache-2.0
#include "sluice/consumer/json.h"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/json_codec.h"
#include "base/text.h"

namespace sluice::consumer {
namespace {

using Json = nlohmann::json;

std::string_view FormatName(Format format) {
  switch (format) {
    case Format::kJson:
      return "JSON";
    case Format::kCbor:
      return "CBOR";
    case Format::kMessagePack:
      return "MessagePack";
  }
  return "";
}

Json::input_format_t InputFormat(Format format) {
  switch (format) {
    case Format::kJson:
      break;
    case Format::kCbor:
      return Json::input_format_t::cbor;
    case Format::kMessagePack:
      return Json::input_format_t::msgpack;
  }
  return Json::input_format_t::json;
}

/// "parse error at ..." of "[json.exception.parse_error.101] parse error at ...".
std::string_view WithoutId(std::string_view what) {
  if (!what.starts_with("[json.exception.")) return what;
  return what.substr(std::min(what.size(), what.find("] ") + 2));
}

/// Builds a value, and stops at the first error. The library's own builder accepts any depth,
/// duplicate keys and, in binary formats, any text.
class Builder final : public nlohmann::json_sax<Json> {
 public:
  [[nodiscard]] Json& value() { return value_; }
  [[nodiscard]] const std::string& error() const { return error_; }

  bool null() override { return Add(nullptr) != nullptr; }
  bool boolean(bool value) override { return Add(value) != nullptr; }
  bool number_integer(std::int64_t value) override { return Add(value) != nullptr; }
  bool number_unsigned(std::uint64_t value) override { return Add(value) != nullptr; }
  bool number_float(double value, const std::string& /*text*/) override {
    return Add(value) != nullptr;
  }
  bool string(std::string& value) override {
    if (!IsUtf8(value)) return Fail("a string is not UTF-8");
    return Add(std::move(value)) != nullptr;
  }
  bool binary(Json::binary_t& value) override { return Add(std::move(value)) != nullptr; }
  bool start_object(std::size_t /*count*/) override { return Open(Json::object()); }
  bool start_array(std::size_t /*count*/) override { return Open(Json::array()); }
  bool end_object() override { return Close(); }
  bool end_array() override { return Close(); }
  bool key(std::string& key) override {
    if (!IsUtf8(key)) return Fail("a key is not UTF-8");
    const auto [member, is_new] = open_.back()->emplace(std::move(key), nullptr);
    member_ = &*member;
    return is_new || Fail(fmt::format("duplicate key \"{}\"", member.key()));
  }
  bool parse_error(std::size_t /*position*/, const std::string& /*last*/,
                   const nlohmann::detail::exception& error) override {
    return Fail(std::string(WithoutId(error.what())));
  }

 private:
  bool Fail(std::string error) {
    if (error_.empty()) error_ = std::move(error);
    return false;
  }
  Json* Add(Json value) {
    if (open_.empty()) {
      value_ = std::move(value);
      return &value_;
    }
    if (open_.back()->is_array()) return &open_.back()->emplace_back(std::move(value));
    *member_ = std::move(value);
    return member_;
  }
  bool Open(Json value) {
    if (open_.size() == kJsonDepthMax) {
      return Fail(fmt::format("its values nest deeper than {}", kJsonDepthMax));
    }
    open_.push_back(Add(std::move(value)));
    return true;
  }
  bool Close() {
    open_.pop_back();
    return true;
  }

  Json value_;
  std::vector<Json*> open_;  // objects and arrays that are not yet closed
  Json* member_ = nullptr;   // of the last key
  std::string error_;
};

}  // namespace

StatusOr<Json> ParseJson(std::string_view data, Format format) {
  if (data.size() > kJsonBytesMax) {
    return InvalidArgument("the data has {} bytes; the limit for {} is {}", data.size(),
                           FormatName(format), kJsonBytesMax);
  }
  Builder builder;
  if (Json::sax_parse(data, &builder, InputFormat(format))) return std::move(builder.value());
  return InvalidArgument("the data is not valid {}: {}", FormatName(format), builder.error());
}

StatusOr<Json> ReadJson(const Message& message, const DecodeContext& context) {
  if (context.schemas != nullptr && message.Header(kSchemaEncodingHeader) == "BINARY") {
    return context.schemas->ReadBinary(message);
  }
  return ParseJson(message.data(), context.format);
}

Status WriteJson(const Json& value, Format format, std::string* data) {
  data->clear();
  try {
    switch (format) {
      case Format::kJson:
        *data = SerializeJson(value);
        break;
      case Format::kCbor:
        Json::to_cbor(value, *data);
        break;
      case Format::kMessagePack:
        Json::to_msgpack(value, *data);
        break;
    }
  } catch (const Json::exception& exception) {
    return InvalidArgument("the value cannot be written as {}: {}", FormatName(format),
                           WithoutId(exception.what()));
  }
  return absl::OkStatus();
}

}  // namespace sluice::consumer
