// SPDX-License-Identifier: Apache-2.0
#include "yaml/document.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>

#include "base/text.h"
#include "base/text_encoding.h"
#include "yaml/source_text.h"

namespace sluice::yaml {
namespace {

constexpr std::size_t kShownBytesMax = 200;
constexpr std::size_t kAnyColumn = std::string_view::npos;

std::string Quoted(std::string_view value) {
  const std::string shown(value.substr(0, kShownBytesMax));
  if (shown.size() == value.size()) return fmt::format("\"{}\"", absl::Utf8SafeCEscape(shown));
  return fmt::format("\"{}\"...", absl::CEscape(shown));  // the cut may split a character
}

/// Follows the parser through the first document, and compares each value with its text.
class Inspector final : public YAML::EventHandler {
 public:
  /// Corrects escapes in `text`, of which the parser must have a copy.
  Inspector(std::string* text, const IsStorageKey* is_storage_key, Document* document)
      : text_(*text), is_storage_key_(*is_storage_key), document_(*document) {}

  void OnDocumentStart(const YAML::Mark& /*mark*/) override {}
  void OnDocumentEnd() override {}

  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    if (anchor != YAML::NullAnchor) {
      Warn(mark, "the value is empty, because & begins an anchor; put the value in quotes");
    } else if (!levels_.empty() && !levels_.back().key.empty()) {
      CheckKeyWithoutValue(levels_.back().key, levels_.back().key_mark);
    }
    EndNode(anchor, 0);
  }

  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const std::size_t bytes = std::min(anchor_bytes_[anchor], kAliasBytesMax + 1);
    alias_bytes_ += bytes;
    if (alias_bytes_ > kAliasBytesMax && !document_.error.has_value()) {
      document_.error =
          Mistake{mark, fmt::format("aliases repeat more than {} bytes of text", kAliasBytesMax)};
    }
    EndNode(YAML::NullAnchor, bytes);
  }

  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    CheckTag(mark, tag);
    const std::size_t begin = SkipAnchorAndTag(text_, static_cast<std::size_t>(mark.pos));
    BeginNode(mark);
    if (text_[begin] == '"' || text_[begin] == '\'') {
      CheckQuoted(mark, begin, value);
    } else if (tag == "?") {
      CheckPlain(mark, begin, value);
    }
    if (!levels_.empty() && levels_.back().expects_key()) {
      levels_.back().key = value;
      levels_.back().key_mark = mark;
    }
    EndNode(anchor, value.size());
  }

  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value /*style*/) override {
    CheckTag(mark, tag);
    BeginLevel(mark, {.is_map = false, .anchor = anchor});
  }
  void OnSequenceEnd() override { EndLevel(); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value /*style*/) override {
    CheckTag(mark, tag);
    BeginLevel(mark, {.is_map = true, .anchor = anchor});
  }
  void OnMapEnd() override { EndLevel(); }

  /// Finds the lines that the parser skips without an event. Call it after the document.
  void CheckSkippedLines() {
    YAML::Mark mark;
    for (std::size_t at = 0; at < text_.size(); ++mark.line) {
      const std::string_view line = std::string_view(text_).substr(at, text_.find('\n', at) - at);
      const auto quote = quote_ends_.lower_bound(at);
      const bool is_in_quotes = quote != quote_ends_.end() && quote->second < at;
      if (line.starts_with('%') && !line.starts_with("%YAML") && !line.starts_with("%TAG") &&
          !is_in_quotes) {
        Warn(mark, "this line is ignored, because it begins with %; remove the %");
      }
      at += line.size() + 1;
    }
  }

  /// The first quote that seems to lack its partner, which often explains a syntax error.
  [[nodiscard]] const std::optional<YAML::Mark>& suspect_quote() const { return suspect_quote_; }

 private:
  /// A map or a list that has begun and not yet ended.
  struct Level {
    bool is_map = false;
    YAML::anchor_t anchor = YAML::NullAnchor;
    std::size_t nodes = 0;  // in a map, keys and values alternate
    std::size_t bytes = 0;  // of its scalars, with aliases expanded
    std::string key{};      // of the value that is being read
    YAML::Mark key_mark{};
    // The column of the key or dash that the current node belongs to. If that key or dash does not
    // begin a line, as in `a: {b: 1}`, this is the column of the enclosing level.
    std::size_t column = 0;
    std::size_t enclosing_column = 0;

    [[nodiscard]] bool expects_key() const { return is_map && nodes % 2 == 0; }
  };

  /// Notes the column of a key, or of the dash before an entry of a list.
  void BeginNode(const YAML::Mark& mark) {
    if (levels_.empty() || (levels_.back().is_map && !levels_.back().expects_key())) return;
    Level& level = levels_.back();
    level.column = level.enclosing_column;
    const std::size_t at = std::min(static_cast<std::size_t>(mark.pos), text_.size());
    const std::optional<std::size_t> column = ColumnAtLineStart(text_, at);
    if (!column.has_value()) return;
    const std::size_t dash = std::string_view(text_).substr(at - *column, *column).rfind('-');
    if (level.is_map) {
      level.column = *column;
    } else if (dash != std::string_view::npos) {
      level.column = dash;
    }
  }

  /// A valid text indents its later lines beyond this column.
  [[nodiscard]] std::size_t OwnerColumn() const {
    return levels_.empty() ? 0 : levels_.back().column;
  }

  void BeginLevel(const YAML::Mark& mark, Level level) {
    BeginNode(mark);
    level.column = level.enclosing_column = OwnerColumn();
    levels_.push_back(std::move(level));
  }

  void EndLevel() {
    const Level level = std::move(levels_.back());
    levels_.pop_back();
    EndNode(level.anchor, level.bytes);
  }

  void EndNode(YAML::anchor_t anchor, std::size_t bytes) {
    if (anchor != YAML::NullAnchor) anchor_bytes_[anchor] = bytes;
    if (levels_.empty()) return;
    Level& level = levels_.back();
    level.bytes += bytes;
    ++level.nodes;
    if (level.expects_key()) level.key.clear();
  }

  /// The keys above the current value, joined by dots.
  [[nodiscard]] std::string Path() const {
    std::string path;
    for (const Level& level : levels_) {
      if (!level.key.empty()) path += (path.empty() ? "" : ".") + level.key;
    }
    return path;
  }

  [[nodiscard]] Mistake At(const YAML::Mark& mark, std::string_view text) const {
    const std::string path = Path();
    return {mark, fmt::format("{}{}{}", path, path.empty() ? "" : ": ", text)};
  }

  void Warn(const YAML::Mark& mark, std::string_view text) {
    if (document_.warnings.size() < kWarningsMax) document_.warnings.push_back(At(mark, text));
  }

  /// Recognizes `color: #fff` and `{color:red}`.
  void CheckKeyWithoutValue(std::string_view key, const YAML::Mark& mark) {
    const std::string_view text = text_;
    const std::size_t begin = std::min(static_cast<std::size_t>(mark.pos), text.size());
    if (!text.substr(begin).starts_with(key)) return;  // it is in quotes
    const std::size_t colon = text.find_first_not_of(" \t", begin + key.size());
    if (colon == std::string_view::npos || text[colon] != ':') {
      if (key.find_first_of(": ") == std::string_view::npos) return;
      return Warn(mark,
                  "this is read as a key without a value; put a colon and a space between the key "
                  "and its value");
    }
    const std::size_t hash = text.find_first_not_of(" \t", colon + 1);
    if (hash != std::string_view::npos && text[hash] == '#' &&
        text.find_first_not_of(" \t\r\n", hash + 1) == hash + 1) {
      Warn(mark,
           "the value is empty, because # begins a comment; put the value in quotes, or put a "
           "space after # if it is a comment");
    }
  }

  void CheckTag(const YAML::Mark& mark, std::string_view tag) {
    // The parser gives the first two to nodes without a tag.
    if (tag == "?" || tag == "!" || tag.empty() || tag.starts_with("tag:yaml.org,")) return;
    Warn(mark,
         "the word that begins with ! is a tag, which Sluice ignores; remove it, or put the whole "
         "value in quotes");
  }

  void CheckPlain(const YAML::Mark& mark, std::size_t begin, std::string_view value) {
    const std::size_t end = EndOfPlain(text_, begin, value);
    const bool is_in_list = !levels_.empty() && !levels_.back().is_map;
    const std::string_view written = std::string_view(text_).substr(begin, end - begin);
    const std::size_t line_end = written.find('\n');
    if (line_end == std::string_view::npos) return;
    // A word that is alone in its line, above entries of a list, is itself an entry whose dash is
    // missing or lacks its space.
    const bool is_lone_word =
        ColumnAtLineStart(text_, begin).has_value() &&
        Trimmed(written.substr(0, line_end)).find(' ') == std::string_view::npos;
    const std::size_t column_max = is_lone_word ? kAnyColumn : OwnerColumn();
    if (is_in_list || FindSettingInValue(text_, begin, end, column_max).has_value()) {
      Warn(mark,
           "this line and the next are read as one value; to list several, begin each with \"- \" "
           "at the same indentation");
    }
  }

  void CheckQuoted(const YAML::Mark& mark, std::size_t open, std::string_view value) {
    const std::optional<std::size_t> close = ClosingQuote(text_, open);
    const std::size_t end = close.value_or(text_.size());
    quote_ends_[end] = open;
    if (text_[open] == '"') ReplaceLatin1Escapes(open, end, &text_);
    const std::optional<int> below =
        FindSettingInValue(text_, open, end, close.has_value() ? OwnerColumn() : kAnyColumn);
    if (close.has_value() && !below.has_value()) return;
    if (!suspect_quote_.has_value()) suspect_quote_ = mark;

    std::string text;
    std::string name;  // without later settings, which may be secret
    if (below.has_value()) {
      const auto marked = static_cast<std::size_t>(mark.pos);  // an anchor may be in a line above
      const std::string_view before = std::string_view(text_).substr(marked, open - marked);
      const auto line = mark.line + 1 + std::ranges::count(before, '\n') + *below;
      text = close.has_value()
                 ? fmt::format(
                       "the quoted value includes line {}, which looks like a setting; add the "
                       "closing quote if it is missing, or else indent that line further",
                       line)
                 : fmt::format(
                       "the closing quote is missing, so the settings from line {} on would become "
                       "part of this value; add the quote",
                       line);
      const std::string_view rest = std::string_view(text_).substr(open + 1);
      name = Quoted(Trimmed(rest.substr(0, rest.find('\n')))) + " followed by the later lines";
    } else {
      text =
          "the closing quote is missing, so the value runs to the end of the file and includes "
          "its last line break as white space; add the quote";
      name = Quoted(value);
    }
    if (is_storage_key_(Path())) {
      text += fmt::format(
          ". If this file has been in use, data may be under the misread name, {}; move it to the "
          "right name before you start with the corrected file",
          name);
    }
    if (!close.has_value() && below.has_value()) {
      document_.error = At(mark, text);
    } else {
      Warn(mark, text);
    }
  }

  std::string& text_;
  const IsStorageKey& is_storage_key_;
  Document& document_;
  std::vector<Level> levels_;
  std::map<YAML::anchor_t, std::size_t> anchor_bytes_;
  std::size_t alias_bytes_ = 0;
  std::map<std::size_t, std::size_t> quote_ends_;  // gives the position of the opening quote
  std::optional<YAML::Mark> suspect_quote_;
};

