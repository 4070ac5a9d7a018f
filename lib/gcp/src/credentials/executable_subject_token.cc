// SPDX-License-Identifier: Apache-2.0
#include "executable_subject_token.h"

#include <cstdint>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "base/json_codec.h"
#include "base/printable.h"
#include "env/text_file.h"
#include "json_fields.h"

namespace sluice::gcp {
namespace {

using nlohmann::json;

constexpr const char* kAllowed = "GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES";
constexpr std::uint64_t kOutputFileBytesMax = 1 << 20;
constexpr std::int64_t kLimitMsDefault = 30'000;
constexpr std::int64_t kLimitMsMin = 5'000;
constexpr std::int64_t kLimitMsMax = 120'000;
constexpr std::int64_t kUnixSecondsMax = 253'402'300'799;  // the end of the year 9999

/// The account in the URL of its method generateAccessToken; empty without one.
std::string ImpersonatedEmail(std::string_view url) {
  url = url.substr(url.rfind('/') + 1);
  return std::string(url.substr(0, url.find(':')));
}

struct Response {
  bool is_success = false;
  std::string token;
  std::string error;
  Time expires = absl::InfiniteFuture();
};

/// `needs_expiry`: cached responses must state how long they are valid.
StatusOr<Response> ReadOutput(const std::string& text, bool needs_expiry) {
  const json object = ParseBoundedJson<json>(text);
  if (!object.is_object()) return InvalidArgument("it is not a JSON object");
  JsonFields fields(object);
  Response response;
  if (fields.OptionalNumber("version", 0, 1, 1) == 0) {
    SLUICE_RETURN_IF_ERROR(fields.status());
    return InvalidArgument("the field version is missing");
  }
  response.is_success = fields.Flag("success");
  if (!response.is_success) {
    response.error = Printable(fields.Text("code") + ": " + fields.Text("message"));
    SLUICE_RETURN_IF_ERROR(fields.status());
    return response;
  }
  const std::string type = fields.Text("token_type");
  const bool is_saml = type == "urn:ietf:params:oauth:token-type:saml2";
  if (!is_saml && type != "urn:ietf:params:oauth:token-type:jwt" &&
      type != "urn:ietf:params:oauth:token-type:id_token") {
    return InvalidArgument("the token_type must be jwt, id_token or saml2");
  }
  response.token = fields.Text(is_saml ? "saml_response" : "id_token");
  const std::int64_t expires = fields.OptionalNumber("expiration_time", 0, 1, kUnixSecondsMax);
  SLUICE_RETURN_IF_ERROR(fields.status());
  if (expires > 0) response.expires = absl::FromUnixSeconds(expires);
  if (expires == 0 && needs_expiry) return InvalidArgument("the field expiration_time is missing");
  return response;
}

}  // namespace

StatusOr<std::unique_ptr<SubjectTokenSource>> ExecutableSubjectToken::Make(
    const json& account, const ProviderContext& context) {
  if (context.variables(kAllowed) != "1") {
    return InvalidArgument("a credential_source with executable needs the variable {}=1", kAllowed);
  }
  const json& executable = account["credential_source"]["executable"];
  if (!executable.is_object()) return InvalidArgument("the field executable is not an object");
  JsonFields fields(executable);
  const std::string command = fields.Text("command");
  const std::string output_file = fields.OptionalText("output_file");
  const std::int64_t limit_ms =
      fields.OptionalNumber("timeout_millis", kLimitMsDefault, kLimitMsMin, kLimitMsMax);
  SLUICE_RETURN_IF_ERROR(fields.status());
  Program program{.words = absl::StrSplit(command, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty()),
                  .variables = {},
                  .limit = absl::Milliseconds(limit_ms)};
  if (program.words.empty() || !program.words[0].starts_with('/')) {
    return InvalidArgument("the field executable.command must begin with an absolute path");
  }

  JsonFields account_fields(account);
  const std::string email =
      ImpersonatedEmail(account_fields.OptionalText("service_account_impersonation_url"));
  program.variables = {
      "GOOGLE_EXTERNAL_ACCOUNT_AUDIENCE=" + account_fields.Text("audience"),
      "GOOGLE_EXTERNAL_ACCOUNT_TOKEN_TYPE=" + account_fields.Text("subject_token_type")};
  if (!email.empty()) {
    program.variables.push_back("GOOGLE_EXTERNAL_ACCOUNT_IMPERSONATED_EMAIL=" + email);
  }
  if (!output_file.empty()) {
    program.variables.push_back("GOOGLE_EXTERNAL_ACCOUNT_OUTPUT_FILE=" + output_file);
  }
  SLUICE_RETURN_IF_ERROR(account_fields.status());
  return std::unique_ptr<SubjectTokenSource>(
      new ExecutableSubjectToken(std::move(program), output_file, context));
}

void ExecutableSubjectToken::Fetch(Done done) {
  const env::Clock* const clock = context_.clock;
  const bool is_kept = !output_file_.empty();
  if (is_kept) {
    const auto content = env::ReadTextFile(*context_.files, output_file_, kOutputFileBytesMax);
    if (content.ok() && !content->empty()) {
      const StatusOr<Response> kept = ReadOutput(*content, true);
      if (!kept.ok()) {
        return done(Unavailable("the response in {}: {}", output_file_, Message(kept.status())));
      }
      if (kept->is_success && kept->expires > clock->Now()) return done(kept->token);
    }
  }
  context_.programs->Run(program_, [clock, is_kept, name = program_.words[0],
                                    done = std::move(done)](const auto& output) mutable {
    if (!output.ok()) return done(output.status());
    const StatusOr<Response> response = ReadOutput(*output, is_kept);
    if (!response.ok()) {
      return done(Unavailable("the response of {}: {}", name, Message(response.status())));
    }
    if (!response->is_success) {
      return done(Unavailable("{} reports an error: {}", name, response->error));
    }
    if (response->expires <= clock->Now()) {
      return done(
          Unavailable("{} returned a token that has expired by this machine's clock", name));
    }
    done(response->token);
  });
}

}  // namespace sluice::gcp
