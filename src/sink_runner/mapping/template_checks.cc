// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/template_checks.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_replace.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "sink_runner/mapping/braced_names.h"
#include "sink_runner/mapping/json_text.h"
#include "sink_runner/mapping/task_template.h"
#include "sink_runner/options/blank.h"

namespace sluice::sink_runner {
namespace {

/// Whether brackets and then a quote begin the text. `[INFO] ready` and `{viewer{id}}` are not
/// meant as JSON.
bool BeginsLikeJson(std::string_view text) {
  const std::size_t first = text.find_first_not_of("{[ \t\r\n");
  return first != std::string_view::npos && text[first] == '"' && text.find_first_of("{[") < first;
}

/// Whether the body would be valid JSON if only `name` were a field.
bool BreaksJson(const TemplateText& body, const BracedName& name) {
  const std::string sample = body.Sample("1");
  return BeginsLikeJson(sample) && !IsJson(sample) &&
         IsJson(absl::StrReplaceAll(sample, {{name.text, "1"}}));
}

struct TemplateFinding {
  bool is_evident = false;  // no user would want this
  std::string text;
};

class TemplateChecker {
 public:
  TemplateChecker(const RunnerOptions& options, const TaskTemplate& mapper,
                  const std::vector<TableColumn>& columns)
      : mapping_(options.mapping), mapper_(mapper), columns_(columns) {}

  std::vector<TemplateFinding> Check() && {
    for (const TaskTemplate::NamedTemplate& each : mapper_.templates()) {
      CheckBracedNames(each);
      if (each.use == Use::kBody) CheckJsonBody(*each.text);
      if (each.use == Use::kTaskId && each.text->is_fixed()) ReportConstantTaskId();
    }
    if (mapping_.is_body_format_given && !mapper_.HasBody()) ReportUnsentBody();
    if (findings_.empty() && !uses_record_) {
      Report(false,
             "no part of the request has a field, so all tasks will send the same request. A shell "
             "or systemd may have replaced ${name}; a --config file prevents that");
    }
    return std::move(findings_);
  }

 private:
  using Use = TaskTemplate::NamedTemplate::Use;

  void Report(bool is_evident, std::string text) {
    findings_.push_back({.is_evident = is_evident, .text = std::move(text)});
  }

  /// Whether anything of a record reaches the receiver.
  [[nodiscard]] bool RequestUsesRecord() const {
    const bool is_whole_record =
        mapping_.body_format == "record" || mapping_.body_format == "form-urlencoded";
    return (mapper_.HasBody() && is_whole_record) ||
           std::ranges::any_of(mapper_.templates(), [](const TaskTemplate::NamedTemplate& each) {
             return (each.use == Use::kBody || each.use == Use::kUrlOrHeader) &&
                    !each.text->is_fixed();
           });
  }

  /// Whether `name` is evidently a field, and the tasks would lose content without it.
  [[nodiscard]] bool LosesContent(const TaskTemplate::NamedTemplate& in,
                                  const BracedName& name) const {
    const bool is_constant = in.text->is_fixed();
    // A task-id is never sent, so no receiver could give the name another meaning.
    if (in.use == Use::kTaskId) return name.is_column || is_constant || name.has_field_syntax;
    if (name.is_foreign) return false;
    if (!uses_record_) return true;
    if (in.use != Use::kBody) return false;
    if (BreaksJson(*in.text, name)) return true;
    // `Hello {name}` may be a template for the receiver, unless we know such a field.
    return name.has_field_syntax || (is_constant && (name.is_column || name.is_whole_value));
  }

  /// Says how to keep `name` as text. Only JSON has an escape for a brace.
  static std::string AdviceToKeepBraces(const TaskTemplate::NamedTemplate& in,
                                        const BracedName& name) {
    if (in.use != Use::kBody || !IsJson(in.text->Sample("1"))) return "";
    return fmt::format(R"(. If you mean the text, write \u007b{})", name.text.substr(1));
  }

