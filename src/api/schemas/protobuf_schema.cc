// SPDX-License-Identifier: Apache-2.0
#include "api/schemas/protobuf_schema.h"

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/stubs/common.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <cstdint>
#include <exception>
#include <map>
#include <string>

#include "api/schemas/encoding_hint.h"
#include "base/nesting.h"

namespace sluice::api {
namespace {

namespace pb = google::protobuf;

constexpr const char* kTypeUrlPrefix = "type.googleapis.com";

// The memory that a message may use during validation, plus a multiple of its length. An empty
// nested message has only two bytes, but as an object its size depends on the number of fields of
// its type.
constexpr std::int64_t kMemoryFree = std::int64_t{64} << 20;
constexpr std::int64_t kMemoryPerByte = 32;

/// Computes the memory of all nested messages without creating them.
class MemoryWalk {
 public:
  using Sizes = std::map<const pb::Descriptor*, std::int64_t>;

  MemoryWalk(const Sizes& sizes, std::string_view data)
      : sizes_(sizes),
        left_(kMemoryFree + static_cast<std::int64_t>(data.size()) * kMemoryPerByte) {}

  /// Returns false if the message needs too much memory. Malformed messages are left to the parser.
  bool Fits(const pb::Descriptor* type, pb::io::CodedInputStream* in, int depth = 0) {
    left_ -= sizes_.at(type);
    while (left_ >= 0 && depth <= kMessageDepthMax) {
      const std::uint32_t tag = in->ReadTag();
      const auto wire = static_cast<int>(tag & 7U);
      if (tag == 0 || wire == kEndGroup) break;
      const pb::FieldDescriptor* field = type->FindFieldByNumber(static_cast<int>(tag >> 3U));
      const pb::Descriptor* inner = field == nullptr ? nullptr : field->message_type();
      if (!Value(wire, inner, in, depth)) break;
    }
    return left_ >= 0;
  }

 private:
  static constexpr int kVarint = 0;
  static constexpr int kFixed64 = 1;
  static constexpr int kLengthDelimited = 2;
  static constexpr int kStartGroup = 3;
  static constexpr int kEndGroup = 4;
  static constexpr int kFixed32 = 5;

  /// Returns false if the rest cannot be read.
  bool Value(int wire, const pb::Descriptor* inner, pb::io::CodedInputStream* in, int depth) {
    std::uint64_t number = 0;
    std::uint32_t length = 0;
    switch (wire) {
      case kVarint:
        return in->ReadVarint64(&number);
      case kFixed64:
        return in->Skip(8);
      case kFixed32:
        return in->Skip(4);
      case kStartGroup:
        return inner != nullptr && Fits(inner, in, depth + 1);
      case kLengthDelimited: {
        if (!in->ReadVarint32(&length)) return false;
        if (inner == nullptr) return in->Skip(static_cast<int>(length));
        const auto limit = in->PushLimit(static_cast<int>(length));
        const bool fits = Fits(inner, in, depth + 1);
        in->PopLimit(limit);
        return fits;
      }
      default:
        return false;
    }
  }

  const Sizes& sizes_;
  std::int64_t left_;
};

// Version 22 renamed the callback of the error collectors.
#if GOOGLE_PROTOBUF_VERSION >= 4022000
#define SLUICE_ON_ERROR RecordError
using ErrorText = absl::string_view;
#else
#define SLUICE_ON_ERROR AddError
using ErrorText = const std::string&;
#endif

// The error collectors keep the first error, since others are often its consequence.
class TextErrors : public pb::io::ErrorCollector {
 public:
  explicit TextErrors(int lines_before) : lines_before_(lines_before) {}

  void SLUICE_ON_ERROR(int line, int column, ErrorText message) override {
    if (first_.ok()) {
      first_ = InvalidArgument("the schema is not valid at line {}, column {}: {}",
                               line + 1 - lines_before_, column + 1, message);
    }
  }
  [[nodiscard]] const Status& first() const { return first_; }

 private:
  int lines_before_;
  Status first_;
};

class TypeErrors : public pb::DescriptorPool::ErrorCollector {
 public:
  void SLUICE_ON_ERROR(ErrorText /*file*/, ErrorText element, const pb::Message* /*descriptor*/,
                       ErrorLocation /*location*/, ErrorText message) override {
    if (first_.ok()) {
      first_ = InvalidArgument("the schema is not valid at {}: {}", element, message);
    }
  }
  [[nodiscard]] const Status& first() const { return first_; }

