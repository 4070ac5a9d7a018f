// SPDX-License-Identifier: Apache-2.0
#include "console/pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "console/files.h"
#include "net/gzip.h"
#include "sluice/status.h"

namespace sluice::console {
namespace {

using net::HttpRequest;
using net::HttpResponse;

constexpr std::string_view kSettingsPath = "/ui/settings.json";
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
    "img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

bool HasHeader(const HttpRequest& request, std::string_view name, std::string_view part) {
  const std::string* const value = request.FindHeader(name);
  return value != nullptr && value->find(part) != std::string::npos;
}

/// `target` is relative, because a proxy may serve the pages below a path prefix.
HttpResponse Redirect(int status, std::string_view target) {
  HttpResponse response;
  response.status = status;
  response.content_type = "text/plain";
  response.headers = {{"Location", std::string(target)}, {"Vary", "Accept"}};
  return response;
}

HttpResponse FileResponse(const File& file, const HttpRequest& request) {
  HttpResponse response;
  response.content_type = std::string(file.content_type);
  // Browsers revalidate each time and get 304, so that no page mixes files of two versions.
  response.headers = {
      {"ETag", std::string(file.etag)},      {"Cache-Control", "no-cache"},
      {"Vary", "Accept-Encoding"},           {"Content-Security-Policy", std::string(kPolicy)},
      {"X-Content-Type-Options", "nosniff"}, {"Referrer-Policy", "no-referrer"}};
  if (HasHeader(request, "If-None-Match", file.etag)) {
    response.status = 304;
    return response;
  }
  if (HasHeader(request, "Accept-Encoding", "gzip")) {
    response.headers.push_back({"Content-Encoding", "gzip"});
    response.body = std::string(file.gzip);
    return response;
  }
  const net::GunzipResult result = net::Gunzip(file.gzip, file.bytes, &response.body);
  SLUICE_CHECK(result == net::GunzipResult::kDone, "the build has packed the file");
  return response;
}

}  // namespace

bool Pages::IsBrowser(const HttpRequest& request) {
  return HasHeader(request, "Accept", "text/html");
}

HttpResponse Pages::RedirectToPages() { return Redirect(302, "ui/"); }

HttpResponse Pages::Settings() const {
  HttpResponse response;
  response.headers = {{"Cache-Control", "no-store"}};
  response.body =
      fmt::format(R"({{"version": "{}", "is_read_only": {}}})", version_, is_read_only_);
  return response;
}

HttpResponse Pages::Respond(const HttpRequest& request) const {
  if (request.method != "GET" && request.method != "HEAD") {
    HttpResponse response = net::ErrorResponse(405, "the pages accept only GET and HEAD");
    response.headers.push_back({"Allow", "GET, HEAD"});
    return response;
  }
  if (request.path == "/ui") return Redirect(301, "ui/");
  if (request.path == kSettingsPath) return Settings();
  const auto files = Files();
  const auto file = std::find_if(files.begin(), files.end(),
                                 [&](const File& each) { return each.path == request.path; });
  if (file == files.end()) return net::ErrorResponse(404, "there is no such page");
  return FileResponse(*file, request);
}

}  // namespace sluice::console
