// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/task_template.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <vector>

#include "base/error_texts.h"
#include "base/http_headers.h"
#include "base/nesting.h"
#include "base/sluice_headers.h"
#include "base/target_limits.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "base/url.h"
#include "sink/src/refusal.h"
#include "sink_runner/mapping/form_body.h"
#include "sink_runner/mapping/json_text.h"
#include "sink_runner/mapping/not_json.h"
#include "sink_runner/sources/file_source.h"
#include "sluice/sink/target_rules.h"
#include "sluice/time.h"

namespace sluice::sink_runner {
namespace {

using Encoding = TemplateText::Encoding;
constexpr std::string_view kContentType = "Content-Type";
constexpr std::int64_t kSecondsMin = -62'135'596'800;
constexpr std::int64_t kSecondsMax = 253'402'300'799;

std::string UrlKey(const MappingOptions& options) {
  return options.is_app_engine ? "app-engine.relative-uri" : "http.url";
}

std::string HeaderKey(const MappingOptions& options, std::string_view name) {
  return fmt::format("{}.headers.{}", options.is_app_engine ? "app-engine" : "http", name);
}

StatusOr<TemplateText> ParseTemplate(std::string_view key, std::string_view text,
                                     Encoding encoding) {
  auto parsed = TemplateText::Parse(text, encoding);
  if (!parsed.ok()) return InvalidArgument("option {}: {}", key, Message(parsed.status()));
  return parsed;
}

/// `key` is the name of the option.
Status CheckUrlText(std::string_view key, std::string_view url) {
  if (!IsUtf8(url)) return InvalidArgument("{} gives a URL that is not UTF-8", key);
  const std::size_t length = EncodedLength(url);
  if (length <= kUrlLengthMax) return {};
  return InvalidArgument("{} gives a URL of {} characters when encoded; the limit is {}", key,
                         length, kUrlLengthMax);
}

Status CheckUrl(std::string_view url) {
  std::string_view rest;
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (url.starts_with(scheme)) rest = url.substr(scheme.size());
  }
  if (rest.empty()) {
    return InvalidArgument(
        "http.url does not give an absolute URL that begins with http:// or https://");
  }
  if (!sink::HasHost(url)) return InvalidArgument("http.url gives a URL without a host");
  const auto is_odd = [](char c) { return static_cast<unsigned char>(c) <= ' ' || c == 127; };
  if (std::ranges::any_of(url, is_odd) || HasControlCharacter(url)) {
    return InvalidArgument("http.url gives a URL with a space or a control character");
  }
  return CheckUrlText("http.url", url);
}

/// Checks the literal text of a URL template, which would make every record fail.
Status CheckUrlTemplate(const TemplateText& url, bool is_app_engine) {
  const std::string sample = url.Sample("00");  // valid anywhere, also after a percent sign
  const std::string_view prefix = url.prefix();
  if (!is_app_engine) {
    const bool is_scheme_open =
        !url.is_fixed() && (std::string_view("http://").starts_with(prefix) ||
                            std::string_view("https://").starts_with(prefix));
    return CheckUrl(is_scheme_open ? "http://h/" + sample : sample);
  }
  constexpr std::string_view kKey = "app-engine.relative-uri";
  const Status status =
      sink::CheckRelativeUri(!url.is_fixed() && prefix.empty() ? "/" + sample : sample);
  if (!status.ok()) return InvalidArgument("option {}: {}", kKey, Message(status));
  return CheckUrlText(kKey, sample);
}

/// A field must not make a segment of the path disappear: the request would then address another
/// resource, such as the whole collection.
StatusOr<std::string> FillUrl(const TemplateText& url_template, const nlohmann::json& fields) {
  std::vector<TemplateText::Insertion> insertions;
  SLUICE_ASSIGN_OR_RETURN(std::string url, url_template.Fill(fields, &insertions));
  if (insertions.empty()) return url;
  const std::size_t path_begin = url.starts_with('/') ? 0 : url.size() - SplitUrl(url).rest.size();
  const std::string_view path = std::string_view(url).substr(0, url.find_first_of("?#"));
  for (const TemplateText::Insertion& each : insertions) {
    if (each.encoding != Encoding::kUrl || each.offset <= path_begin || each.offset > path.size()) {
      continue;
    }
    const std::size_t begin = path.rfind('/', each.offset - 1) + 1;
    const std::string_view segment = path.substr(begin, path.find('/', begin) - begin);
    if (segment.empty() || segment == "." || segment == "..") {
      return InvalidArgument(
          "the record's field \"{0}\" is {1}, which would change the URL's path; to allow that, "
          "write ${{{0}|raw}}, which also turns off percent-encoding",
          each.field, segment.empty() ? "empty" : "a dot segment");
    }
  }
  return url;
}

Status CheckHeaderValue(std::string_view name, std::string_view value) {
  if (!IsValidHeaderValue(value)) {
    return InvalidArgument("the value of the header {} has control characters", name);
  }
  if (!IsUtf8(value)) return InvalidArgument("the value of the header {} is not UTF-8", name);
  return {};
}

Status CheckHeaderBytes(std::size_t bytes) {
  if (bytes < kHeaderBytesMax) return {};
  return InvalidArgument(
      "the names and values of the headers have {} bytes; they must have fewer than {}", bytes,
      kHeaderBytesMax);
}

/// The range of a protobuf Timestamp. Milliseconds given as seconds, and "infinite-future", are
/// outside.
bool IsTimestamp(std::int64_t seconds) { return seconds >= kSecondsMin && seconds <= kSecondsMax; }

/// As seconds, 20270103 and a spreadsheet's day number are before 1974, and 202701030900 is after
/// the year 7900.
bool LooksLikeDate(std::int64_t number) {
  return (number > 0 && number < 100'000'000) ||
         (number >= 1900'01'01'0000 && number < 2200'01'01'0000);
}

/// Seconds since 1970, as in `1798966800` or `1798966800.25`.
struct UnixSeconds {
  std::int64_t whole = 0;
  std::string_view fraction;  // the digits after the point
};

std::optional<UnixSeconds> SplitUnixSeconds(std::string_view text) {
  const std::size_t point = text.find('.');
  const auto whole = ParseNumber<std::int64_t>(text.substr(0, point));
  if (!whole) return std::nullopt;
  if (point == std::string_view::npos) return UnixSeconds{.whole = *whole, .fraction = {}};
  const std::string_view fraction = text.substr(point + 1);
  if (text.starts_with('-') || fraction.empty() ||
      !std::ranges::all_of(fraction, absl::ascii_isdigit)) {
    return std::nullopt;
  }
  return UnixSeconds{.whole = *whole, .fraction = fraction};
}

StatusOr<Time> TimeOf(const UnixSeconds& seconds) {
  // A spreadsheet writes a time of day as a fraction of the day 0.
  if (LooksLikeDate(seconds.whole) || (seconds.whole == 0 && !seconds.fraction.empty())) {
    return InvalidArgument(
        "schedule-time gives a number that is implausible as seconds since 1970; write a date as "
        "in 2027-01-03T09:00:00Z");
  }
  if (!IsTimestamp(seconds.whole)) {
    return InvalidArgument(
        "schedule-time gives {} s since 1970, which is not between the years 1 and 9999; the unit "
        "must be seconds",
        seconds.whole);
  }
  std::string micros(seconds.fraction);
  micros.resize(6, '0');
  return absl::FromUnixSeconds(seconds.whole) +
         absl::Microseconds(ParseNumber<int>(micros).value_or(0));
}

StatusOr<Time> ParseScheduleTime(const std::string& text) {
  if (const std::optional<UnixSeconds> seconds = SplitUnixSeconds(text)) return TimeOf(*seconds);
  Time time;
  std::string why;
  const auto is_in = [&](const char* format) { return absl::ParseTime(format, text, &time, &why); };
  // PostgreSQL and BigQuery export the last three forms. A date means midnight UTC.
  if (!is_in(absl::RFC3339_full) && !is_in("%Y-%m-%d %H:%M:%E*S %Ez") &&
      !is_in("%Y-%m-%d %H:%M:%E*S UTC") && !is_in("%E4Y-%m-%d")) {
    constexpr std::array kLocalTimes = {"%Y-%m-%d%ET%H:%M:%E*S", "%Y-%m-%d %H:%M:%E*S",
                                        "%Y-%m-%d%ET%H:%M", "%Y-%m-%d %H:%M"};
    if (std::ranges::any_of(kLocalTimes, is_in)) {
      return InvalidArgument(
          "schedule-time gives a time without an offset from UTC; write it as in "
          "2027-01-03T09:00:00Z or 2027-01-03T10:00:00+01:00");
    }
    if (absl::StrContains(absl::AsciiStrToLower(text), 'e') && ParseNumber<double>(text)) {
      return InvalidArgument(
          "schedule-time gives a number with an exponent; write the seconds as in 1798966800.25");
    }
    return InvalidArgument("schedule-time gives neither RFC 3339 nor seconds since 1970");
  }
  if (IsTimestamp(absl::ToUnixSeconds(time))) return FloorToMicros(time);
  return InvalidArgument("schedule-time gives a time that is not between the years 1 and 9999");
}

/// Returns the header's value in lower case, or an empty string.
std::string ContentTypeOf(const MappingOptions& options) {
  for (const auto& [name, value] : options.headers) {
    if (IsSameHeader(name, kContentType)) return absl::AsciiStrToLower(value);
  }
  return {};
}

/// Sets the content type of form bodies. Another one given by the user is an error.
Status AddFormType(MappingOptions* options) {
  for (auto& [name, value] : options->headers) {
    if (!IsSameHeader(name, kContentType)) continue;
    if (!IsSameHeader(Trimmed(value), kFormContentType)) {
      return InvalidArgument("body.format form-urlencoded requires the Content-Type {}",
                             kFormContentType);
    }
    value = kFormContentType;
    return {};
  }
  options->headers.emplace_back(kContentType, kFormContentType);
  return {};
}

Status CheckPlacesOfNull(const std::vector<TaskTemplate::NamedTemplate>& templates) {
  for (const TaskTemplate::NamedTemplate& each : templates) {
    const std::optional<std::string_view> field = each.text->misplaced_null_field();
    if (!field) continue;
    return InvalidArgument(
        "option {}: ${{{}|json-or-null}} is allowed only as a value inside an object or array of "
        "body.template, without quotes around it. That template must be valid JSON, and its "
        "Content-Type must be JSON or unset",
        each.key, *field);
  }
  return {};
}

/// Brackets around plain fields, as in `[${level}]`, may as well be text.
bool IsJsonObjectOrArray(const TemplateText& body) {
  const std::string sample = body.Sample("1");
  const std::size_t first = sample.find_first_not_of(" \t\r\n");
  return IsJson(sample) && (sample[first] == '{' || sample[first] == '[') &&
         (sample.find('"') != std::string::npos || body.has_only_json_fields());
}

/// The end of the error for a record that is not JSON. Only files can be converted.
std::string RemedyFor(const NotJsonReason& why, const Record& record) {
  if (record.has_metadata()) return {};
  // The header of a single column has nothing by which it could be recognized.
  const bool may_be_header =
      record.begin.line == 0 && why.command.empty() && record.text.find('{') == std::string::npos;
  if (why.may_be_csv || may_be_header) return "; for CSV with a header row, use --format csv";
  if (why.command.empty()) return {};
  return fmt::format("{}; convert it: {} FILE | sluice sink --from -", why.cause_in_file,
                     why.command);
}

/// Accepts both values of PostgreSQL's setting bytea_output.
StatusOr<std::string> DecodeBytea(const std::string& text) {
  std::string bytes;
  if (text.starts_with("\\x")) {
    // Abseil has no function for this that is both in Debian 12 and not deprecated in Debian 13.
    for (std::size_t at = 2; at + 1 < text.size(); at += 2) {
      unsigned char byte = 0;
      std::from_chars(&text[at], &text[at + 2], byte, 16);
      bytes.push_back(static_cast<char>(byte));
    }
    return bytes;
  }
  if (absl::CUnescape(text, &bytes)) return bytes;
  return InvalidArgument("the value of body.field is not in a format of bytea");
}

nlohmann::json ToJson(const MessageMetadata& metadata) {
  return {{"id", metadata.id},
          {"publish_time", metadata.publish_time},
          {"ordering_key", metadata.ordering_key},
          {"attributes", metadata.attributes}};
}

nlohmann::json ToJson(const KafkaMetadata& metadata) {
  nlohmann::json fields = {{"topic", metadata.topic},
                           {"partition", metadata.partition},
                           {"offset", metadata.offset},
                           {"headers", metadata.headers}};
  if (metadata.key) fields["key"] = *metadata.key;
  if (metadata.timestamp) {
    fields["timestamp"] =
        absl::FormatTime(absl::RFC3339_full, *metadata.timestamp, absl::UTCTimeZone());
  }
  return fields;
}

}  // namespace

