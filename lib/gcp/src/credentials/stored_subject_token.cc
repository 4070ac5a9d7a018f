// SPDX-License-Identifier: Apache-2.0
#include "stored_subject_token.h"

#include <cstdint>
#include <utility>

#include "absl/strings/strip.h"
#include "base/json_codec.h"
#include "base/text_encoding.h"
#include "env/text_file.h"
#include "json_fields.h"
#include "json_request.h"

namespace sluice::gcp {
namespace {

using nlohmann::json;

constexpr std::uint64_t kSubjectFileBytesMax = 1 << 20;

/// The token in `text`; `place` is where it was.
StatusOr<std::string> Extract(StatusOr<std::string> text, const std::string& field,
                              const std::string& place) {
  if (!text.ok()) return Unavailable("{}: {}", place, Message(text.status()));
  if (!field.empty()) {
    const json object = ParseBoundedJson<json>(*text);
    if (!object.is_object()) return Unavailable("{} is not a JSON object", place);
    JsonFields fields(object);
    *text = fields.Text(field.c_str());
    if (!fields.status().ok()) return Unavailable("{}: {}", place, Message(fields.status()));
  }
  absl::StripAsciiWhitespace(&*text);
  if (text->empty()) return Unavailable("{} has no token", place);
  return text;
}

}  // namespace

StatusOr<std::unique_ptr<SubjectTokenSource>> StoredSubjectToken::Make(
    const json& source, const ProviderContext& context) {
  std::unique_ptr<StoredSubjectToken> made(new StoredSubjectToken(context.files, context.http));
  JsonFields fields(source);
  made->file_ = fields.OptionalText("file");
  if (made->file_.empty()) {
    made->request_.url = fields.Text("url");
    const json headers = fields.OptionalObject("headers");
    JsonFields values(headers);
    for (const auto& [name, value] : headers.items()) {
      made->request_.headers.push_back({name, values.Text(name.c_str())});
    }
    SLUICE_RETURN_IF_ERROR(values.status());
  }
  const json format = fields.OptionalObject("format");
  JsonFields format_fields(format);
  const std::string type = format_fields.OptionalText("type");
  if (type == "json") made->field_ = format_fields.Text("subject_token_field_name");
  SLUICE_RETURN_IF_ERROR(fields.status());
  SLUICE_RETURN_IF_ERROR(format_fields.status());
  if (!type.empty() && type != "json" && type != "text") {
    return InvalidArgument("the field format.type is neither text nor json");
  }
  return made;
}

void StoredSubjectToken::Fetch(Done done) {
  if (!file_.empty()) {
    const StatusOr<std::string> content = env::ReadTextFile(*files_, file_, kSubjectFileBytesMax);
    if (!content.ok()) return done(Unavailable("{}", Message(content.status())));
    return done(Extract(*content, field_, file_));
  }
  const StatusOr<net::HttpUrl> url = net::HttpUrl::Parse(request_.url);
  if (!url.ok()) return done(url.status());
  http_->Send(request_, [field = field_, place = "the response of " + url->Address(),
                         done = std::move(done)](const auto& response) mutable {
    if (!response.ok()) return done(response.status());
    if (response->status != kHttpOk) {
      return done(Unavailable("{} has the status {}", place, response->status));
    }
    done(Extract(TextFileToUtf8(response->body), field, place));
  });
}

}  // namespace sluice::gcp