/// Remembers where a document begins and whether it has content; ignores all else.
class DocumentStart final : public YAML::EventHandler {
 public:
  void OnDocumentStart(const YAML::Mark& mark) override { mark_ = mark; }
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

  [[nodiscard]] const YAML::Mark& mark() const { return mark_; }
  [[nodiscard]] bool is_empty() const { return is_empty_; }

 private:
  YAML::Mark mark_ = YAML::Mark::null_mark();
  bool is_empty_ = true;
};

/// Reads on after the first document. It must not read to the end, because for some invalid text,
/// such as a leading comma, the parser reports document after document without advancing.
std::optional<Mistake> FindSecondDocument(std::string_view text, YAML::Parser* parser) {
  DocumentStart second;
  YAML::Mark mark;
  try {
    if (!parser->HandleNextDocument(second)) return std::nullopt;
    // A final `---` begins a document, but one without content.
    DocumentStart third;
    if (second.is_empty() && !parser->HandleNextDocument(third)) return std::nullopt;
    mark = second.mark();
  } catch (const YAML::Exception& error) {
    mark = second.mark().is_null() ? error.mark : second.mark();
  }
  const std::size_t at = std::min(static_cast<std::size_t>(mark.pos), text.size());
  return Mistake{
      mark, fmt::format("a second document begins here; the file must have only one, so {}",
                        text.substr(at).starts_with("---")
                            ? "remove the --- line"
                            : "indent this line like the first setting, and remove any line above "
                              "it that ends the document, such as ...")};
}

