// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/target.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "sluice/status.h"

namespace sluice::core {

namespace {

// The region IDs in the hosts of App Engine.
constexpr std::array<std::pair<std::string_view, std::string_view>, 27> kRegionCodes{{
    {"asia-east1", "de"},
    {"asia-east2", "df"},
    {"asia-northeast1", "an"},
    {"asia-northeast2", "dt"},
    {"asia-northeast3", "du"},
    {"asia-south1", "el"},
    {"asia-south2", "em"},
    {"asia-southeast1", "as"},
    {"asia-southeast2", "et"},
    {"australia-southeast1", "ts"},
    {"australia-southeast2", "km"},
    {"europe-central2", "lm"},
    {"europe-north1", "lz"},
    {"europe-west1", "ew"},
    {"europe-west2", "nw"},
    {"europe-west3", "ey"},
    {"europe-west4", "ez"},
    {"europe-west6", "oa"},
    {"northamerica-northeast1", "nn"},
    {"southamerica-east1", "rj"},
    {"us-central1", "uc"},
    {"us-east1", "ue"},
    {"us-east4", "uk"},
    {"us-west1", "uw"},
    {"us-west2", "wl"},
    {"us-west3", "wm"},
    {"us-west4", "wn"},
}};

/// The location itself if it is not such a region.
std::string_view RegionCode(std::string_view location) {
  const auto* const found =
      std::ranges::find(kRegionCodes, location, [](const auto& region) { return region.first; });
  return found == kRegionCodes.end() ? location : found->second;
}

}  // namespace

const char* MethodName(HttpMethod method) {
  switch (method) {
    case HttpMethod::kPost:
      return "POST";
    case HttpMethod::kGet:
      return "GET";
    case HttpMethod::kHead:
      return "HEAD";
    case HttpMethod::kPut:
      return "PUT";
    case HttpMethod::kDelete:
      return "DELETE";
    case HttpMethod::kPatch:
      return "PATCH";
    case HttpMethod::kOptions:
      return "OPTIONS";
  }
  CheckFailed(__FILE__, __LINE__, "method", "not one of the seven");
}

std::string_view AccountOfToken(const Token& token) {
  if (const auto* oauth = std::get_if<OAuthToken>(&token)) return oauth->service_account_email;
  if (const auto* oidc = std::get_if<OidcToken>(&token)) return oidc->service_account_email;
  return {};
}

std::string AppEngineHost(const LocationName& location, const AppEngineRouting& routing) {
  std::string host;
  for (const std::string_view part :
       {std::string_view(routing.instance), std::string_view(routing.version),
        std::string_view(routing.service)}) {
    if (!part.empty()) host.append(part).append(".");
  }
  // The host of a domain-scoped project, `example.com:id`, has the domain behind the id.
  const std::string_view project = location.project;
  const std::size_t colon = project.find(':');
  if (colon == std::string_view::npos) {
    host.append(project);
  } else {
    host.append(project.substr(colon + 1)).append(".").append(project.substr(0, colon));
  }
  return host.append(".").append(RegionCode(location.location)).append(".r.appspot.com");
}

const QueueTargets::Settings& QueueTargets::get() const {
  static const Settings kNone;
  return settings_ != nullptr ? *settings_ : kNone;
}

}  // namespace sluice::core
