// SPDX-License-Identifier: Apache-2.0
#include "api/schemas/avro_types.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "api/schemas/message_schema.h"
#include "base/json_codec.h"
#include "base/nesting.h"

namespace sluice::api {
namespace {

using Json = nlohmann::json;

Status Invalid(std::string_view where, std::string_view what) {
  return InvalidArgument("the schema is not valid at {}: {}", where, what);
}

std::optional<AvroKind> KindNamed(std::string_view name) {
  static constexpr std::pair<std::string_view, AvroKind> kKinds[] = {
      {"null", AvroKind::kNull},   {"boolean", AvroKind::kBoolean}, {"int", AvroKind::kInt},
      {"long", AvroKind::kLong},   {"float", AvroKind::kFloat},     {"double", AvroKind::kDouble},
      {"bytes", AvroKind::kBytes}, {"string", AvroKind::kString},   {"record", AvroKind::kRecord},
      {"enum", AvroKind::kEnum},   {"fixed", AvroKind::kFixed},     {"array", AvroKind::kArray},
      {"map", AvroKind::kMap}};
  const auto* found = std::find_if(std::begin(kKinds), std::end(kKinds),
                                   [&](const auto& kind) { return kind.first == name; });
  return found == std::end(kKinds) ? std::nullopt : std::optional(found->second);
}

bool IsNamed(AvroKind kind) {
  return kind == AvroKind::kRecord || kind == AvroKind::kEnum || kind == AvroKind::kFixed;
}

bool IsIdentifier(std::string_view name) {
  const auto is_letter = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
  };
  const auto is_good = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); };
  return !name.empty() && is_letter(name[0]) && std::all_of(name.begin(), name.end(), is_good);
}

// Returns null if the member is missing or not a string.
const std::string* TextOf(const Json& object, const char* member) {
  const auto found = object.find(member);
  return found != object.end() && found->is_string() ? &found->get_ref<const std::string&>()
                                                     : nullptr;
}

std::string Qualified(const std::string& name, const std::string& name_space) {
  return name_space.empty() || name.find('.') != std::string::npos ? name : name_space + '.' + name;
}

std::string NamespaceOf(const std::string& full_name) {
  const std::size_t dot = full_name.rfind('.');
  return dot == std::string::npos ? "" : full_name.substr(0, dot);
}

class Reader {
 public:
  StatusOr<AvroTypes> Read(const Json& definition) {
    SLUICE_RETURN_IF_ERROR(Add(definition, "").status());
    SLUICE_RETURN_IF_ERROR(CheckFinite());
    return std::move(types_);
  }

 private:
  // Returns the index of the type that `json` defines or refers to. Names without a dot are in the
  // enclosing namespace.
  StatusOr<std::size_t> Add(const Json& json, const std::string& name_space) {
    if (json.is_array()) return AddUnion(json, name_space);
    const std::string* type = json.is_string()   ? &json.get_ref<const std::string&>()
                              : json.is_object() ? TextOf(json, "type")
                                                 : nullptr;
    if (type == nullptr) return Invalid("a type", "it has no \"type\" that is a string");
    const std::optional<AvroKind> kind = KindNamed(*type);
    if (!kind) {
      const auto known = named_.find(Qualified(*type, name_space));
      if (known != named_.end()) return known->second;
      return Invalid("a type", fmt::format("no type is named {}", *type));
    }
    if (!json.is_object() && *kind >= AvroKind::kRecord) {
      return Invalid("a type", fmt::format("{} needs an object that describes it", *type));
    }
    if (IsNamed(*kind)) return AddNamed(*kind, json, name_space);
    SLUICE_ASSIGN_OR_RETURN(const std::size_t at, Append(*kind, *type));
    if (*kind == AvroKind::kArray) SLUICE_RETURN_IF_ERROR(Part(json, "items", name_space, at));
    if (*kind == AvroKind::kMap) SLUICE_RETURN_IF_ERROR(Part(json, "values", name_space, at));
    return at;
  }

  StatusOr<std::size_t> Append(AvroKind kind, std::string name) {
    if (types_.size() == kSchemaTypesMax) {
      return InvalidArgument("the schema has more than {} types", kSchemaTypesMax);
    }
    types_.push_back({.kind = kind, .name = std::move(name)});
    return types_.size() - 1;
  }

  // Registers the name before the fields are parsed, which may refer to it.
  StatusOr<std::size_t> AddNamed(AvroKind kind, const Json& json, const std::string& outer) {
    const std::string* name = TextOf(json, "name");
    if (name == nullptr) return Invalid("a type", "a record, enum or fixed needs a name");
    const std::string* own = TextOf(json, "namespace");
    std::string full_name = Qualified(*name, own == nullptr ? outer : *own);
    if (!IsIdentifier(std::string_view(*name).substr(name->rfind('.') + 1))) {
      return Invalid(*name, "its name is not an identifier");
    }
    SLUICE_ASSIGN_OR_RETURN(const std::size_t at, Append(kind, full_name));
    if (!named_.emplace(full_name, at).second) {
      return Invalid(full_name, "another type has this name");
    }
    if (kind == AvroKind::kRecord) SLUICE_RETURN_IF_ERROR(Fields(json, NamespaceOf(full_name), at));
    if (kind == AvroKind::kEnum) SLUICE_RETURN_IF_ERROR(Symbols(json, at));
    if (kind == AvroKind::kFixed) SLUICE_RETURN_IF_ERROR(Size(json, at));
    return at;
  }

