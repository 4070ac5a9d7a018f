// SPDX-License-Identifier: Apache-2.0
#pragma once

// A bearer token that another program maintains in a file, as secrets are mounted in containers.
// The file is read again every minute in which there are calls, and when the server refuses the
// token, so that a replaced token needs no restart.
//
// Threading: the thread of the HTTP client's loop. The file is read there: it is small and local.

#include <string>
#include <utility>

#include "sluice/gcp/credentials.h"
#include "token_provider.h"

namespace sluice::gcp {

class TokenOfFile final : public TokenProvider {
 public:
  explicit TokenOfFile(std::string path) : path_(std::move(path)) {}

  void Fetch(Done done) override {
    StatusOr<std::string> token = ReadTokenFile(path_);
    if (!token.ok()) return done(token.status());
    done(AccessToken{*std::move(token), absl::Minutes(1)});
  }

  [[nodiscard]] bool IsReplaced(std::string_view token) const override {
    const StatusOr<std::string> current = ReadTokenFile(path_);
    return current.ok() && *current != token;
  }

 private:
  const std::string path_;
};

}  // namespace sluice::gcp
