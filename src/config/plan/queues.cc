// SPDX-License-Identifier: Apache-2.0
// The part of kinds.h for queues. Each option and each header override is a setting of its own.

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/redact.h"
#include "base/sluice_headers.h"
#include "base/value_text.h"
#include "config/plan/kinds.h"
#include "config/queue_settings.h"
#include "core/tasks/commands/queue_config.h"
#include "core/tasks/flows/queue_options.h"

namespace sluice::config {
namespace {

constexpr char kRateSetting[] = "max_dispatches_per_second";
constexpr char kUriSetting[] = "http_target.uri_override";
constexpr char kMethodSetting[] = "http_target.http_method";
constexpr char kTokenSetting[] = "http_target.token";
constexpr char kRoutingSetting[] = "app_engine_routing_override";
constexpr char kQueueStateSetting[] = "state";

/// Calls `visit(name, declared, current)` for each setting of a queue, except for its targets.
template <class Patch, class Visit>
void ForEachSetting(Patch& patch, const core::QueueConfig& current, const Visit& visit) {
  // This binding stops compiling when a setting is added.
  auto& [rate, burst, concurrency, attempts, retry_duration, min_backoff, max_backoff, doublings,
         sampling_ratio, task_ttl, tombstone_ttl, targets] = patch;
  visit(kRateSetting, rate, current.rate.max_dispatches_per_second);
  visit("max_burst_size", burst, current.rate.max_burst_size);
  visit("max_concurrent_dispatches", concurrency, current.rate.max_concurrent_dispatches);
  visit("max_attempts", attempts, current.retry.max_attempts);
  visit("max_retry_duration", retry_duration, current.retry.max_retry_duration);
  visit("min_backoff", min_backoff, current.retry.min_backoff);
  visit("max_backoff", max_backoff, current.retry.max_backoff);
  visit("max_doublings", doublings, current.retry.max_doublings);
  visit("log_sampling_ratio", sampling_ratio, current.log_sampling_ratio);
  visit("task_ttl", task_ttl, current.task_ttl);
  visit("tombstone_ttl", tombstone_ttl, current.tombstone_ttl);
}

SettingValue QueueValue(Duration value) {
  return {std::to_string(ToMicros(value)), DurationText(value)};
}
SettingValue QueueValue(const auto& value) {
  return {fmt::format("{}", value), fmt::format("{}", value)};
}

SettingValue UriValue(const core::UriOverride& uri) {
  SettingValue value{.shown = ""};
  const auto add = [&value](std::string_view part, const auto& text, bool is_secret = false) {
    value.exact += fmt::format("{}={}\n", part, text);
    value.shown += fmt::format("{}{}: {}", value.shown.empty() ? "" : ", ", part,
                               is_secret ? std::string(kHiddenValue) : fmt::format("{}", text));
  };
  // This binding stops compiling when a part is added.
  const auto& [scheme, host, port, path, query, mode] = uri;
  if (scheme) add("scheme", scheme == core::UriScheme::kHttp ? "HTTP" : "HTTPS");
  if (host) add("host", *host);
  if (port) add("port", *port);
  if (path) add("path", *path, /*is_secret=*/true);
  if (query) add("query", *query, /*is_secret=*/true);
  if (mode != core::UriEnforceMode::kUnspecified)
    add("mode", mode == core::UriEnforceMode::kAlways ? "ALWAYS" : "IF_NOT_EXISTS");
  value.shown = "{" + value.shown + "}";
  return value;
}

std::string SettingOfHeader(const core::Header& header) {
  return "http_target.headers." + absl::AsciiStrToLower(header.name);
}

/// Returns the header overrides without the words that store the queue's options.
std::vector<core::Header> WithoutOptions(const std::vector<core::Header>& headers) {
  HeaderOptionValues cleared = ReadHeaderOptions(headers);
  for (auto& [option, value] : cleared) value.clear();
  return WithHeaderOptions(headers, cleared);
}

SettingValues SettingsOfTargets(const core::QueueTargets& targets) {
  SettingValues values;
  const auto& [uri, method, headers, token] = targets.http();
  if (uri != core::UriOverride()) values[kUriSetting] = UriValue(uri);
  if (method) values[kMethodSetting] = QueueValue(core::MethodName(*method));
  if (const auto* oauth = std::get_if<core::OAuthToken>(&token)) {
    values[kTokenSetting] = QueueValue(
        fmt::format("{{oauth: {}, scope: {}}}", oauth->service_account_email, oauth->scope));
  } else if (const auto* oidc = std::get_if<core::OidcToken>(&token)) {
    // The audience is often a URL with a secret.
    values[kTokenSetting] = {
        fmt::format("{}\n{}", oidc->service_account_email, oidc->audience),
        fmt::format("{{oidc: {}, audience: {}}}", oidc->service_account_email, kHiddenValue)};
  }
  for (const core::Header& each : WithoutOptions(headers)) {
    SettingValue& value = values[SettingOfHeader(each)];
    value.exact += fmt::format("{}: {}\n", each.name, each.value);
    value.shown = kHiddenValue;
  }
  for (const auto& [option, value] : ReadHeaderOptions(headers)) {
    // The name of a signing secret may be the secret itself, pasted by mistake.
    values[std::string(option->key)] = {
        value, option->header == kSignHeader ? std::string(kHiddenValue) : value};
  }
  if (const core::AppEngineRouting& to = targets.app_engine(); !to.names_nothing()) {
    values[kRoutingSetting] = QueueValue(fmt::format("{{service: {}, version: {}, instance: {}}}",
                                                     to.service, to.version, to.instance));
  }
  return values;
}

/// Returns the declared settings, with the options as header overrides.
core::QueuePatch PatchOfEntry(const QueueDeclaration& entry) {
  core::QueuePatch patch = entry.settings;
  if (entry.options.empty()) return patch;
  core::TargetPatch targets = patch.targets == nullptr ? core::TargetPatch() : *patch.targets;
  targets.headers = WithHeaderOptions(entry.header_overrides(), entry.options);
  patch.targets = std::make_shared<const core::TargetPatch>(std::move(targets));
  return patch;
}

StatusOr<core::Queue> FreshQueue(const QueueDeclaration& entry, const core::TaskLimits& limits) {
  core::Queue queue{.name = entry.name};
  queue.state = entry.state.value_or(core::QueueState::kRunning);
  SLUICE_ASSIGN_OR_RETURN(queue.config,
                          core::MergeQueueConfig(entry.name, core::DefaultQueueConfig(limits),
                                                 PatchOfEntry(entry), limits, /*is_new=*/true));
  return queue;
}

std::vector<core::Header> EditedHeaders(const QueueDeclaration& entry,
                                        const std::vector<core::Header>& fresh,
                                        const std::vector<core::Header>& present,
                                        const SettingNames& edited) {
  const auto is_edited = [&edited](const core::Header& each) {
    return edited.contains(SettingOfHeader(each));
  };
  std::vector<core::Header> headers = present;
  std::erase_if(headers, is_edited);
  std::ranges::copy_if(WithoutOptions(fresh), std::back_inserter(headers), is_edited);
  // A header that was replaced above may have held options, too.
  headers = WithHeaderOptions(std::move(headers), ReadHeaderOptions(present));

  HeaderOptionValues wanted = ReadHeaderOptions(fresh);
  HeaderOptionValues options;
  for (const HeaderOption& option : HeaderOptions()) {
    if (edited.contains(std::string(option.key))) options[&option] = wanted[&option];
  }
  // A preset gives way to the queue's order, as it does to an order in its own entry.
  constexpr std::string_view kKey = "flow_control.concurrency";
  const HeaderOption* const concurrency =
      &*std::ranges::find(HeaderOptions(), kKey, &HeaderOption::key);
  if (entry.options.contains(concurrency) && !entry.positions.contains(kKey) &&
      !core::ParseQueueOptions(WithHeaderOptions(headers, options)).ok()) {
    options.erase(concurrency);
  }
  return WithHeaderOptions(std::move(headers), options);
}

core::TargetPatch EditedTargets(const QueueDeclaration& entry, const core::QueueTargets& fresh,
                                const core::QueueTargets& present, const SettingNames& edited) {
  core::TargetPatch patch;
  const auto& [uri, method, headers, token] = fresh.http();
  if (edited.contains(kUriSetting)) {
    patch.scheme.emplace(uri.scheme);
    patch.host.emplace(uri.host);
    patch.port.emplace(uri.port);
    patch.path.emplace(uri.path);
    patch.query.emplace(uri.query);
    patch.mode = uri.mode;
  }
  if (edited.contains(kMethodSetting)) patch.method.emplace(method);
  if (edited.contains(kTokenSetting)) {
    const auto* oauth = std::get_if<core::OAuthToken>(&token);
    const auto* oidc = std::get_if<core::OidcToken>(&token);
    patch.oauth_email = oauth != nullptr ? oauth->service_account_email : "";
    patch.oauth_scope = oauth != nullptr ? oauth->scope : "";
    patch.oidc_email = oidc != nullptr ? oidc->service_account_email : "";
    patch.oidc_audience = oidc != nullptr ? oidc->audience : "";
  }
  if (edited.contains(kRoutingSetting)) {
    patch.service = fresh.app_engine().service;
    patch.version = fresh.app_engine().version;
    patch.instance = fresh.app_engine().instance;
  }
  std::vector<core::Header> merged = EditedHeaders(entry, headers, present.http().headers, edited);
  if (merged != present.http().headers) patch.headers = std::move(merged);
  return patch;
}

/// A credential that is not in the file was meant for the host that the queue had when it was set.
Status CheckCredentialsStay(const core::HttpTarget& fresh, const core::HttpTarget& present,
                            const core::HttpTarget& result) {
  const core::UriOverride& to = result.uri;
  constexpr auto kYields = core::UriEnforceMode::kIfNotExists;  // to the address of each task
  const bool begins_to_yield = to.host && to.mode == kYields && present.uri.mode != kYields;
  if (to.host == present.uri.host && to.port == present.uri.port && !begins_to_yield &&
      (to.scheme == present.uri.scheme || to.scheme == core::UriScheme::kHttps)) {
    return {};
  }
  const auto refuse = [](std::string_view what) {
    return FailedPrecondition(
        "the queue's {} is not from the file, and would go to another address; remove it from the "
        "queue, or declare it",
        what);
  };
  for (const core::Header& each : result.headers) {
    if (IsCredentialHeader(each.name) && !std::ranges::contains(fresh.headers, each))
      return refuse("header " + each.name);
  }
  const bool has_token = !std::holds_alternative<std::monostate>(result.token);
  return has_token && result.token != fresh.token ? refuse("token") : Status();
}

}  // namespace

Status CheckNoVariables(const std::vector<core::Header>& headers) {
  for (const core::Header& header : headers) {
    if (!HasVariableReference(header.value, IsCredentialHeader(header.name))) continue;
    return InvalidArgument(
        "the header {} looks like ${{NAME}}, but Sluice expands no variables and would send that "
        "text; for an API key, add a header line to the file dispatch.signing_secrets",
        header.name);
  }
  return {};
}

SettingValues SettingsOfResource(const core::Queue& queue) {
  SettingValues values = SettingsOfTargets(queue.config.targets);
  const core::QueuePatch none;
  ForEachSetting(none, queue.config, [&](const char* name, const auto&, const auto& value) {
    values[name] = QueueValue(value);
  });
  values["task_ttl"].keeps_work_for = queue.config.task_ttl;
  values["tombstone_ttl"].keeps_work_for = queue.config.tombstone_ttl;
  // Of attempts, only the order matters here. With -1, a max_retry_duration alone ends a task.
  const core::RetryConfig& retry = queue.config.retry;
  const bool is_unlimited =
      retry.max_attempts < 0 && retry.max_retry_duration == absl::ZeroDuration();
  values["max_attempts"].keeps_work_for =
      is_unlimited ? absl::InfiniteDuration() : absl::Seconds(retry.max_attempts);
  values[kQueueStateSetting] = QueueValue(StateName(queue.state));
  return values;
}

StatusOr<EntrySettings> SettingsOfEntry(const QueueDeclaration& entry,
                                        const core::TaskLimits& limits) {
  SLUICE_ASSIGN_OR_RETURN(const core::Queue fresh, FreshQueue(entry, limits));
  SLUICE_RETURN_IF_ERROR(CheckNoVariables(fresh.config.targets.http().headers));
  const core::UriOverride& uri = fresh.config.targets.http().uri;
  if (HasVariableReference(uri.path.value_or("") + uri.query.value_or(""),
                           /*is_credential=*/false)) {
    return InvalidArgument(
        "uri_override looks like ${{NAME}}, but Sluice expands no variables and would send that "
        "text");
  }
  EntrySettings settings{.fresh = SettingsOfResource(fresh)};
  SettingNames& named = settings.named;
  ForEachSetting(entry.settings, fresh.config,
                 [&](const char* name, const auto& declared, const auto&) {
                   if (declared.has_value()) named.emplace(name);
                 });
  for (const auto& [name, value] : SettingsOfTargets(fresh.config.targets)) named.insert(name);
  for (const auto& [option, value] : entry.options) named.emplace(option->key);
  if (entry.settings.targets && entry.settings.targets->service) named.insert(kRoutingSetting);
  if (entry.state) named.insert(kQueueStateSetting);
  // A rate of 0 pauses the queue. Anyone who resumes it must not get the much higher default.
  if (entry.positions.contains("rate_limits.max_dispatches_per_second"))
    settings.left_alone = {kRateSetting};
  if (entry.always_resumes && entry.state == core::QueueState::kRunning)
    settings.reloaded = {kQueueStateSetting};
  return settings;
}

Commands CommandsToCreate(const QueueDeclaration& entry) {
  Commands commands;
  commands.emplace_back(engine::CreateQueue{entry.name, PatchOfEntry(entry)});
  if (entry.state == core::QueueState::kPaused)
    commands.emplace_back(engine::PauseQueue{entry.name});
  return commands;
}

StatusOr<ResourceChange> ChangeResource(const QueueDeclaration& entry, const core::Queue& present,
                                        const SettingNames& edited,
                                        const core::TaskLimits& limits) {
  if (edited.empty()) return ResourceChange{};
  SLUICE_ASSIGN_OR_RETURN(const core::Queue fresh, FreshQueue(entry, limits));
  const core::QueueConfig& current = present.config;
  core::QueuePatch patch;
  ForEachSetting(patch, fresh.config, [&](const char* name, auto& declared, const auto& value) {
    if (edited.contains(name)) declared = value;
  });
  // The two limits of retries act together, so each deleted line is judged with the other's result.
  if (!entry.settings.max_attempts && current.retry.max_attempts < 0 &&
      entry.settings.max_retry_duration == absl::ZeroDuration()) {
    patch.max_attempts.reset();
  }
  if (!entry.settings.max_retry_duration &&
      patch.max_attempts.value_or(current.retry.max_attempts) >= 0)
    patch.max_retry_duration.reset();
  // As with `sluice queues update`, the burst size follows the rate unless someone has chosen it.
  if (patch.max_dispatches_per_second && !patch.max_burst_size) {
    const double rate = current.rate.max_dispatches_per_second;
    const bool is_chosen = current.rate.max_burst_size != core::DerivedBurst(rate, limits);
    patch.max_burst_size = (is_chosen ? current : fresh.config).rate.max_burst_size;
  }
  patch.targets = std::make_shared<const core::TargetPatch>(
      EditedTargets(entry, fresh.config.targets, current.targets, edited));

  core::Queue result = present;
  SLUICE_ASSIGN_OR_RETURN(
      result.config, core::MergeQueueConfig(entry.name, current, patch, limits, /*is_new=*/false));
  SLUICE_RETURN_IF_ERROR(CheckCredentialsStay(fresh.config.targets.http(), current.targets.http(),
                                              result.config.targets.http()));
  Commands commands;
  if (result.config != current)
    commands.emplace_back(engine::UpdateQueue{entry.name, std::move(patch)});
  if (edited.contains(kQueueStateSetting)) {
    result.state = fresh.state;
    commands.push_back(fresh.state == core::QueueState::kPaused
                           ? engine::Command(engine::PauseQueue{entry.name})
                           : engine::Command(engine::ResumeQueue{entry.name}));
  }
  return ResourceChange{SettingsOfResource(result), std::move(commands)};
}

}  // namespace sluice::config
