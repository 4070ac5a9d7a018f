// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the resource that a serialized request is about, without parsing the rest of it. The fields
// come from the request's type, by the names that Google's APIs give them.
//
// Threading: immutable. The requests are untrusted.

#include <google/protobuf/descriptor.h>

#include <string>
#include <string_view>
#include <vector>

namespace sluice::front::sharding {

class RequestResource {
 public:
  explicit RequestResource(const google::protobuf::Descriptor& type);

  /// As shards::ResourceIn, for the first field that has one. Empty also for a malformed request,
  /// which its method refuses.
  [[nodiscard]] std::string Find(std::string_view request) const;

 private:
  struct Field {
    int number = 0;
    int name_number = 0;  // of `name` in a message; zero if the field is the name itself
  };

  std::vector<Field> fields_;
  int schema_id_number_ = 0;  // CreateSchema has a parent and an id instead of a name
};

}  // namespace sluice::front::sharding
