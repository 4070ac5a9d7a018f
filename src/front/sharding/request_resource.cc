// SPDX-License-Identifier: Apache-2.0
#include "front/sharding/request_resource.h"

#include <fmt/format.h>
#include <google/protobuf/io/coded_stream.h>

#include <cstddef>
#include <cstdint>

#include "base/resource_kinds.h"
#include "listener/wire_tags.h"
#include "shards/resource_name.h"

namespace sluice::front::sharding {
namespace {

using google::protobuf::FieldDescriptor;

/// Sets `*value` to the string field `number`, or with `inner` to that field of the message field
/// `number`. As in parsing, the last occurrence wins.
void ReadString(std::string_view message, int number, int inner, std::string_view* value) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(message.data()),
                                            static_cast<int>(message.size()));
  const std::uint32_t wanted = listener::MakeTag(number, listener::WireType::kLengthDelimited);
  while (const std::uint32_t tag = in.ReadTag()) {
    if (tag != wanted) {
      if (listener::SkipValue(&in, tag)) continue;
      return;
    }
    int size = 0;
    if (!in.ReadVarintSizeAsInt(&size)) return;
    const auto begin = static_cast<std::size_t>(in.CurrentPosition());
    if (!in.Skip(size)) return;
    const std::string_view content = message.substr(begin, static_cast<std::size_t>(size));
    if (inner == 0) {
      *value = content;
    } else {
      ReadString(content, inner, 0, value);
    }
  }
}

}  // namespace

RequestResource::RequestResource(const google::protobuf::Descriptor& type) {
  // A request's own name precedes its references: a Subscription has `name` and `topic`.
  std::vector<std::string> names = {"name", "parent", "resource"};
  for (const ResourceKind& kind : kResourceKinds) names.emplace_back(kind.field);
  for (const std::string& name : names) {
    const FieldDescriptor* const field = type.FindFieldByName(name);
    if (field == nullptr) continue;
    const google::protobuf::Descriptor* const message = field->message_type();
    fields_.push_back(
        {field->number(), message == nullptr ? 0 : message->FindFieldByName("name")->number()});
  }
  if (const FieldDescriptor* const id = type.FindFieldByName("schema_id")) {
    schema_id_number_ = id->number();
  }
}

std::string RequestResource::Find(std::string_view request) const {
  for (const Field& field : fields_) {
    std::string_view name;
    ReadString(request, field.number, field.name_number, &name);
    if (schema_id_number_ != 0) {
      std::string_view id;
      ReadString(request, schema_id_number_, 0, &id);
      return std::string(shards::ResourceIn(fmt::format("{}/schemas/{}", name, id)));
    }
    const std::string_view resource = shards::ResourceIn(name);
    if (!resource.empty()) return std::string(resource);
  }
  return {};
}

}  // namespace sluice::front::sharding
