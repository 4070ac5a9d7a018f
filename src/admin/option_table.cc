// SPDX-License-Identifier: Apache-2.0
#include "admin/option_table.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "admin/access_options.h"
#include "admin/limit_options.h"
#include "admin/short_declarations.h"
#include "base/message_names.h"
#include "base/names.h"
#include "dispatch/app_engine.h"
#include "dispatch/url.h"

namespace sluice::admin {
namespace {

using front::net::WebAccess;
using front::net::WebAccessOptions;

constexpr std::int64_t kInt64Max = std::numeric_limits<std::int64_t>::max();

StatusOr<std::vector<ListenAddress>> ParseListen(std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(std::vector<ListenAddress> addresses,
                          ParseList(text, ListenAddress::Parse));
  if (addresses.empty()) return InvalidArgument("name at least one address, as HOST:PORT");
  return addresses;
}

std::string ListenText(const std::vector<ListenAddress>& addresses) {
  std::vector<std::string> texts;
  texts.reserve(addresses.size());
  for (const ListenAddress& address : addresses) texts.push_back(address.ToString());
  return fmt::format("{}", fmt::join(texts, ","));
}

StatusOr<std::vector<std::string>> ParseLocations(std::string_view text) {
  const auto parse_id = [](std::string_view id) -> StatusOr<std::string> {
    SLUICE_RETURN_IF_ERROR(
        LocationName::Parse(fmt::format("projects/p/locations/{}", id)).status());
    return std::string(id);
  };
  SLUICE_ASSIGN_OR_RETURN(std::vector<std::string> ids, ParseList(text, parse_id));
  if (ids.empty()) return InvalidArgument("name at least one location");
  return ids;
}

/// An id, or the full name `projects/P`.
StatusOr<std::string> ParseProject(std::string_view text) {
  return ParseProjectName(text.starts_with("projects/") ? std::string(text)
                                                        : fmt::format("projects/{}", text));
}

StatusOr<std::vector<std::string>> ParseAllowedHosts(std::string_view text) {
  return ParseList(text, WebAccess::ParseHost);
}

StatusOr<std::vector<std::string>> ParseAllowedOrigins(std::string_view text) {
  return ParseList(text, WebAccess::ParseOrigin);
}

StatusOr<std::vector<log::Position>> ParsePositions(std::string_view text) {
  return ParseList(text, [](std::string_view part) -> StatusOr<log::Position> {
    SLUICE_ASSIGN_OR_RETURN(const std::int64_t position, ParseInteger(part, 0, kInt64Max));
    return static_cast<log::Position>(position);
  });
}

StatusOr<std::vector<std::string>> ParseAppEngineTargets(std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(std::vector<std::string> entries, ParseList(text, AnyText));
  SLUICE_RETURN_IF_ERROR(dispatch::MakeAppEngineTable(entries).status());
  return entries;
}

bool IsUrlWithoutQuery(std::string_view text) {
  return dispatch::UrlForRequest(text).ok() && text.find_first_of("?#") == std::string_view::npos;
}

StatusOr<std::string> ParseFunctionsUrl(std::string_view text) {
  if (!text.empty() && !IsUrlWithoutQuery(text)) {
    return InvalidArgument(
        "\"{}\" is not where functions are: write http:// or https:// and a host, without query "
        "and fragment",
        text);
  }
  while (text.ends_with('/')) text.remove_suffix(1);
  return std::string(text);
}

StatusOr<std::string> ParseIssuer(std::string_view text) {
  if (!text.empty() && (!IsUrlWithoutQuery(text) || text.ends_with('/'))) {
    return InvalidArgument(
        "\"{}\" is not an issuer: write http:// or https:// and a host, "
        "without query, fragment and a slash at the end",
        text);
  }
  return std::string(text);
}

StatusOr<std::vector<std::string>> ParseServiceAccounts(std::string_view text) {
  return ParseList(text, [](std::string_view email) -> StatusOr<std::string> {
    if (email.find('@') != std::string_view::npos) return std::string(email);
    return InvalidArgument("\"{}\" is no address of a service account", email);
  });
}

Option NotInFile(Option option) {
  option.is_in_file = false;
  return option;
}

void AddListener(std::vector<Option>* table) {
  using O = ServerOptions;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(NotInFile(TextOption("config", "FILE", "Configuration file (YAML); read again on SIGHUP.",
                           &O::config)));
  add(MakeOption("listen", OptionKind::kList, "HOST:PORT",
                 "Where to listen; port 0 takes any free port.", ParseListen, ListenText,
                 &O::listen));
  add(SwitchOption("allow_plaintext_remote",
                   "Serve without TLS on an address that other machines reach.",
                   &O::allow_plaintext_remote));
  add(TextOption("tls.cert", "FILE", "Certificate chain (PEM); needs tls.key.", &O::tls_cert));
  add(TextOption("tls.key", "FILE", "Private key (PEM); needs tls.cert.", &O::tls_key));
  add(ListOption(
      "http.allowed_hosts", "NAME",
      "Names under which HTTP requests may call this server, beside localhost and IP addresses; "
      "*.NAME for all below one, * for any. When empty, only loopback addresses look at the name.",
      ParseAllowedHosts, &O::web, &WebAccessOptions::hosts));
  add(ListOption("http.allowed_origins", "ORIGIN",
                 "Web pages that may use this server (CORS), by their origin, such as "
                 "http://localhost:4200; http://localhost:* for any port, * for any page.",
                 ParseAllowedOrigins, &O::web, &WebAccessOptions::origins));
  add(ChoiceOption("ui", "on|read-only|off",
                   "The web pages under /ui/. Read-only ones offer no actions, but restrict no "
                   "other client.",
                   &O::ui));
  add(NotInFile(TextOption("port_file", "FILE",
                           "Write the first listener's port here once ready, atomically.",
                           &O::port_file)));
}

StatusOr<std::vector<std::string>> ParseIssuers(std::string_view text) {
  return ParseList(text, [](std::string_view entry) -> StatusOr<std::string> {
    SLUICE_RETURN_IF_ERROR(ParseIssuerKeys(entry).status());
    return std::string(entry);
  });
}

void AddAccess(std::vector<Option>* table) {
  using O = ServerOptions;
  using A = AccessOptions;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(TextOption(
      "access.tokens", "FILE",
      "Bearer tokens of clients, as `sluice token create` prints them; read again when it "
      "changes.",
      &O::access, &A::tokens));
  add(TextOption("access.client_ca", "FILE",
                 "Issuers of client certificates (PEM), whose names become identities.", &O::access,
                 &A::client_ca));
  add(ListOption("access.issuers", "ISSUER=KEYS",
                 "Issuers of JSON Web Tokens, each with the file or URL of its key set (JWKS).",
                 ParseIssuers, &O::access, &A::issuers));
  add(ListOption(
      "access.audiences", "AUDIENCE",
      "What these tokens must be for: an audience, or a scope where they have none.",
      [](std::string_view text) { return ParseList(text, AnyText); }, &O::access, &A::audiences));
  add(SwitchOption("access.iam_policies",
                   "Enforce the access policies that SetIamPolicy stores, beside access.bindings.",
                   &O::access, &A::iam_policies));
}

void AddResources(std::vector<Option>* table) {
  using O = ServerOptions;
  const auto add = [&](Option option) { table->push_back(NotInFile(std::move(option))); };
  add(ListOption("topics", "TOPIC[:SUBSCRIPTION...]",
                 "Topics to create, each with its subscriptions. In the file: a list of resources.",
                 ParseShortTopics, &O::topics));
  add(ListOption("queues", "QUEUE[:RATE]",
                 "Queues to create, each with its rate, such as 10/s. In the file: a list of "
                 "resources.",
                 ParseShortQueues, &O::queues));
  add(ParsedTextOption("project", "PROJECT", "The project of these topics and queues.",
                       ParseProject, &O::project));
}

void AddStorageAndProcess(std::vector<Option>* table) {
  using O = ServerOptions;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(ListOption("locations", "ID",
                 "Locations told to clients that list them, beside those that have a queue.",
                 ParseLocations, &O::locations));
  add(TextOption("data_dir", "DIR", "Where queues and tasks are kept; created when missing.",
                 &O::data_dir));
  add(SwitchOption("in_memory", "Keep everything in memory: nothing survives the process.",
                   &O::in_memory));
  add(ChoiceOption("durability", "sync|os",
                   "sync: a power cut loses nothing acknowledged. os: a killed process loses "
                   "nothing, a power cut up to a second.",
                   &O::durability));
  add(NotInFile(ListOption("accept_log_loss", "POSITION",
                           "Give up the damaged part of the log that a message about damage names.",
                           ParsePositions, &O::accept_log_loss)));
  add(DurationOption("shutdown_grace", absl::ZeroDuration(), absl::Hours(1),
                     "How long a stop waits for calls and attempts that are under way.",
                     &O::shutdown_grace));
  add(SwitchOption("virtual_time", "Time stands still and moves only by /admin/v1/time:advance.",
                   &O::virtual_time));
  add(SwitchOption("enable_fault_injection", "Allow faults to be set by /admin/v1/faults.",
                   &O::enable_fault_injection));
  add(IntegerOption("fault_seed", 0, kInt64Max,
                    "Start of the random sequence that decides faults with a probability.",
                    &O::fault_seed));
  add(ChoiceOption("log.level", "debug|info|warn|error|off", "The least severe line written.",
                   &O::log_level));
  add(ChoiceOption("log.format", "text|json", "One line an event: key=value, or a JSON object.",
                   &O::log_format));
}

StatusOr<std::string> ParseAdvertised(std::string_view text) {
  if (!text.empty()) SLUICE_RETURN_IF_ERROR(ListenAddress::Parse(text).status());
  return std::string(text);
}

StatusOr<std::string> ParseClusterName(std::string_view text) {
  constexpr std::size_t kBytesMax = 100;
  if (!text.empty() && text.size() <= kBytesMax) return std::string(text);
  return InvalidArgument("a name has 1 to {} bytes, not {}", kBytesMax, text.size());
}

void AddClusterOptions(std::vector<Option>* table) {
  using O = ServerOptions;
  using C = ClusterOptions;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(TextOption("journal", "URL",
                 "Run as a node of the cluster on this topic: kafka://HOST:PORT,.../TOPIC.",
                 &O::cluster, &C::journal));
  add(TextOption("journal_properties", "FILE",
                 "Properties of librdkafka for the brokers, such as those of TLS and SASL.",
                 &O::cluster, &C::journal_properties));
  add(ParsedTextOption(
      "advertise", "HOST:PORT",
      "Where other nodes reach this one. The first address it listens on when empty.",
      ParseAdvertised, &O::cluster, &C::advertise));
  add(ParsedTextOption("cluster.name", "NAME",
                       "A journal of a cluster with another name is refused.", ParseClusterName,
                       &O::cluster, &C::name));
  add(DurationOption("cluster.lease", absl::Milliseconds(200), absl::Minutes(1),
                     "How long an owner answers without its journal. A standby takes over after "
                     "one and a half times as long.",
                     &O::cluster, &C::lease));
  add(DurationOption("cluster.linger", absl::ZeroDuration(), absl::Seconds(1),
                     "Under heavy load, how long calls may wait to share a write to the journal.",
                     &O::cluster, &C::linger));
  add(IntegerOption(
      "cluster.format", 1, journal::kFormatNewest,
      "The newest format that this node takes, and that of a cluster which it founds.", &O::cluster,
      &C::format));
  add(TextOption("cluster.ca", "FILE",
                 "Issuers of the other nodes' certificates (PEM). Those of the system when empty.",
                 &O::cluster, &C::ca));
  add(NotInFile(SwitchOption(
      "cluster.adopt", "Found a cluster on an empty journal with the data that this server has.",
      &O::cluster, &C::adopt)));
  add(NotInFile(
      SwitchOption("cluster.detach",
                   "Run the data of a node without a journal. They cannot return to their cluster.",
                   &O::cluster, &C::detach)));
}

void AddDispatchOptions(std::vector<Option>* table) {
  using O = ServerOptions;
  using L = core::TaskLimits;
  const auto add = [&](Option option) { table->push_back(std::move(option)); };
  add(SwitchOption("dispatch.skip_tls_verification",
                   "Do not verify certificates of task targets. For test targets only.",
                   &O::dispatch_skip_tls_verification));
  add(SwitchOption("dispatch.follow_redirects",
                   "Follow redirects of task targets; otherwise a redirect is a failed attempt.",
                   &O::dispatch_follow_redirects));
  add(SwitchOption("dispatch.throttle",
                   "Slow a queue down whose target answers 429 or 503 or fails most attempts, "
                   "and obey Retry-After.",
                   &O::limits, &L::throttles));
  add(SwitchOption("dispatch.empty_override_clears",
                   "An empty path or query in a queue's uri_override clears the tasks'; otherwise "
                   "it asks for nothing.",
                   &O::dispatch_empty_override_clears));
  add(ListOption("app_engine.targets", "SERVICE[/VERSION[/INSTANCE]]=URL",
                 "Where App Engine tasks go, by the part of the application they name; *=URL for "
                 "all others. A task that names none is for the service default.",
                 ParseAppEngineTargets, &O::app_engine_targets));
  add(DurationOption(
      "app_engine.dispatch_deadline", absl::Seconds(15), absl::Hours(24) + absl::Seconds(15),
      "Deadline of App Engine tasks that set none.", &O::app_engine_dispatch_deadline));
  add(ParsedTextOption(
      "firebase.functions_url", "URL",
      "Where task queue functions run, for tasks that Firebase's libraries send without a "
      "URL: they go to URL/PROJECT/LOCATION/FUNCTION. None are taken when empty.",
      ParseFunctionsUrl, &O::firebase_functions_url));
  add(ParsedTextOption(
      "tokens.issuer", "URL",
      "The issuer of the tokens that tasks carry: a URL at which handlers reach this server. "
      "The first address it listens on when empty.",
      ParseIssuer, &O::tokens_issuer));
  add(ListOption("tokens.service_accounts", "EMAIL",
                 "Accounts that exist: a token of another one is refused with NOT_FOUND, as by "
                 "Google. Any may be named when empty.",
                 ParseServiceAccounts, &O::tokens_service_accounts));
  add(DurationOption("tokens.key_lifetime", absl::Hours(24), absl::Hours(24 * 3650),
                     "How long one key signs tokens before the next one does.",
                     &O::tokens_key_lifetime));
}

std::vector<Option> BuildTable() {
  std::vector<Option> table;
  AddListener(&table);
  AddAccess(&table);
  AddResources(&table);
  AddStorageAndProcess(&table);
  AddClusterOptions(&table);
  AddDispatchOptions(&table);
  AddTaskLimits(&table);
  AddMessaging(&table);
  return table;
}

std::string Replaced(std::string_view key, char separator) {
  std::string name(key);
  std::replace_if(name.begin(), name.end(), [](char c) { return c == '.' || c == '_'; }, separator);
  return name;
}

}  // namespace

const std::vector<Option>& Options() {
  static const std::vector<Option> table = BuildTable();
  return table;
}

const Option* FindOption(std::string_view key) { return FindRow(Options(), key); }

std::string FlagName(const Option& option) { return "--" + Replaced(option.key, '-'); }

std::string EnvironmentName(const Option& option) {
  std::string name = "SLUICE_" + Replaced(option.key, '_');
  std::transform(name.begin(), name.end(), name.begin(),
                 [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
  return name;
}

Status ApplyEnvironment(const std::function<const char*(const char*)>& read,
                        ServerOptions* options) {
  for (const Option& option : Options()) {
    const std::string name = EnvironmentName(option);
    const char* value = read(name.c_str());
    if (value == nullptr || *value == '\0') continue;
    if (const Status status = option.set(*options, value); !status.ok()) {
      return InvalidArgument("environment variable {}: {}", name, Message(status));
    }
  }
  return {};
}

}  // namespace sluice::admin
