// SPDX-License-Identifier: Apache-2.0
#include "front/testing/field_walk.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "api/errors.h"

namespace sluice::front::testing {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::MethodDescriptor;
using google::protobuf::Reflection;

namespace {

// "v2beta3" of the note "v2beta3: output only"; empty if the note names no version.
std::string VersionOfNote(const std::string& note) {
  if (note.size() < 2 || note[0] != 'v' || !absl::ascii_isdigit(note[1])) return "";
  return note.substr(0, note.find_first_of(": "));
}

// Both tables of the document without rows for other versions. The key of a field contains a
// dot, that of a method does not.
std::map<std::string, FieldRow> ReadTables(const std::string& document,
                                           const std::string& package) {
  const std::size_t dot = package.rfind('.', package.size() - 2);
  const std::string version = package.substr(dot + 1, package.size() - dot - 2);
  std::ifstream file(fmt::format("{}/{}", SLUICE_SOURCE_DIR, document));
  EXPECT_TRUE(file.is_open());
  std::map<std::string, FieldRow> rows;
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with("| `")) continue;
    const std::size_t name_end = line.find("` | ");
    const std::size_t handling_end = line.find(" |", name_end + 4);
    if (name_end == std::string::npos || handling_end == std::string::npos) {
      ADD_FAILURE() << "not a row: " << line;
      continue;
    }
    const std::string note_version = VersionOfNote(line.substr(handling_end + 3));
    if (!note_version.empty() && note_version != version) continue;
    const std::string name = line.substr(3, name_end - 3);
    const FieldRow row{line.substr(name_end + 4, handling_end - name_end - 4)};
    EXPECT_TRUE(rows.emplace(name, row).second) << name << " has two rows";
  }
  return rows;
}

// Sets a field, and all fields in it, to a value that is not the default.
void Fill(Message* message, const FieldDescriptor& field) {
  const Reflection& reflection = *message->GetReflection();
  if (field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
    Message* part = field.is_repeated() ? reflection.AddMessage(message, &field)
                                        : reflection.MutableMessage(message, &field);
    for (int i = 0; i < part->GetDescriptor()->field_count(); ++i) {
      const FieldDescriptor& inner = *part->GetDescriptor()->field(i);
      if (inner.message_type() != part->GetDescriptor()) Fill(part, inner);
    }
    return;
  }
  if (field.is_repeated()) {
    if (field.cpp_type() != FieldDescriptor::CPPTYPE_STRING) return;
    return reflection.AddString(message, &field, "x");
  }
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return reflection.SetString(message, &field, "x");
    case FieldDescriptor::CPPTYPE_INT32:
      return reflection.SetInt32(message, &field, 2);
    case FieldDescriptor::CPPTYPE_INT64:
      return reflection.SetInt64(message, &field, 2);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return reflection.SetDouble(message, &field, 1);
    case FieldDescriptor::CPPTYPE_BOOL:
      return reflection.SetBool(message, &field, true);
    case FieldDescriptor::CPPTYPE_ENUM:
      return reflection.SetEnumValue(message, &field, 2);
    default:
      ADD_FAILURE() << field.full_name() << " has a type that this test cannot set";
  }
}

}  // namespace

FieldWalk::FieldWalk(const std::string& document, std::string package, NonDefaultValues values,
                     RequiredFields required)
    : document_(document),
      package_(std::move(package)),
      values_(std::move(values)),
      required_(std::move(required)),
      rows_(ReadTables(document, package_)) {}

void FieldWalk::AddService(std::string_view full_name) {
  const auto* service =
      google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(std::string(full_name));
  ASSERT_NE(service, nullptr) << full_name;
  for (int i = 0; i < service->method_count(); ++i) methods_.push_back(service->method(i));
}

std::string FieldWalk::KeyOf(const FieldDescriptor& field) const {
  std::string name = field.full_name();
  if (name.starts_with(package_)) name.erase(0, package_.size());
  return name;
}

std::string FieldWalk::RowKeyOf(const std::string& method, const FieldDescriptor& field) const {
  std::string own = fmt::format("{}:{}", method, KeyOf(field));
  return rows_.contains(own) ? own : KeyOf(field);
}

bool FieldWalk::HasFields(const FieldDescriptor& field) const {
  if (field.message_type() == nullptr || field.is_map()) return false;
  const std::string_view name = field.message_type()->full_name();
  return name.starts_with(package_) || name.starts_with("google.iam.v1.");
}

// Does not descend into fields that are not acted on. A field without a row fails the test.
void FieldWalk::Walk(const std::string& method, const Descriptor& message, FieldPath& path,
                     const Visit& visit) const {
  for (int i = 0; i < message.field_count(); ++i) {
    const FieldDescriptor& field = *message.field(i);
    const auto row = rows_.find(RowKeyOf(method, field));
    if (row == rows_.end()) {
      ADD_FAILURE() << KeyOf(field) << " has no row in " << document_;
      continue;
    }
    path.push_back(&field);
    visit(method, path, row->second);
    if (HasFields(field) && row->second.handling == "acted on") {
      Walk(method, *field.message_type(), path, visit);
    }
    path.pop_back();
  }
}