  /// Reports one name for each template: an evident one, or else the first doubtful one.
  void CheckBracedNames(const TaskTemplate::NamedTemplate& in) {
    const bool is_for_graphql = absl::StrContains(media_type_, "graphql") ||
                                absl::StrContains(absl::AsciiStrToLower(mapping_.url), "graphql");
    // A hyphen in place of each field cannot become part of a name.
    const std::vector<BracedName> names =
        FindBracedNames(in.text->Sample("-"), columns_, is_for_graphql);
    const auto evident =
        std::ranges::find_if(names, [&](const BracedName& each) { return LosesContent(in, each); });
    if (evident != names.end()) {
      Report(true,
             fmt::format("{0} has {1} as plain text, so {2}; write ${1}, with one dollar sign{3}",
                         in.key, evident->text,
                         in.use == Use::kTaskId ? "different records would become one task"
                                                : "the tasks would lack that field",
                         AdviceToKeepBraces(in, *evident)));
      return;
    }
    // A user who has written one field correctly probably means the other language.
    const auto doubtful = std::ranges::find_if(names, [&](const BracedName& each) {
      return !each.is_foreign || in.text->is_fixed() || in.use == Use::kTaskId;
    });
    if (doubtful == names.end()) return;
    Report(false, fmt::format("{0} has {1} as plain text; if you mean a field, write ${1}{2}",
                              in.key, doubtful->text, AdviceToKeepBraces(in, *doubtful)));
  }

  void CheckJsonBody(const TemplateText& text) {
    const std::string body = text.Sample("1");
    if (IsBlank(body)) return;  // the nearest that the option allows to an empty body
    const bool is_json_type = media_type_ == "application/json" || media_type_.ends_with("+json");
    if (!(is_json_type || BeginsLikeJson(body)) || IsJsonOrJsonLines(body)) return;
    if (!text.is_fixed()) {
      // A field may have any part of the JSON text, which the sample cannot imitate.
      return Report(false, "body.template does not seem to be valid JSON; check its fields");
    }
    const char first = body[body.find_first_not_of(kBlank)];
    // Some receivers ignore the body, and another type may allow more than JSON does.
    const bool is_evident =
        is_json_type ? !uses_record_ || absl::StrContains("{[", first) : media_type_.empty();
    Report(is_evident,
           "body.template has no field and is not valid JSON. If a shell or systemd has "
           "replaced ${name}, put the options into a --config file");
  }

  /// It can be useful to merge records into one task. That loses nothing if their requests are the
  /// same, but it is never right for the rows of an outbox.
  void ReportConstantTaskId() {
    const bool is_table = !columns_.empty();
    if (!uses_record_ && !is_table) {
      return Report(false, "task-id has no field, so all records will become one task");
    }
    Report(true,
           fmt::format("task-id has no field, so all records would become one task. Omit it, "
                       "or name a field as in '${{id}}'{}",
                       is_table ? "" : ". To merge them, use no field in the request either"));
  }

  void ReportUnsentBody() {
    const bool has_field =
        std::ranges::any_of(mapper_.templates(), [](const TaskTemplate::NamedTemplate& each) {
          return each.use != Use::kInstruction && !each.text->is_fixed();
        });
    Report(!has_field,
           fmt::format("{}.method {} sends no body, so body.format has no effect{}",
                       mapping_.is_app_engine ? "app-engine" : "http", mapping_.method,
                       has_field ? ""
                                 : " and the tasks would have no content. Use POST or PUT, or put "
                                   "a field into the URL or a header"));
  }

  const MappingOptions& mapping_;
  const TaskTemplate& mapper_;
  const std::vector<TableColumn>& columns_;
  const std::string media_type_ = MediaTypeOf(mapping_);
  const bool uses_record_ = RequestUsesRecord();
  std::vector<TemplateFinding> findings_;
};

}  // namespace

StatusOr<std::vector<std::string>> CheckTemplates(const RunnerOptions& options,
                                                  const std::vector<TableColumn>& columns) {
  SLUICE_ASSIGN_OR_RETURN(const TaskTemplate mapper, TaskTemplate::Make(options.mapping));
  std::vector<std::string> warnings;
  for (const TemplateFinding& finding : TemplateChecker(options, mapper, columns).Check()) {
    if (finding.is_evident) return InvalidArgument("{}", finding.text);
    warnings.push_back("warning: " + finding.text);
  }
  return warnings;
}

}  // namespace sluice::sink_runner
