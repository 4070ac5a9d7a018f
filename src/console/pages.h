// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serves the web pages for operators under /ui/. They are static files, which call the public API
// and the admin API from the browser, so that nothing here has access to data.
//
// The content security policy allows scripts, styles and calls of this server only, and no markup
// built from strings.
//
// Threading: immutable; any thread. Ownership: none. Failure: unknown paths get 404.

#include <string_view>

#include "net/http.h"

namespace sluice::console {

class Pages {
 public:
  /// `version` is shown on the pages. Read-only pages offer no actions.
  Pages(std::string_view version, bool is_read_only)
      : version_(version), is_read_only_(is_read_only) {}

  [[nodiscard]] static bool Owns(std::string_view path) {
    return path == "/ui" || path.starts_with("/ui/");
  }
  /// Whether the client is a browser that opens a page, and not a program.
  [[nodiscard]] static bool IsBrowser(const net::HttpRequest& request);
  [[nodiscard]] static net::HttpResponse RedirectToPages();

  [[nodiscard]] net::HttpResponse Respond(const net::HttpRequest& request) const;

 private:
  [[nodiscard]] net::HttpResponse Settings() const;

  const std::string_view version_;
  const bool is_read_only_;
};

}  // namespace sluice::console
