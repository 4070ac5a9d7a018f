// SPDX-License-Identifier: Apache-2.0
#include "front/rest/rest_api.h"

#include <google/api/annotations.pb.h>

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <string>

#include "api/errors.h"
#include "base/http_headers.h"
#include "base/trace_parent.h"
#include "engine/client_wait.h"
#include "front/access/entry_guard.h"
#include "front/rest/gzip.h"
#include "front/rest/json_text.h"
#include "front/rest/query_fields.h"

namespace sluice::front {
namespace {

using google::protobuf::FieldDescriptor;
using ProtoMessage = google::protobuf::Message;

/// Decompresses the body according to Content-Encoding.
Status DecompressBody(std::size_t bytes_max, net::HttpRequest* request) {
  const std::string* const coding = request->FindHeader("content-encoding");
  if (coding == nullptr || IsSameHeader(*coding, "identity")) return absl::OkStatus();
  if (!IsSameHeader(*coding, "gzip") && !IsSameHeader(*coding, "x-gzip")) {
    return InvalidArgument("Content-Encoding {}: a body must come as it is, or as gzip", *coding);
  }
  SLUICE_ASSIGN_OR_RETURN(request->body, Gunzip(request->body, bytes_max));
  return absl::OkStatus();
}

Status CheckContentType(const net::HttpRequest& request, bool is_raw) {
  const std::string* type = request.FindHeader("content-type");
  if (type != nullptr && IsMediaType(*type, "application/json")) return absl::OkStatus();
  if (!is_raw && !request.body.empty()) {
    return InvalidArgument("a body must come with Content-Type: application/json (got {})",
                           type == nullptr ? "none" : *type);
  }
  if (!is_raw && request.method == "GET") return absl::OkStatus();
  // Requests with an Origin header were checked before. Browsers send none for images and links,
  // but a GET of a raw route creates a task.
  const std::string* const site = request.FindHeader("sec-fetch-site");
  const bool is_of_unknown_page = request.FindHeader("origin") == nullptr && site != nullptr &&
                                  *site != "none" && *site != "same-origin";
  if (!is_of_unknown_page) return absl::OkStatus();
  return Status(absl::StatusCode::kPermissionDenied,
                "an image or a link of a web page can change nothing here");
}

/// A call over REST. Owns the messages and sends the response.
class RestCall final : public Call {
 public:
  RestCall(env::Executor* worker, net::HttpResponder responder, const ProtoMessage& request,
           const ProtoMessage& response, JsonStyle style, std::string wrap,
           std::string_view trace_parent, const net::HttpRequest& http)
      : worker_(worker),
        responder_(std::move(responder)),
        request_(request.New()),
        response_(response.New()),
        style_(style),
        wrap_(std::move(wrap)),
        trace_parent_(trace_parent),
        caller_(CallerFrom(http.caller)),
        address_(ClientAddress::Of(http)) {}

  ProtoMessage& mutable_request() { return *request_; }
  ProtoMessage& response() { return *response_; }
  [[nodiscard]] const ProtoMessage* request() const override { return request_.get(); }
  [[nodiscard]] const access::Caller* caller() const override { return caller_.get(); }
  [[nodiscard]] ClientAddress address() const override { return address_; }

  /// Requires: called within HttpHandler::Handle.
  void WatchClient() {
    wait_ = std::make_shared<engine::ClientWait>();
    wait_->since = std::chrono::steady_clock::now();
    // The callback may run after this object is gone.
    responder_.WhenClientLeaves(
        [wait = wait_] { wait->left_at = std::chrono::steady_clock::now(); });
  }

  // A client that has closed its side of the connection may still expect the call to be carried
  // out. Only the engine drops calls, after a long wait.
  [[nodiscard]] bool IsCancelled() const override { return false; }
  [[nodiscard]] engine::ClientWait* client_wait() override { return wait_.get(); }
  [[nodiscard]] std::string_view TraceParent() const override { return trace_parent_; }

  void Finish(Status status) override {
    if (IsDropCall(status)) status = Unavailable("the call was dropped by fault injection");
    // Encoding long responses and errors would take too long on the lane. For a short one, passing
    // it to the worker costs twice the time of encoding it.
    if (status.ok() && response_->ByteSizeLong() <= kShortResponseBytes) return Respond(status);
    worker_->Post([this, status = std::move(status)] { Respond(status); });
  }

