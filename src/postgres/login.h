// SPDX-License-Identifier: Apache-2.0
#pragma once

// Connects and authenticates to a PostgreSQL server that accepts writes.
//
// Threading: any thread; both functions block.

#include <memory>
#include <string>
#include <string_view>

#include "postgres/library.h"
#include "sluice/status.h"

namespace sluice::postgres {

struct Login {
  std::string url;  // for libpq, without a password
  /// Read for each connection, so that the password can be rotated. Empty: there is none.
  std::string password_file;
  /// The settings for these two, which errors name.
  std::string_view url_key = "journal";
  std::string_view password_key = "journal_password_file";
};

/// Checks the URL and the files without connecting.
/// Errors: INVALID_ARGUMENT; FAILED_PRECONDITION if libpq is missing.
Status CheckLogin(const Login& login);

/// Tries each host of the URL once. Requires: CheckLogin has succeeded.
/// Errors: INVALID_ARGUMENT or FAILED_PRECONDITION if the operator must act, else UNAVAILABLE.
StatusOr<std::unique_ptr<PGconn, Release>> LogIn(const Login& login);

/// A message of libpq on one line.
[[nodiscard]] std::string OneLine(std::string_view message);

}  // namespace sluice::postgres
