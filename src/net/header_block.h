// SPDX-License-Identifier: Apache-2.0
#pragma once

// The fields of a received header block. They share one buffer that the connection reuses, so that
// reading a request allocates nothing.
//
// Threading: one thread.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace sluice::net {

class HeaderBlock {
 public:
  void Clear() {
    text_.clear();
    fields_.clear();
  }
  void Add(std::string_view name, std::string_view value) {
    fields_.push_back({text_.size(), name.size(), value.size()});
    text_.append(name).append(value);
  }

  [[nodiscard]] std::size_t size() const { return fields_.size(); }
  /// Lower case in HTTP/2; pseudo-headers such as ":path" come first.
  [[nodiscard]] std::string_view name(std::size_t i) const {
    return std::string_view(text_).substr(fields_[i].begin, fields_[i].name_size);
  }
  [[nodiscard]] std::string_view value(std::size_t i) const {
    return std::string_view(text_).substr(fields_[i].begin + fields_[i].name_size,
                                          fields_[i].value_size);
  }
  /// The value of the first field of that name; empty without one.
  [[nodiscard]] std::string_view Find(std::string_view wanted) const {
    for (std::size_t i = 0; i < size(); ++i) {
      if (name(i) == wanted) return value(i);
    }
    return {};
  }

 private:
  struct Field {
    std::size_t begin;
    std::size_t name_size;
    std::size_t value_size;
  };

  std::string text_;
  std::vector<Field> fields_;
};

}  // namespace sluice::net