 private:
  static constexpr std::size_t kShortResponseBytes = 2048;

  void Respond(const Status& status) {
    responder_.Send(status.ok() ? MakeResponse() : JsonError(status, style_));
    delete this;
  }

  net::HttpResponse MakeResponse() const {
    net::HttpResponse result = JsonResponse(*response_, style_);
    if (!wrap_.empty()) result.body = fmt::format("{{\n\"{}\": {}}}\n", wrap_, result.body);
    return result;
  }

  env::Executor* const worker_;
  net::HttpResponder responder_;
  const std::unique_ptr<ProtoMessage> request_;
  const std::unique_ptr<ProtoMessage> response_;
  const JsonStyle style_;
  const std::string wrap_;
  const std::string trace_parent_;
  const access::CallerPtr caller_;
  const ClientAddress address_;
  std::shared_ptr<engine::ClientWait> wait_;
};

/// Parses the body into `message` or the field `body_field` of it.
Status ParseBody(const std::string& body_field, const std::string& body, ProtoMessage* message) {
  if (body_field.empty()) {
    if (body.empty()) return absl::OkStatus();
    return InvalidArgument("this method takes no body (got {} bytes)", body.size());
  }
  if (body.empty()) return absl::OkStatus();
  if (body_field == "*") return ParseJson(body, message);
  const FieldDescriptor* field = message->GetDescriptor()->FindFieldByName(body_field);
  return ParseJson(body, message->GetReflection()->MutableMessage(message, field));
}

Status FillRequest(const net::HttpRequest& http, const std::string& body_field,
                   const std::vector<PathBinding>& bindings,
                   const std::vector<QueryParameter>& parameters, ProtoMessage* message) {
  // The body takes precedence over parameters, and repeated fields are concatenated, as in Google's
  // transcoder (grpc-httpjson-transcoding, request_weaver.cc).
  for (const QueryParameter& parameter : parameters) {
    SLUICE_RETURN_IF_ERROR(SetFieldFromText(message, parameter.name, parameter.value));
  }
  SLUICE_RETURN_IF_ERROR(ParseBody(body_field, http.body, message));
  // The path names the resource; the body must not contradict it.
  for (const PathBinding& binding : bindings) {
    const std::string told = body_field.empty() ? "" : GetFieldText(*message, binding.field);
    if (!told.empty() && told != binding.value) {
      return api::AtField(binding.field,
                          InvalidArgument("{} is {} in the body or a parameter and {} in the path",
                                          binding.field, told, binding.value));
    }
    SLUICE_RETURN_IF_ERROR(SetFieldFromText(message, binding.field, binding.value));
  }
  return absl::OkStatus();
}

/// Parses `query` and removes the parameters that all methods support.
StatusOr<std::vector<QueryParameter>> TakeParameters(std::string_view query, JsonStyle* style) {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<QueryParameter> all, ParseQuery(query));
  std::vector<QueryParameter> own;
  for (const QueryParameter& parameter : all) {
    SLUICE_ASSIGN_OR_RETURN(const bool is_taken, ParseStandardParameter(parameter, style));
    if (!is_taken) own.push_back(parameter);
  }
  return own;
}

/// The HTTP method, or the one in X-HTTP-Method-Override: clients that cannot send PATCH, such as
/// Google's for Java, send POST with this header.
StatusOr<std::string> EffectiveMethod(const net::HttpRequest& request) {
  static constexpr std::array kMethods = {"GET", "PUT", "POST", "DELETE", "PATCH"};
  const std::string* const override_method = request.FindHeader("x-http-method-override");
  if (override_method == nullptr || request.method != "POST") return request.method;
  if (std::find(kMethods.begin(), kMethods.end(), *override_method) != kMethods.end())
    return *override_method;
  return InvalidArgument("X-HTTP-Method-Override {}: expected one of {}", *override_method,
                         fmt::join(kMethods, ", "));
}

std::pair<std::string, std::string> VerbAndPath(const google::api::HttpRule& rule) {
  switch (rule.pattern_case()) {
    case google::api::HttpRule::kGet:
      return {"GET", rule.get()};
    case google::api::HttpRule::kPut:
      return {"PUT", rule.put()};
    case google::api::HttpRule::kPost:
      return {"POST", rule.post()};
    case google::api::HttpRule::kDelete:
      return {"DELETE", rule.delete_()};
    case google::api::HttpRule::kPatch:
      return {"PATCH", rule.patch()};
    default:
      return {};
  }
}

}  // namespace

