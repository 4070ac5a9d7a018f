// SPDX-License-Identifier: Apache-2.0
#include "aws_subject_token.h"

#include <algorithm>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "base/json_codec.h"
#include "base/printable.h"
#include "base/text.h"
#include "json_fields.h"
#include "json_request.h"

namespace sluice::gcp {
namespace {

using nlohmann::json;

constexpr const char* kEnvironment = "aws1";
// Long enough for the requests of one search.
constexpr const char* kSessionSeconds = "300";

bool IsRegion(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](unsigned char c) {
    return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '-';
  });
}

std::string InRegion(const std::string& url, const std::string& region) {
  return absl::StrReplaceAll(url, {{"{region}", region}});
}

/// Reads a URL of the metadata server; empty if the field is missing.
StatusOr<std::string> MetadataUrl(const json& source, const char* name) {
  JsonFields fields(source);
  std::string text = fields.OptionalText(name);
  SLUICE_RETURN_IF_ERROR(fields.status());
  if (text.empty()) return text;
  const StatusOr<net::HttpUrl> url = net::HttpUrl::Parse(text);
  if (!url.ok()) return InvalidArgument("the field {}: {}", name, Message(url.status()));
  if (IsAwsMetadataServer(*url)) return text;
  return InvalidArgument("the field {} names {}, which is not an AWS metadata server", name,
                         url->host);
}

}  // namespace

bool IsAwsMetadataServer(const net::HttpUrl& url) {
  return url.host == "169.254.169.254" || url.host == "fd00:ec2::254" || url.IsLoopback();
}

// Finds region and keys by one request after the other.
class AwsSubjectToken::Search : public std::enable_shared_from_this<Search> {
 public:
  Search(std::shared_ptr<const Settings> settings, Done done)
      : settings_(std::move(settings)),
        region_(settings_->region),
        keys_(settings_->keys),
        done_(std::move(done)) {}

  void Start() {
    const bool is_complete = !region_.empty() && !keys_.id.empty();
    if (is_complete || settings_->session_token_url.empty()) return FindRegion();
    Send({.method = "PUT",
          .url = settings_->session_token_url,
          .headers = {{"X-aws-ec2-metadata-token-ttl-seconds", kSessionSeconds}}},
         [this](std::string body) {
           session_ = std::move(body);
           FindRegion();
         });
  }

 private:
  using Next = absl::AnyInvocable<void(std::string body)>;

  void FindRegion() {
    if (!region_.empty()) return FindRole();
    if (settings_->region_url.empty()) return Fail("has neither AWS_REGION nor a region_url");
    Get(settings_->region_url, [this](std::string zone) {
      if (!zone.empty()) zone.pop_back();  // "us-east-1d" lies in "us-east-1"
      if (!IsRegion(zone)) return Fail("has a region_url that returned no zone");
      region_ = std::move(zone);
      FindRole();
    });
  }

  void FindRole() {
    if (!keys_.id.empty()) return Sign();
    if (settings_->role_url.empty()) return Fail("has neither AWS_ACCESS_KEY_ID nor a url");
    Get(settings_->role_url, [this](const std::string& role) {
      if (role.empty()) return Fail("runs on an instance without a role");
      std::string url = settings_->role_url + "/";
      AppendPercentEncoded(role, kUnreservedMarks, &url);
      Get(url, [this](const std::string& body) { ReadKeys(body); });
    });
  }

  void ReadKeys(const std::string& body) {
    const json object = ParseBoundedJson<json>(body);
    if (!object.is_object()) return Fail("has a url that returned no keys");
    JsonFields fields(object);
    keys_ = {.id = fields.Text("AccessKeyId"),
             .secret = fields.Text("SecretAccessKey"),
             .session_token = fields.OptionalText("Token")};
    if (!fields.status().ok()) return Fail("has a url that returned incomplete keys");
    Sign();
  }