/// Inspects `text` followed by `suffix`, but loads only `text`.
Document InspectAndLoad(std::string_view text, std::string_view suffix,
                        const IsStorageKey& is_storage_key) {
  Document document;
  std::string inspected = fmt::format("{}{}", text, suffix);
  Inspector inspector(&inspected, &is_storage_key, &document);
  try {
    std::istringstream stream(inspected);
    YAML::Parser parser(stream);
    parser.HandleNextDocument(inspector);
    if (document.error.has_value()) return document;
    inspector.CheckSkippedLines();
    document.second_document = FindSecondDocument(text, &parser);
    document.root = YAML::Load(inspected.substr(0, text.size()));
  } catch (const YAML::Exception& error) {
    if (document.error.has_value()) return document;
    const std::optional<YAML::Mark>& quote = inspector.suspect_quote();
    document.error = Mistake{
        error.mark, quote.has_value() ? fmt::format("{} (line {} seems to lack a closing quote)",
                                                    error.msg, quote->line + 1)
                                      : error.msg};
    document.warnings.clear();
  }
  return document;
}

}  // namespace

Document LoadDocument(std::string_view text, const IsStorageKey& is_storage_key) {
  // The parser would skip it without counting its bytes.
  while (text.starts_with(kUtf8ByteOrderMark)) text.remove_prefix(kUtf8ByteOrderMark.size());
  Document document = InspectAndLoad(text, "", is_storage_key);
  if (!document.error.has_value() || text.ends_with('\n')) return document;
  // Only with a final line break does the parser tell where a quote that never closes begins.
  return InspectAndLoad(text, "\n", is_storage_key);
}

}  // namespace sluice::yaml