void FieldWalk::WalkRequests(const Visit& visit) const {
  for (const MethodDescriptor* method : methods_) {
    if (rows_.at(method->name()).handling != "served") continue;
    FieldPath path;
    Walk(method->name(), *method->input_type(), path, visit);
  }
}

void FieldWalk::WalkCalls(const Visit& visit) const {
  WalkRequests([&](const std::string& method, const FieldPath& path, const FieldRow& row) {
    if (calls_.contains(method)) visit(method, path, row);
  });
}

FieldWalk::Result FieldWalk::CallWith(const std::string& method, const FieldPath& path,
                                      bool sets_field) const {
  return calls_.at(method)([&](Message* request) {
    Message* message = request;
    for (std::size_t i = 0; i < path.size(); ++i) {
      const FieldDescriptor* field = path[i];
      const auto required = required_.find(KeyOf(*field));
      if (required != required_.end()) {
        EXPECT_TRUE(google::protobuf::TextFormat::MergeFromString(required->second, message));
      }
      if (i + 1 == path.size()) break;
      const Reflection& reflection = *message->GetReflection();
      if (!field->is_repeated()) {
        message = reflection.MutableMessage(message, field);
      } else if (reflection.FieldSize(*message, field) > 0) {
        message = reflection.MutableRepeatedMessage(message, field, 0);
      } else {
        message = reflection.AddMessage(message, field);
      }
    }
    if (!sets_field) return;
    const auto value = values_.find(KeyOf(*path.back()));
    if (value == values_.end()) return Fill(message, *path.back());
    EXPECT_TRUE(google::protobuf::TextFormat::MergeFromString(value->second, message));
  });
}

void FieldWalk::CheckMethods() const {
  std::set<std::string> published;
  for (const MethodDescriptor* method : methods_) {
    EXPECT_TRUE(rows_.contains(method->name())) << method->name() << " has no row";
    published.insert(method->name());
  }
  for (const auto& [name, row] : rows_) {
    if (name.find('.') != std::string::npos) continue;
    EXPECT_TRUE(published.contains(name)) << name << " is not a method";
    EXPECT_TRUE(row.handling == "served" || row.is_refused()) << name << ": " << row.handling;
  }
}

void FieldWalk::CheckRowsMatchFields() const {
  std::set<std::string> reached;
  WalkRequests([&](const std::string& method, const FieldPath& path, const FieldRow& row) {
    const std::string key = RowKeyOf(method, *path.back());
    reached.insert(key);
    EXPECT_TRUE(row.handling == "acted on" || row.handling == "ignored" || row.is_refused())
        << key << ": " << row.handling;
  });
  EXPECT_FALSE(reached.empty());
  for (const auto& [name, row] : rows_) {
    if (name.find('.') == std::string::npos) continue;
    EXPECT_TRUE(reached.contains(name)) << name << " is not a request field";
  }
}

void FieldWalk::CheckValidRequests() const {
  for (const auto& [method, call] : calls_) {
    const FieldRow& row = rows_.at(method);
    const Status status = call([](Message*) {}).status;
    EXPECT_EQ(api::NameOf(status.code()), row.is_refused() ? row.code() : "OK")
        << method << ": " << sluice::Message(status);
    if (row.is_refused()) {
      EXPECT_NE(sluice::Message(status).find(method), std::string_view::npos);
    }
  }
}

void FieldWalk::CheckRefusedFields() const {
  int refused = 0;
  WalkCalls([&](const std::string& method, const FieldPath& path, const FieldRow& row) {
    if (!row.is_refused()) return;
    const Status status = CallWith(method, path).status;
    EXPECT_EQ(api::NameOf(status.code()), row.code()) << method << " " << KeyOf(*path.back());
    EXPECT_NE(sluice::Message(status).find(path.back()->name()), std::string_view::npos)
        << sluice::Message(status);
    ++refused;
  });
  EXPECT_GT(refused, 0);
}

void FieldWalk::CheckIgnoredFields() const {
  int ignored = 0;
  WalkCalls([&](const std::string& method, const FieldPath& path, const FieldRow& row) {
    if (row.handling != "ignored") return;
    const Result without = CallWithout(method, path);
    const Result with = CallWith(method, path);
    EXPECT_TRUE(with.status.ok()) << method << " " << KeyOf(*path.back()) << ": "
                                  << sluice::Message(with.status);
    EXPECT_EQ(with.state, without.state) << method << " " << KeyOf(*path.back());
    ++ignored;
  });
  EXPECT_GT(ignored, 0);
}

void FieldWalk::CheckFieldsActedOn() const {
  int acted_on = 0;
  WalkCalls([&](const std::string& method, const FieldPath& path, const FieldRow& row) {
    // The fields of a message are checked one by one.
    if (row.handling != "acted on" || HasFields(*path.back())) return;
    const Result without = CallWithout(method, path);
    const Result with = CallWith(method, path);
    EXPECT_NE(with.state, without.state)
        << method << " " << KeyOf(*path.back()) << " has no effect";
    ++acted_on;
  });
  EXPECT_GT(acted_on, 0);
}

}  // namespace sluice::front::testing