nlohmann::json MetadataToJson(const Record& record) {
  return record.kafka != nullptr ? ToJson(*record.kafka) : ToJson(*record.message);
}

std::string MediaTypeOf(const MappingOptions& options) {
  const std::string type = ContentTypeOf(options);
  return std::string(absl::StripAsciiWhitespace(type.substr(0, type.find(';'))));
}

Status ParseRecord(Record record, bool wants_fields, ParsedRecord* parsed) {
  parsed->record = std::move(record);
  parsed->fields = nullptr;
  if (parsed->record.is_too_long) {
    return InvalidArgument("the record is longer than {} bytes", kRecordBytesMax);
  }
  if (!parsed->record.defect.empty()) return InvalidArgument("{}", parsed->record.defect);
  const std::string& text = parsed->record.text;
  bool is_json = false;
  bool is_object = false;
  if (wants_fields) {
    std::optional<nlohmann::json> fields = ParseJson(text);
    is_json = fields.has_value();
    if (is_json) parsed->fields = *std::move(fields);
    is_object = parsed->fields.is_object();
  } else {
    is_json = IsJson(text);
    const std::size_t begin = text.find_first_not_of(
        " \t\r\n", text.starts_with(kUtf8ByteOrderMark) ? kUtf8ByteOrderMark.size() : 0);
    is_object = begin != std::string::npos && text[begin] == '{';
  }
  if (!is_json) {
    SLUICE_RETURN_IF_ERROR(CheckJsonNesting("the record", text, kJsonDepthMax));
    const NotJsonReason why = WhyNotJson(text);
    return InvalidArgument("the record is not JSON: {}{}", why.cause,
                           RemedyFor(why, parsed->record));
  }
  if (!is_object) return InvalidArgument("the record is not a JSON object");
  if (wants_fields && parsed->record.has_metadata()) {
    parsed->fields["@message"] = MetadataToJson(parsed->record);
  }
  return {};
}

