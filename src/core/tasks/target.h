// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes where a task is sent, and which identity its request carries. A queue can override
// parts of its tasks' targets. The overrides apply when an attempt starts, so stored tasks do
// not change.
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
/// Returns the method as it appears in an HTTP request line, as a NUL-terminated string.
[[nodiscard]] const char* MethodName(HttpMethod method);

struct Header {
  std::string name;  // keeps the case in which it was given
  std::string value;
  friend bool operator==(const Header&, const Header&) = default;
};

inline constexpr std::string_view kDefaultScope = "https://www.googleapis.com/auth/cloud-platform";

/// Asks for an OAuth access token of a service account.
struct OAuthToken {
  std::string service_account_email;
  std::string scope;  // if empty, kDefaultScope is used
  friend bool operator==(const OAuthToken&, const OAuthToken&) = default;
};

/// Asks for an OIDC identity token of a service account.
struct OidcToken {
  std::string service_account_email;
  std::string audience;  // if empty, the URL of the request is used
  friend bool operator==(const OidcToken&, const OidcToken&) = default;
};

using Token = std::variant<std::monostate, OAuthToken, OidcToken>;

/// Returns the email address of the token's service account, or an empty string without a token.
[[nodiscard]] std::string_view AccountOfToken(const Token& token);

/// Selects a part of an App Engine application. An empty member selects the default.
struct AppEngineRouting {
  std::string service;
  std::string version;
  std::string instance;
  std::string host;  // output only; derived from the other members and the queue's location
  friend bool operator==(const AppEngineRouting&, const AppEngineRouting&) = default;

  [[nodiscard]] bool names_nothing() const {
    return service.empty() && version.empty() && instance.empty();
  }
};

/// Returns the host name under which Google serves the part of the application that
/// `routing` selects.
[[nodiscard]] std::string AppEngineHost(const LocationName& location,
                                        const AppEngineRouting& routing);

/// The values of these two enums are numbered as in the API.
enum class UriScheme : std::uint8_t { kUnspecified = 0 /* HTTPS */, kHttp = 1, kHttps = 2 };
enum class UriEnforceMode : std::uint8_t {
  kUnspecified = 0,  // behaves like kAlways
  kIfNotExists = 1,
  kAlways = 2,
};

/// Overrides parts of the URLs of a queue's tasks. Where a part is unset, each task keeps its own.
struct UriOverride {
  std::optional<UriScheme> scheme;
  std::optional<std::string> host;   // never empty
  std::optional<std::int64_t> port;  // zero removes the port from the URL
  /// An empty path or query clears that part of the task's URL if the dispatcher's option
  /// `empty_override_clears` is set. Otherwise it has no effect.
  std::optional<std::string> path;
  std::optional<std::string> query;
  UriEnforceMode mode = UriEnforceMode::kUnspecified;
  friend bool operator==(const UriOverride&, const UriOverride&) = default;
};

/// Overrides for all HTTP tasks of a queue.
struct HttpTarget {
  UriOverride uri;
  std::optional<HttpMethod> method;
  /// The header overrides, in the order given. An empty Header stands for an override in which the
  /// client set no header.
  std::vector<Header> headers;
  Token token;
  friend bool operator==(const HttpTarget&, const HttpTarget&) = default;
};

/// A queue's overrides of its tasks' targets. Most queues have none, and store a null pointer.
class QueueTargets {
 public:
  struct Settings {
    HttpTarget http;
    AppEngineRouting app_engine;
    /// Whether the client set an HTTP target that has no fields. It is only true if nothing else
    /// is set.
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
  /// Returns the routing override. If it names nothing, each task's own routing applies.
  [[nodiscard]] const AppEngineRouting& app_engine() const { return get().app_engine; }
  [[nodiscard]] const Settings& get() const;

  friend bool operator==(const QueueTargets& a, const QueueTargets& b) {
    return a.settings_ == b.settings_ || a.get() == b.get();
  }

 private:
  std::shared_ptr<const Settings> settings_;  // null if nothing is overridden
};

/// A set of changes to QueueTargets. In a Change, an unset outer optional leaves the part as it is,
/// and an unset inner optional clears the part.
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
  // In the next four members, an empty string clears that part of the token. A token with no parts
  // left is removed. Setting a part of one kind of token replaces a token of the other kind.
  std::optional<std::string> oauth_email;
  std::optional<std::string> oauth_scope;
  std::optional<std::string> oidc_email;
  std::optional<std::string> oidc_audience;
  // In the next three members, an empty string clears that part of the App Engine routing.
  std::optional<std::string> service;
  std::optional<std::string> version;
  std::optional<std::string> instance;
  /// Whether the queue has an HTTP target after the patch. It is only set if the patch replaces the
  /// HTTP target as a whole.
  std::optional<bool> has_http;
};

}  // namespace sluice::core