  // The functions below take the index of a type, since adding a type invalidates references.

  Status Part(const Json& json, const char* member, const std::string& name_space, std::size_t at) {
    const auto part = json.find(member);
    if (part == json.end()) {
      return Invalid(types_[at].name, fmt::format("\"{}\" is missing", member));
    }
    SLUICE_ASSIGN_OR_RETURN(const std::size_t added, Add(*part, name_space));
    types_[at].parts.push_back(added);
    return {};
  }

  // Returns false for a duplicate field, symbol or branch.
  bool Place(const std::string& name, std::size_t position, std::size_t at) {
    return types_[at].positions.emplace(name, position).second;
  }

  // Returns null if the member is not a list or empty.
  static const Json* ListOf(const Json& json, const char* member) {
    const auto list = json.find(member);
    return list != json.end() && list->is_array() && !list->empty() ? &*list : nullptr;
  }

  Status Fields(const Json& json, const std::string& name_space, std::size_t at) {
    const auto fields = json.find("fields");  // may be an empty list
    if (fields == json.end() || !fields->is_array()) {
      return Invalid(types_[at].name, "a record needs fields");
    }
    for (const Json& field : *fields) {
      const std::string* name = field.is_object() ? TextOf(field, "name") : nullptr;
      if (name == nullptr) return Invalid(types_[at].name, "a field has no name");
      if (!IsIdentifier(*name)) {
        return Invalid(types_[at].name, fmt::format("field {} is not an identifier", *name));
      }
      if (!Place(*name, types_[at].words.size(), at)) {
        return Invalid(types_[at].name, fmt::format("two fields are named {}", *name));
      }
      types_[at].words.push_back(*name);
      SLUICE_RETURN_IF_ERROR(Part(field, "type", name_space, at));
    }
    return {};
  }

  Status Symbols(const Json& json, std::size_t at) {
    const Json* symbols = ListOf(json, "symbols");
    if (symbols == nullptr) return Invalid(types_[at].name, "an enum needs symbols");
    for (const Json& symbol : *symbols) {
      if (!symbol.is_string()) return Invalid(types_[at].name, "a symbol is not a string");
      const auto& name = symbol.get_ref<const std::string&>();
      if (!Place(name, types_[at].words.size(), at)) {
        return Invalid(types_[at].name, fmt::format("symbol {} stands there twice", name));
      }
      types_[at].words.push_back(name);
    }
    return {};
  }

  Status Size(const Json& json, std::size_t at) {
    const auto size = json.find("size");
    if (size == json.end() || !size->is_number_integer()) {
      return Invalid(types_[at].name, "a fixed needs a size");
    }
    if (!size->is_number_unsigned()) {
      return Invalid(types_[at].name, fmt::format("its size is {}", size->get<std::int64_t>()));
    }
    types_[at].bytes = size->get<std::size_t>();
    return {};
  }

  StatusOr<std::size_t> AddUnion(const Json& json, const std::string& name_space) {
    if (json.empty()) return Invalid("a union", "it has no branch");
    SLUICE_ASSIGN_OR_RETURN(const std::size_t at, Append(AvroKind::kUnion, "union"));
    for (const Json& part : json) {
      SLUICE_ASSIGN_OR_RETURN(const std::size_t added, Add(part, name_space));
      const AvroType& branch = types_[added];
      if (branch.kind == AvroKind::kUnion) return Invalid("a union", "a union directly in it");
      if (!Place(branch.name, types_[at].parts.size(), at)) {
        return Invalid("a union", fmt::format("it has {} twice", branch.name));
      }
      types_[at].parts.push_back(added);
    }
    return at;
  }

  // A record that always contains itself has no finite message. Most types have higher indexes than
  // the types that contain them, so iterating backwards needs few rounds.
  Status CheckFinite() {
    std::vector<bool> finite(types_.size(), false);
    for (bool changed = true; changed;) {
      changed = false;
      for (std::size_t i = types_.size(); i-- > 0;) {
        if (finite[i] || !IsFinite(types_[i], finite)) continue;
        finite[i] = changed = true;
      }
    }
    for (std::size_t i = 0; i < types_.size(); ++i) {
      if (!finite[i]) return Invalid(types_[i].name, "it contains itself without an end");
    }
    return {};
  }

  static bool IsFinite(const AvroType& type, const std::vector<bool>& finite) {
    const auto is_finite = [&](std::size_t part) { return static_cast<bool>(finite[part]); };
    if (type.kind == AvroKind::kRecord) {
      return std::all_of(type.parts.begin(), type.parts.end(), is_finite);
    }
    if (type.kind == AvroKind::kUnion) {
      return std::any_of(type.parts.begin(), type.parts.end(), is_finite);
    }
    return true;
  }

  AvroTypes types_;
  absl::flat_hash_map<std::string, std::size_t> named_;  // by full name
};

}  // namespace

StatusOr<AvroTypes> ReadAvroTypes(std::string_view definition) {
  // Each level of a record has three brackets: the record, its fields, the field.
  SLUICE_RETURN_IF_ERROR(
      CheckJsonNesting("the schema", definition, std::size_t{3} * kSchemaDepthMax));
  const Json json = ParseUnboundedJson<Json>(definition);
  if (json.is_discarded()) return InvalidArgument("the schema is not valid JSON");
  return Reader().Read(json);
}

}  // namespace sluice::api