StatusOr<TaskTemplate> TaskTemplate::Make(const MappingOptions& options) {
  TaskTemplate mapper(options);
  MappingOptions& own = mapper.options_;
  SLUICE_CHECK(google::cloud::tasks::v2::HttpMethod_Parse(own.method, &mapper.method_),
               "options check the method");
  SLUICE_ASSIGN_OR_RETURN(mapper.url_, ParseTemplate(UrlKey(own), own.url, Encoding::kUrl));
  SLUICE_RETURN_IF_ERROR(CheckUrlTemplate(mapper.url_, own.is_app_engine));
  if (own.body_format == "form-urlencoded" && mapper.HasBody()) {
    SLUICE_RETURN_IF_ERROR(AddFormType(&own));
  }
  if (own.body_format == "template") {
    SLUICE_ASSIGN_OR_RETURN(mapper.body_,
                            ParseTemplate("body.template", own.body_template, Encoding::kRaw));
    const Status placed =
        mapper.body_.TreatAs(SyntaxOf(ContentTypeOf(own), mapper.body_.Sample("1")));
    if (!placed.ok()) return InvalidArgument("option body.template: {}", Message(placed));
  } else if (own.body_format == "raw") {
    SLUICE_ASSIGN_OR_RETURN(
        mapper.body_,
        ParseTemplate("body.field", fmt::format("${{{}}}", own.body_field), Encoding::kRaw));
  }
  mapper.has_content_type_ = std::ranges::any_of(
      own.headers, [](const auto& header) { return IsSameHeader(header.first, kContentType); });
  const bool is_json = own.body_format == "record" ||
                       mapper.body_.sole_encoding() == Encoding::kJson ||
                       IsJsonObjectOrArray(mapper.body_);
  if (is_json && mapper.HasBody() && !std::exchange(mapper.has_content_type_, true)) {
    own.headers.emplace_back(kContentType, "application/json");
  }
  std::size_t header_bytes = 0;
  for (const auto& [name, value] : own.headers) {
    const std::string key = HeaderKey(own, name);
    if (own.is_app_engine && sink::IsReservedAppEngineHeader(name)) {
      return InvalidArgument("option {}: the service sets this header itself", key);
    }
    SLUICE_ASSIGN_OR_RETURN(TemplateText text, ParseTemplate(key, value, Encoding::kRaw));
    const std::string literal = text.Sample("");
    SLUICE_RETURN_IF_ERROR(CheckHeaderValue(name, literal));
    header_bytes += name.size() + literal.size();
    mapper.headers_.push_back({.name = name, .value = std::move(text)});
  }
  SLUICE_RETURN_IF_ERROR(CheckHeaderBytes(header_bytes));
  if (!own.schedule_time.empty()) {
    SLUICE_ASSIGN_OR_RETURN(mapper.schedule_time_,
                            ParseTemplate("schedule-time", own.schedule_time, Encoding::kRaw));
    if (mapper.schedule_time_->is_fixed()) {
      SLUICE_RETURN_IF_ERROR(ParseScheduleTime(mapper.schedule_time_->Sample("")).status());
    }
  }
  if (const Duration most =
          own.is_app_engine ? absl::Hours(24) + absl::Seconds(15) : absl::Minutes(30);
      own.dispatch_deadline > most) {
    return InvalidArgument("option dispatch-deadline: the maximum is {}",
                           absl::FormatDuration(most));
  }
  if (!own.task_id.empty()) {
    SLUICE_ASSIGN_OR_RETURN(mapper.task_id_, ParseTemplate("task-id", own.task_id, Encoding::kRaw));
  }
  SLUICE_RETURN_IF_ERROR(CheckPlacesOfNull(mapper.templates()));
  return mapper;
}