 private:
  Status first_;
};

#undef SLUICE_ON_ERROR

pb::io::ArrayInputStream StreamOf(std::string_view text) {
  return {text.data(), static_cast<int>(text.size())};
}

// protobuf's parser is recursive, so the nesting depth is checked before. Returns whether the
// definition specifies its syntax.
StatusOr<bool> CheckDepth(std::string_view definition) {
  pb::io::ArrayInputStream stream = StreamOf(definition);
  TextErrors errors(0);
  pb::io::Tokenizer tokens(&stream, &errors);
  bool has_syntax = false;
  int depth = 0;
  while (errors.first().ok() && tokens.Next()) {
    const std::string& token = tokens.current().text;
    if (tokens.previous().type == pb::io::Tokenizer::TYPE_START) has_syntax = token == "syntax";
    if (token == "{" || token == "[" || token == "(" || token == "<") ++depth;
    if (token == "}" || token == "]" || token == ")" || token == ">") --depth;
    if (depth > kSchemaDepthMax) {
      return InvalidArgument("the schema nests deeper than {} at line {}", kSchemaDepthMax,
                             tokens.current().line + 1);
    }
  }
  SLUICE_RETURN_IF_ERROR(errors.first());
  return has_syntax;
}

Status ParseText(std::string_view definition, bool has_syntax, pb::FileDescriptorProto* file) {
  // The default is proto2. Setting it avoids a warning in the log.
  std::string text = has_syntax ? "" : "syntax = \"proto2\";\n";
  text += definition;
  pb::io::ArrayInputStream stream = StreamOf(text);
  TextErrors errors(has_syntax ? 0 : 1);
  pb::io::Tokenizer tokens(&stream, &errors);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&errors);
  const bool parsed = parser.Parse(&tokens, file);
  SLUICE_RETURN_IF_ERROR(errors.first());
  return parsed ? Status() : InvalidArgument("the schema is not a protocol buffer definition");
}

Status CheckShape(const pb::FileDescriptorProto& file) {
  if (file.dependency_size() > 0) {
    return InvalidArgument("the schema imports {}; a schema cannot import", file.dependency(0));
  }
  if (file.service_size() > 0 || file.extension_size() > 0) {
    return InvalidArgument(
        "the schema defines a service or an extension; it can only define types");
  }
  if (file.message_type_size() != 1) {
    return InvalidArgument("the schema defines {} top-level messages; it must define exactly one",
                           file.message_type_size());
  }
  return {};
}

class ProtobufSchema : public MessageSchema {
 public:
  Status Build(const pb::FileDescriptorProto& file) {
    TypeErrors errors;
    const pb::FileDescriptor* built = pool_.BuildFileCollectingErrors(file, &errors);
    SLUICE_RETURN_IF_ERROR(errors.first());
    if (built == nullptr) return InvalidArgument("the schema's types cannot be built");
    const pb::Descriptor* type = built->message_type(0);
    prototype_ = messages_.GetPrototype(type);
    Measure(type);
    resolver_.reset(pb::util::NewTypeResolverForDescriptorPool(kTypeUrlPrefix, &pool_));
    type_url_ = fmt::format("{}/{}", kTypeUrlPrefix, type->full_name());
    return {};
  }

  [[nodiscard]] Status Validate(std::string_view data, SchemaEncoding encoding) const override {
    return ValidateWithHint(SchemaLanguage::kProtobuf, data, encoding,
                            [this](std::string_view bytes, SchemaEncoding as) {
                              return as == SchemaEncoding::kJson ? ValidateJson(bytes)
                                                                 : ValidateBinary(bytes);
                            });
  }

 private:
  [[nodiscard]] Status ValidateJson(std::string_view data) const {
    SLUICE_RETURN_IF_ERROR(CheckJsonNesting("the message", data));
    std::string binary;
    pb::util::JsonParseOptions strict;
    strict.ignore_unknown_fields = false;
    try {
      const auto parsed = pb::util::JsonToBinaryString(resolver_.get(), type_url_,
                                                       {data.data(), data.size()}, &binary, strict);
      if (!parsed.ok()) {
        return InvalidArgument("the message is not JSON of its schema: {}",
                               std::string(parsed.message()));
      }
    } catch (const std::exception&) {
      // The parser before version 22 throws for some input, such as an Any with two values.
      return InvalidArgument(
          "the message is not JSON of its schema: a well-known type is malformed");
    }
    return ValidateBinary(binary);
  }

  void Measure(const pb::Descriptor* type) {
    sizes_[type] = static_cast<std::int64_t>(messages_.GetPrototype(type)->SpaceUsedLong());
    for (int i = 0; i < type->nested_type_count(); ++i) Measure(type->nested_type(i));
  }

  [[nodiscard]] Status ValidateBinary(std::string_view data) const {
    pb::io::ArrayInputStream measured = StreamOf(data);
    pb::io::CodedInputStream measuring(&measured);
    if (!MemoryWalk(sizes_, data).Fits(prototype_->GetDescriptor(), &measuring)) {
      return InvalidArgument("the message holds too many messages of types with many fields");
    }
    const std::unique_ptr<pb::Message> message(prototype_->New());
    pb::io::ArrayInputStream stream = StreamOf(data);
    pb::io::CodedInputStream coded(&stream);
    coded.SetRecursionLimit(kMessageDepthMax);
    if (!message->ParsePartialFromCodedStream(&coded) || !coded.ConsumedEntireMessage()) {
      return InvalidArgument("the message is not the binary form of {}",
                             prototype_->GetDescriptor()->full_name());
    }
    if (!message->IsInitialized()) {
      return InvalidArgument("the message lacks what its schema requires: {}",
                             message->InitializationErrorString());
    }
    return {};
  }

  pb::DescriptorPool pool_;
  pb::DynamicMessageFactory messages_{&pool_};
  const pb::Message* prototype_ = nullptr;
  MemoryWalk::Sizes sizes_;
  std::unique_ptr<pb::util::TypeResolver> resolver_;
  std::string type_url_;
};

}  // namespace

StatusOr<std::unique_ptr<const MessageSchema>> ParseProtobufSchema(std::string_view definition) {
  SLUICE_ASSIGN_OR_RETURN(const bool has_syntax, CheckDepth(definition));
  pb::FileDescriptorProto file;
  SLUICE_RETURN_IF_ERROR(ParseText(definition, has_syntax, &file));
  SLUICE_RETURN_IF_ERROR(CheckShape(file));
  file.set_name("schema.proto");
  auto schema = std::make_unique<ProtobufSchema>();
  SLUICE_RETURN_IF_ERROR(schema->Build(file));
  return schema;
}

}  // namespace sluice::api