void RestApi::AddRoutes(const google::protobuf::ServiceDescriptor& descriptor,
                        std::string_view name, Method method) {
  const auto* found = descriptor.FindMethodByName(std::string(name));
  SLUICE_CHECK(found != nullptr, "the service must have the method");
  methods_.push_back(std::move(method));
  const google::api::HttpRule& rule = found->options().GetExtension(google::api::http);
  std::vector<const google::api::HttpRule*> rules = {&rule};
  for (const google::api::HttpRule& more : rule.additional_bindings()) rules.push_back(&more);
  for (const google::api::HttpRule* one : rules) {
    const auto [verb, path] = VerbAndPath(*one);
    AddRoute(verb, path, one->body());
  }
}

RestApi::Route& RestApi::AddRoute(std::string_view verb, std::string_view path,
                                  std::string_view body) {
  StatusOr<PathTemplate> parsed = PathTemplate::Parse(path);
  SLUICE_CHECK(parsed.ok(), sluice::Message(parsed.status()));
  // A path with a verb also matches the template without one, so templates with a verb are tried
  // first.
  const auto at = parsed->has_verb() ? first_without_verb_ : routes_.size();
  if (parsed->has_verb()) ++first_without_verb_;
  if (std::string root = parsed->Root(); !Owns(root)) roots_.push_back(std::move(root));
  return *routes_.insert(
      routes_.begin() + static_cast<std::ptrdiff_t>(at),
      {std::string(verb), *std::move(parsed), std::string(body), methods_.size() - 1});
}

bool RestApi::Owns(std::string_view path) const {
  return std::any_of(roots_.begin(), roots_.end(),
                     [path](const std::string& root) { return path.starts_with(root); });
}

void RestApi::Handle(net::HttpRequest request, net::HttpResponder responder) {
  JsonStyle style;
  const auto refuse = [&](const Status& status) { responder.Send(JsonError(status, style)); };
  const StatusOr<std::vector<QueryParameter>> parameters = TakeParameters(request.query, &style);
  const StatusOr<std::string> effective_method = EffectiveMethod(request);
  if (!effective_method.ok()) return refuse(effective_method.status());
  const auto segments =
      static_cast<std::size_t>(std::count(request.path.begin(), request.path.end(), '/'));
  bool has_custom_verb = false;  // then the verb is not a part of the last id
  for (const Route& route : routes_) {
    if (has_custom_verb && !route.path.has_verb()) break;
    if (route.path.segment_count() != segments) continue;
    if (route.verb != *effective_method) {
      if (route.path.has_verb() && route.path.Match(request.path)) has_custom_verb = true;
      continue;
    }
    const std::optional<std::vector<PathBinding>> bindings = route.path.Match(request.path);
    if (!bindings) continue;
    if (!parameters.ok()) return refuse(parameters.status());
    const bool is_raw = static_cast<bool>(route.fill);
    Status acceptable = DecompressBody(body_bytes_max_, &request);
    acceptable.Update(CheckContentType(request, is_raw));
    if (!acceptable.ok()) return refuse(acceptable);
    const Method& method = methods_[route.method];
    const std::string* const trace = request.FindHeader(kTraceParentHeader);
    auto call = std::make_unique<RestCall>(
        worker_, std::move(responder), *method.request, *method.response, style, route.wrap,
        trace == nullptr ? std::string_view() : ValidTraceParent(*trace), request);
    // Raw routes take the webhooks of any sender, which may never send them again.
    if (!is_raw) call->WatchClient();
    const Status status =
        is_raw ? route.fill(request, *bindings, &call->mutable_request())
               : FillRequest(request, route.body, *bindings, *parameters, &call->mutable_request());
    RestCall* const open = call.release();  // deletes itself after the response
    if (!status.ok()) return open->Finish(status);
    if (interceptor_ != nullptr &&
        interceptor_->Intercept(request, open->mutable_request(), open->response(), *open)) {
      return;
    }
    return method.run(open->mutable_request(), open->response(), *open);
  }
  refuse(
      NotFound("{} {} is not a method of any API on this server", *effective_method, request.path));
}

}  // namespace sluice::front