StatusOr<TaskTemplate> TaskTemplate::MakeForTable(const MappingOptions& options,
                                                  const std::vector<TableColumn>& columns) {
  SLUICE_ASSIGN_OR_RETURN(TaskTemplate mapper, Make(options));
  const auto type_of = [&columns](const TemplateText& text) {
    const TableColumn* const column = text.sole_encoding() == Encoding::kRaw
                                          ? FindColumn(columns, text.fields().front())
                                          : nullptr;
    return column != nullptr ? column->type : TableColumn::Type::kOther;
  };
  mapper.is_body_bytea_ =
      options.body_format == "raw" && type_of(mapper.body_) == TableColumn::Type::kBytea;
  if (mapper.schedule_time_) {
    mapper.is_null_time_now_ = true;
    const TableColumn::Type type = type_of(*mapper.schedule_time_);
    if (type == TableColumn::Type::kTimestamp) mapper.time_suffix_ = "Z";
    if (type == TableColumn::Type::kDate) mapper.time_suffix_ = "T00:00:00Z";
  }
  return mapper;
}

std::vector<std::string_view> TaskTemplate::key_fields() const {
  return task_id_ ? task_id_->fields() : std::vector<std::string_view>();
}

std::vector<TaskTemplate::NamedTemplate> TaskTemplate::templates() const {
  using Use = NamedTemplate::Use;
  std::vector<NamedTemplate> all;
  if (task_id_) all.push_back({"task-id", Use::kTaskId, &*task_id_});
  all.push_back({UrlKey(options_), Use::kUrlOrHeader, &url_});
  if (HasBody() && options_.body_format == "template") {
    all.push_back({"body.template", Use::kBody, &body_});
  }
  if (HasBody() && options_.body_format == "raw") all.push_back({"body.field", Use::kBody, &body_});
  if (schedule_time_) all.push_back({"schedule-time", Use::kScheduleTime, &*schedule_time_});
  for (const Header& header : headers_) {
    const bool is_instruction = std::ranges::any_of(
        kSluiceHeaders, [&](std::string_view name) { return IsSameHeader(name, header.name); });
    const Use use = is_instruction ? Use::kInstruction : Use::kUrlOrHeader;
    all.push_back({HeaderKey(options_, header.name), use, &header.value});
  }
  return all;
}

