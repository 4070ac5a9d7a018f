// SPDX-License-Identifier: Apache-2.0
#include "config/yaml_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <iterator>
#include <set>

#include "base/json_codec.h"
#include "base/nesting.h"
#include "config/key_text.h"
#include "config/resource_yaml.h"

namespace sluice::config {
namespace {

constexpr std::size_t kErrorsShownMax = 20;

// What YAML does not accept and a reader overlooks, in the line of an error or the one before,
// which may have caused it. `line` counts from zero.
std::string LikelyCause(std::string_view text, std::size_t line) {
  for (std::size_t number = 0; number <= line && !text.empty(); ++number) {
    const std::string_view current = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(current.size() + 1, text.size()));
    if (number + 1 < line) continue;
    if (current.substr(std::min(current.find_first_not_of(' '), current.size()))
            .starts_with('\t')) {
      return " (a line is indented with a tab; YAML requires spaces)";
    }
    if (current.starts_with("```")) {
      return fmt::format(" (line {} is a code fence from Markdown; remove it)", number + 1);
    }
    const std::string_view code = current.substr(0, current.find('#'));
    if (code.find(": */") != code.npos || code.find(": * ") != code.npos ||
        code.find("schedule: @") != code.npos) {
      return fmt::format(" (line {} has a value that begins with * or @; put it in quotes)",
                         number + 1);
    }
    if (current.find("\xc2\xa0") != std::string_view::npos) {
      return fmt::format(
          " (line {} has a no-break space, U+00A0; replace it with an ordinary space)", number + 1);
    }
  }
  return "";
}

}  // namespace

Status YamlReader::Read(const std::string& yaml, const yaml::IsStorageKey& is_storage_key,
                        const OnRoot& on_root) {
  SLUICE_RETURN_IF_ERROR(CheckYamlNesting(file_name_ + ": the file", yaml));
  yaml_ = yaml;
  const yaml::Document document = yaml::LoadDocument(yaml, is_storage_key);
  if (document.error.has_value()) {
    const auto& [mark, text] = *document.error;
    if (mark.is_null()) return InvalidArgument("{}: not YAML: {}", file_name_, text);
    return InvalidArgument("{}: not YAML: {}{}", PositionOf(mark).ToString(), text,
                           LikelyCause(yaml, static_cast<std::size_t>(mark.line)));
  }
  for (const auto& [mark, text] : document.warnings) AddWarning(PositionOf(mark), text);
  if (document.second_document.has_value()) {
    AddError(PositionOf(document.second_document->mark), document.second_document->text);
    return Errors();
  }
  try {
    on_root(document.root);
  } catch (const std::exception& error) {  // of the YAML or JSON library; a reload must survive it
    return InvalidArgument("{}: cannot be read: {}", file_name_, error.what());
  }
  return Errors();
}

void YamlReader::AddWarning(const FilePosition& position, const std::string& text) {
  warnings_.push_back(fmt::format("{}: {}", position.ToString(), text));
}

void YamlReader::AddError(const FilePosition& position, const std::string& text) {
  ++error_count_;
  if (errors_.size() == kErrorsShownMax) {
    if (position.line >= errors_.rbegin()->first) return;
    errors_.erase(std::prev(errors_.end()));
  }
  // Such characters often leave valid YAML with a different structure.
  const std::string cause =
      position.line > 0 ? LikelyCause(yaml_, static_cast<std::size_t>(position.line - 1)) : "";
  errors_.emplace(position.line, fmt::format("{}: {}{}", position.ToString(), text, cause));
}

void YamlReader::AddUnknownKey(const FilePosition& position, std::string_view key,
                               const std::vector<std::string_view>& known) {
  const std::string_view nearest = NearestKey(key, known);
  AddError(position, nearest.empty()
                         ? fmt::format("{}: unknown key", key)
                         : fmt::format("{}: unknown key; did you mean {}?", key, nearest));
}

void YamlReader::ReadMap(const YAML::Node& node, const std::string& prefix, const OnKey& on_key) {
  if (!node.IsMap()) {
    return AddError(PositionOf(node.Mark()), fmt::format("{} must be a map of keys and values",
                                                         prefix.empty() ? "the file" : prefix));
  }
  std::set<std::string> seen;
  for (const auto& pair : node) {
    const FilePosition position = PositionOf(pair.first.Mark());
    if (!pair.first.IsScalar()) {
      AddError(position, "a key must be a scalar (plain text), not a list or a map");
      continue;
    }
    const std::string path =
        prefix.empty() ? pair.first.Scalar() : prefix + "." + pair.first.Scalar();
    if (!seen.insert(path).second) {
      AddError(position, fmt::format("{}: given twice", path));
      continue;
    }
    on_key(path, pair.second, position);
  }
}

void YamlReader::ReadOne(const YAML::Node& node, const std::string& path, std::string_view form,
                         const OnText& on_text) {
  const std::optional<std::string> text = ReadScalar(node, path, form);
  if (!text.has_value()) return;
  if (const Status status = on_text(*text); !status.ok()) {
    AddError(PositionOf(node.Mark()), fmt::format("{}: {}", path, Message(status)));
  }
}

void YamlReader::ReadEach(const YAML::Node& node, const std::string& path, std::string_view form,
                          const OnText& on_text) {
  if (!node.IsSequence()) return ReadOne(node, path, form, on_text);
  for (const auto& item : node) ReadOne(item, path, form, on_text);
}

std::optional<std::string> YamlReader::ReadScalar(const YAML::Node& node, const std::string& path,
                                                  std::string_view form) {
  if (node.IsScalar()) return node.Scalar();
  AddError(PositionOf(node.Mark()),
           fmt::format("{}: {}; expected {}", path,
                       node.IsNull() ? "has no value" : "is a list or a map", form));
  return std::nullopt;
}

std::optional<std::string> YamlReader::ReadResource(const YAML::Node& node,
                                                    const google::protobuf::Descriptor& type,
                                                    const std::string& path) {
  const std::size_t errors_before = error_count_;
  ResourceYaml reader([this](const YAML::Mark& mark, const std::string& text) {
    AddError(PositionOf(mark), text);
  });
  const nlohmann::json json = reader.Read(node, type, path);
  if (error_count_ > errors_before) return std::nullopt;
  return SerializeJson(json);
}

Status YamlReader::Errors() const {
  if (error_count_ == 0) return {};
  std::string text;
  for (const auto& [line, error] : errors_) text += (text.empty() ? "" : "\n") + error;
  if (error_count_ > errors_.size()) {
    text += fmt::format("\n... and {} more", error_count_ - errors_.size());
  }
  for (const std::string& warning : warnings_) text += "\n" + warning;  // it may be the cause
  return InvalidArgument("{}", text);
}

}  // namespace sluice::config
