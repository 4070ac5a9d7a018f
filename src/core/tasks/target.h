// SPDX-License-Identifier: Apache-2.0
#pragma once

// The target of a task, and the identity with which it is called. A queue can override parts of its
// tasks' targets. Overrides apply when an attempt starts; stored tasks do not change.
//
// Plain values; any thread.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/names.h"

namespace sluice::core {

enum class HttpMethod : std::uint8_t {
  kPost = 1,
  kGet = 2,
  kHead = 3,
  kPut = 4,
  kDelete = 5,
  kPatch = 6,
  kOptions = 7,
};
/// As in a request line; NUL-terminated.
[[nodiscard]] const char* MethodName(HttpMethod method);

struct Header {
  std::string name;  // with its case as given
  std::string value;
  friend bool operator==(const Header&, const Header&) = default;
};

inline constexpr std::string_view kDefaultScope = "https://www.googleapis.com/auth/cloud-platform";

/// An access token of an account.
struct OAuthToken {
  std::string service_account_email;
  std::string scope;  // empty: kDefaultScope
  friend bool operator==(const OAuthToken&, const OAuthToken&) = default;
};

/// An identity token of an account.
struct OidcToken {
  std::string service_account_email;
  std::string audience;  // empty: the URL of the request
  friend bool operator==(const OidcToken&, const OidcToken&) = default;
};

using Token = std::variant<std::monostate, OAuthToken, OidcToken>;

/// Empty without a token.
[[nodiscard]] std::string_view AccountOfToken(const Token& token);

/// A part of an App Engine application; empty members mean the default.
struct AppEngineRouting {
  std::string service;
  std::string version;
  std::string instance;
  std::string host;  // output only; derived from the rest and the queue's location
  friend bool operator==(const AppEngineRouting&, const AppEngineRouting&) = default;

  [[nodiscard]] bool names_nothing() const {
    return service.empty() && version.empty() && instance.empty();
  }
};

/// The host under which Google serves that part of the location's application.
[[nodiscard]] std::string AppEngineHost(const LocationName& location,
                                        const AppEngineRouting& routing);

/// Numbered as in the API.
enum class UriScheme : std::uint8_t { kUnspecified = 0 /* HTTPS */, kHttp = 1, kHttps = 2 };
enum class UriEnforceMode : std::uint8_t {
  kUnspecified = 0,  // as kAlways
  kIfNotExists = 1,
  kAlways = 2,
};

/// Overrides parts of the tasks' URLs. Unset parts are the task's.
struct UriOverride {
  std::optional<UriScheme> scheme;
  std::optional<std::string> host;   // never empty
  std::optional<std::int64_t> port;  // zero: no explicit port
  std::optional<std::string> path;   // empty: see DispatchOptions
  std::optional<std::string> query;  // empty: as for path
  UriEnforceMode mode = UriEnforceMode::kUnspecified;
  friend bool operator==(const UriOverride&, const UriOverride&) = default;
};

/// Overrides for all HTTP tasks of a queue.
struct HttpTarget {
  UriOverride uri;
  std::optional<HttpMethod> method;
  std::vector<Header> headers;  // in the order given; an empty one is an override without header
  Token token;
  friend bool operator==(const HttpTarget&, const HttpTarget&) = default;
};

/// A queue's overrides of its tasks' targets. Most queues have none, and store a null pointer.
class QueueTargets {
 public:
  struct Settings {
    HttpTarget http;
    AppEngineRouting app_engine;
    /// The client set an HTTP target without fields. Only when nothing else is set.
    bool has_empty_http = false;
    friend bool operator==(const Settings&, const Settings&) = default;
  };

  QueueTargets() = default;
  explicit QueueTargets(Settings settings) {
    if (settings == Settings{}) return;
    settings_ = std::make_shared<const Settings>(std::move(settings));
  }

  [[nodiscard]] bool empty() const { return settings_ == nullptr; }
  [[nodiscard]] const HttpTarget& http() const { return get().http; }
  /// If it names nothing, the tasks' own routing applies.
  [[nodiscard]] const AppEngineRouting& app_engine() const { return get().app_engine; }
  [[nodiscard]] const Settings& get() const;

  friend bool operator==(const QueueTargets& a, const QueueTargets& b) {
    return a.settings_ == b.settings_ || a.get() == b.get();
  }

 private:
  std::shared_ptr<const Settings> settings_;  // null: nothing set
};

/// Changes to QueueTargets. An unset outer optional leaves a part unchanged, an unset inner one
/// clears it.
struct TargetPatch {
  template <typename T>
  using Change = std::optional<std::optional<T>>;

  Change<UriScheme> scheme;
  Change<std::string> host;
  Change<std::int64_t> port;
  Change<std::string> path;
  Change<std::string> query;
  std::optional<UriEnforceMode> mode;
  Change<HttpMethod> method;
  std::optional<std::vector<Header>> headers;
  // An empty string clears the part, and a token without parts is removed. Setting a part of one
  // kind of token replaces a token of the other kind.
  std::optional<std::string> oauth_email;
  std::optional<std::string> oauth_scope;
  std::optional<std::string> oidc_email;
  std::optional<std::string> oidc_audience;
  // An empty string clears the part.
  std::optional<std::string> service;
  std::optional<std::string> version;
  std::optional<std::string> instance;
  /// Set if the HTTP target is replaced as a whole: whether the new one is present.
  std::optional<bool> has_http;
};

}  // namespace sluice::core