std::vector<std::string_view> TaskTemplate::fields() const {
  std::vector<std::string_view> names;
  for (const NamedTemplate& each : templates()) {
    std::ranges::copy(each.text->fields(), std::back_inserter(names));
  }
  return names;
}

bool TaskTemplate::HasUntypedJson(const Task& task) const {
  if (has_content_type_) return false;
  const std::string& body =
      options_.is_app_engine ? task.app_engine_http_request().body() : task.http_request().body();
  const std::size_t begin = body.find_first_not_of(" \t\r\n");
  return begin != std::string::npos && (body[begin] == '{' || body[begin] == '[') && IsJson(body);
}

bool TaskTemplate::IsUnknownSecretOfRecord(const sink::Failure& failure) const {
  const auto header = std::ranges::find_if(
      headers_, [](const Header& each) { return IsSameHeader(each.name, kSignHeader); });
  if (header == headers_.end() || !sink::IsUnknownSecret(failure)) return false;
  // The header has words of the form NAME or NAME/LABEL.
  const auto unknown = UnknownSecretIn(failure.links().back().message);
  const std::vector<std::string> words = absl::StrSplit(header->value.Sample("?"), ' ');
  return std::ranges::none_of(
      words, [&](std::string_view word) { return word.substr(0, word.find('/')) == unknown; });
}

