// SPDX-License-Identifier: Apache-2.0
#include "config/yaml_reader.h"

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <sstream>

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

// Remembers where the last document begins and whether it has content; ignores all else.
class DocumentStart final : public YAML::EventHandler {
 public:
  void OnDocumentStart(const YAML::Mark& mark) override {
    last_ = mark;
    is_empty_ = true;
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnScalar(const YAML::Mark&, const std::string&, YAML::anchor_t,
                const std::string&) override {
    is_empty_ = false;
  }
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t,
                       YAML::EmitterStyle::value) override {
    is_empty_ = false;
  }
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t,
                  YAML::EmitterStyle::value) override {
    is_empty_ = false;
  }
  void OnMapEnd() override {}

  [[nodiscard]] const YAML::Mark& last() const { return last_; }
  [[nodiscard]] bool is_empty() const { return is_empty_; }

 private:
  YAML::Mark last_;
  bool is_empty_ = true;
};

// YAML::LoadAll does not return for some invalid text (that begins with a comma): its parser
// reports document after document without advancing.
std::optional<YAML::Mark> SecondDocument(const std::string& yaml) {
  std::istringstream stream(yaml);
  YAML::Parser parser(stream);
  DocumentStart start;
  if (!parser.HandleNextDocument(start) || !parser.HandleNextDocument(start)) return {};
  const YAML::Mark second = start.last();
  // A final `---` begins a document, but one without content.
  if (start.is_empty() && !parser.HandleNextDocument(start)) return {};
  return second;
}

}  // namespace

Status YamlReader::Read(const std::string& yaml, const OnRoot& on_root) {
  SLUICE_RETURN_IF_ERROR(CheckYamlNesting(file_name_ + ": the file", yaml));
  yaml_ = yaml;
  try {
    if (const std::optional<YAML::Mark> second = SecondDocument(yaml)) {
      AddError(
          PositionOf(*second),
          "a second document begins here; the file must have only one, so remove the --- line");
    } else {
      on_root(YAML::Load(yaml));
    }
  } catch (const YAML::Exception& error) {
    const bool has_mark = !error.mark.is_null();
    return InvalidArgument(
        "{}: not YAML: {}{}", has_mark ? PositionOf(error.mark).ToString() : file_name_, error.msg,
        has_mark ? LikelyCause(yaml, static_cast<std::size_t>(error.mark.line)) : "");
  }
  return Errors();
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
  return InvalidArgument("{}", text);
}

}  // namespace sluice::config
