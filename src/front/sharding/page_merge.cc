// SPDX-License-Identifier: Apache-2.0
#include "front/sharding/page_merge.h"

#include <google/protobuf/field_mask.pb.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <string>

#include "front/rest/query_fields.h"

namespace sluice::front::sharding {
namespace {

using google::protobuf::FieldDescriptor;
using ProtoMessage = google::protobuf::Message;

constexpr const char* kNextTokenField = "next_page_token";

const FieldDescriptor* ItemsOf(const ProtoMessage& page) {
  return page.GetDescriptor()->FindFieldByNumber(1);
}

}  // namespace

StatusOr<Page> MergePages(std::span<const Page> pages, const Listing& listing,
                          std::size_t page_size, Time now) {
  Page merged(pages.front()->New());
  const google::protobuf::Reflection& reflection = *merged->GetReflection();
  const FieldDescriptor* const field = ItemsOf(*merged);

  std::map<std::string, const ProtoMessage*> items;  // by id
  std::optional<std::string> cursor;                 // all shards have listed the ids up to it
  bool has_end_token = false;
  for (const Page& page : pages) {
    for (int i = 0; i < reflection.FieldSize(*page, field); ++i) {
      const ProtoMessage& item = reflection.GetRepeatedMessage(*page, field, i);
      const std::string name = GetFieldText(item, "name");
      items.emplace(name.substr(name.rfind('/') + 1), &item);
    }
    SLUICE_ASSIGN_OR_RETURN(const std::string next,
                            ReadPageToken(listing, GetFieldText(*page, kNextTokenField), now));
    has_end_token = has_end_token || next == kEndCursor;
    if (!next.empty() && next != kEndCursor) cursor = std::min(cursor.value_or(next), next);
  }
  if (cursor) items.erase(items.upper_bound(*cursor), items.end());
  if (items.size() > page_size) {
    items.erase(std::next(items.begin(), static_cast<std::ptrdiff_t>(page_size)), items.end());
    cursor = items.rbegin()->first;
  }
  if (!cursor && has_end_token) cursor = kEndCursor;

  for (const auto& [id, item] : items) reflection.AddMessage(merged.get(), field)->CopyFrom(*item);
  if (cursor) {
    SLUICE_RETURN_IF_ERROR(
        SetFieldFromText(merged.get(), kNextTokenField, MakePageToken(listing, *cursor, now)));
  }
  return merged;
}

bool IncludeNames(ProtoMessage* request) {
  const FieldDescriptor* const field = request->GetDescriptor()->FindFieldByName("read_mask");
  if (field == nullptr || !request->GetReflection()->HasField(*request, field)) return false;
  auto& mask = static_cast<google::protobuf::FieldMask&>(
      *request->GetReflection()->MutableMessage(request, field));
  const auto has_name = [](const std::string& path) { return path == "name" || path == "*"; };
  if (mask.paths().empty() || std::ranges::any_of(mask.paths(), has_name)) return false;
  mask.add_paths("name");
  return true;
}

void ClearNames(ProtoMessage* page) {
  const FieldDescriptor* const field = ItemsOf(*page);
  const FieldDescriptor* const name = field->message_type()->FindFieldByName("name");
  for (int i = 0; i < page->GetReflection()->FieldSize(*page, field); ++i) {
    ProtoMessage* const item = page->GetReflection()->MutableRepeatedMessage(page, field, i);
    item->GetReflection()->ClearField(item, name);
  }
}

}  // namespace sluice::front::sharding