  void Sign() {
    const std::string url = InRegion(settings_->identity_url, region_);
    const net::HttpUrl parts = *net::HttpUrl::Parse(url);
    const AwsRequest request{.method = "POST",
                             .host = parts.HostHeader(),
                             .target = parts.target,
                             .headers = {{"x-goog-cloud-target-resource", settings_->audience}}};
    json headers = json::array();
    for (const auto& [name, value] :
         SignAwsRequest(request, region_, "sts", keys_, settings_->clock->Now())) {
      headers.push_back({{"key", name}, {"value", value}});
    }
    const json signed_request = {{"url", url}, {"method", request.method}, {"headers", headers}};
    std::string token;
    AppendPercentEncoded(SerializeJson(signed_request), kUnreservedMarks, &token);
    done_(std::move(token));
  }

  void Get(const std::string& url, Next next) {
    net::HttpClientRequest request{.method = "GET", .url = url};
    if (!session_.empty()) request.headers.push_back({"X-aws-ec2-metadata-token", session_});
    Send(request, std::move(next));
  }

  void Send(const net::HttpClientRequest& request, Next next) {
    settings_->http->Send(
        request, [self = shared_from_this(), next = std::move(next)](auto response) mutable {
          if (!response.ok()) return self->done_(response.status());
          if (response->status != kHttpOk) {
            return self->Fail(fmt::format("has a metadata server that responded with status {}",
                                          response->status));
          }
          absl::StripAsciiWhitespace(&response->body);
          next(std::move(response->body));
        });
  }

  void Fail(std::string_view reason) { done_(Unavailable("the workload on AWS {}", reason)); }

  const std::shared_ptr<const Settings> settings_;
  std::string region_;
  AwsKeys keys_;
  std::string session_;  // of the metadata server
  Done done_;
};

StatusOr<std::unique_ptr<SubjectTokenSource>> AwsSubjectToken::Make(
    const json& account, const ProviderContext& context) {
  const json& source = account["credential_source"];
  JsonFields fields(source);
  const std::string environment = fields.Text("environment_id");
  Settings settings{.identity_url = fields.Text("regional_cred_verification_url")};
  SLUICE_RETURN_IF_ERROR(fields.status());
  if (environment != kEnvironment) {
    return InvalidArgument("the environment_id {} is not supported, only {}",
                           Printable(environment.substr(0, 100)), kEnvironment);
  }
  const StatusOr<net::HttpUrl> identity_url =
      net::HttpUrl::Parse(InRegion(settings.identity_url, "region"));
  if (!identity_url.ok() || !identity_url->is_tls) {
    return InvalidArgument("the field regional_cred_verification_url is not an https URL");
  }
  SLUICE_ASSIGN_OR_RETURN(settings.session_token_url,
                          MetadataUrl(source, "imdsv2_session_token_url"));
  SLUICE_ASSIGN_OR_RETURN(settings.region_url, MetadataUrl(source, "region_url"));
  SLUICE_ASSIGN_OR_RETURN(settings.role_url, MetadataUrl(source, "url"));

  const Variables& variables = context.variables;
  settings.region = variables("AWS_REGION");
  if (settings.region.empty()) settings.region = variables("AWS_DEFAULT_REGION");
  if (!settings.region.empty() && !IsRegion(settings.region)) {
    return InvalidArgument("the variable AWS_REGION is not a valid region");
  }
  AwsKeys keys{.id = variables("AWS_ACCESS_KEY_ID"),
               .secret = variables("AWS_SECRET_ACCESS_KEY"),
               .session_token = variables("AWS_SESSION_TOKEN")};
  if (!keys.id.empty() && !keys.secret.empty()) settings.keys = std::move(keys);
  JsonFields account_fields(account);
  settings.audience = account_fields.Text("audience");
  SLUICE_RETURN_IF_ERROR(account_fields.status());
  settings.http = context.http;
  settings.clock = context.clock;
  return std::unique_ptr<SubjectTokenSource>(new AwsSubjectToken(std::move(settings)));
}

void AwsSubjectToken::Fetch(Done done) {
  std::make_shared<Search>(settings_, std::move(done))->Start();
}

}  // namespace sluice::gcp