bool TaskTemplate::HasBody() const {
  return options_.is_app_engine ? sink::TakesAppEngineBody(method_) : sink::TakesHttpBody(method_);
}

StatusOr<std::string> TaskTemplate::Body(const ParsedRecord& record) const {
  if (options_.body_format == "record") return record.record.text;
  if (options_.body_format == "form-urlencoded") return FormBody(record.record.text);
  StatusOr<std::string> body = body_.Fill(record.fields);
  if (is_body_bytea_ && body.ok()) return DecodeBytea(*body);
  return body;
}

template <typename Headers>
Status TaskTemplate::FillHeaders(const ParsedRecord& record, Headers* out) const {
  std::size_t bytes = 0;
  for (const Header& header : headers_) {
    SLUICE_ASSIGN_OR_RETURN(const std::string value, header.value.Fill(record.fields));
    SLUICE_RETURN_IF_ERROR(CheckHeaderValue(header.name, value));
    bytes += header.name.size() + value.size();
    (*out)[header.name] = value;
  }
  return CheckHeaderBytes(bytes);
}

Status TaskTemplate::FillHttp(const ParsedRecord& record, Task* task) const {
  auto* request = task->mutable_http_request();
  SLUICE_ASSIGN_OR_RETURN(*request->mutable_url(), FillUrl(url_, record.fields));
  SLUICE_RETURN_IF_ERROR(CheckUrl(request->url()));
  request->set_http_method(method_);
  SLUICE_RETURN_IF_ERROR(FillHeaders(record, request->mutable_headers()));
  if (!options_.oidc_email.empty()) {
    request->mutable_oidc_token()->set_service_account_email(options_.oidc_email);
    request->mutable_oidc_token()->set_audience(options_.oidc_audience);
  }
  if (!options_.oauth_email.empty()) {
    request->mutable_oauth_token()->set_service_account_email(options_.oauth_email);
    request->mutable_oauth_token()->set_scope(options_.oauth_scope);
  }
  if (!HasBody()) return {};
  SLUICE_ASSIGN_OR_RETURN(*request->mutable_body(), Body(record));
  return {};
}

Status TaskTemplate::FillAppEngine(const ParsedRecord& record, Task* task) const {
  auto* request = task->mutable_app_engine_http_request();
  SLUICE_ASSIGN_OR_RETURN(*request->mutable_relative_uri(), FillUrl(url_, record.fields));
  SLUICE_RETURN_IF_ERROR(CheckUrlText("app-engine.relative-uri", request->relative_uri()));
  if (!sink::CheckRelativeUri(request->relative_uri()).ok()) {
    return InvalidArgument(
        "app-engine.relative-uri does not give a path and query that begin with a slash");
  }
  request->set_http_method(method_);
  SLUICE_RETURN_IF_ERROR(FillHeaders(record, request->mutable_headers()));
  if (!options_.service.empty() || !options_.version.empty() || !options_.instance.empty()) {
    auto* routing = request->mutable_app_engine_routing();
    routing->set_service(options_.service);
    routing->set_version(options_.version);
    routing->set_instance(options_.instance);
  }
  if (!HasBody()) return {};
  SLUICE_ASSIGN_OR_RETURN(*request->mutable_body(), Body(record));
  return {};
}

StatusOr<TaskTemplate::Task> TaskTemplate::ToTask(const ParsedRecord& record) const {
  Task task;
  SLUICE_RETURN_IF_ERROR(options_.is_app_engine ? FillAppEngine(record, &task)
                                                : FillHttp(record, &task));
  if (Duration rest = options_.dispatch_deadline; rest > absl::ZeroDuration()) {
    task.mutable_dispatch_deadline()->set_seconds(
        absl::IDivDuration(rest, absl::Seconds(1), &rest));
    task.mutable_dispatch_deadline()->set_nanos(
        static_cast<std::int32_t>(absl::ToInt64Nanoseconds(rest)));
  }
  if (schedule_time_ && !(is_null_time_now_ && schedule_time_->AreAllNull(record.fields))) {
    SLUICE_ASSIGN_OR_RETURN(std::string text, schedule_time_->Fill(record.fields));
    SLUICE_ASSIGN_OR_RETURN(const Time time, ParseScheduleTime(text.append(time_suffix_)));
    const std::int64_t seconds = absl::ToUnixSeconds(time);
    task.mutable_schedule_time()->set_seconds(seconds);
    task.mutable_schedule_time()->set_nanos(
        static_cast<std::int32_t>(absl::ToInt64Nanoseconds(time - absl::FromUnixSeconds(seconds))));
  }
  return task;
}

StatusOr<std::string> TaskTemplate::ToKey(const ParsedRecord& record) const {
  SLUICE_CHECK(task_id_.has_value(), "a key needs the option task-id");
  std::vector<TemplateText::Insertion> fields;
  SLUICE_ASSIGN_OR_RETURN(std::string key, task_id_->Fill(record.fields, &fields));
  // All records without these fields would be taken for duplicates of one another.
  if (!fields.empty() && std::ranges::all_of(fields, &TemplateText::Insertion::is_empty)) {
    return InvalidArgument("task-id gives an empty key: the task could not be deduplicated");
  }
  return key;
}

}  // namespace sluice::sink_runner
