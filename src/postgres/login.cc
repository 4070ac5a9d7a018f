// SPDX-License-Identifier: Apache-2.0
#include "postgres/login.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <initializer_list>
#include <utility>
#include <vector>

#include "env/posix/file_system.h"
#include "env/text_file.h"

namespace sluice::postgres {
namespace {

constexpr std::uint64_t kPasswordBytesMax = 16 << 10;  // tokens of cloud providers are long

/// The URL overrides these.
constexpr std::array<std::pair<const char*, const char*>, 7> kDefaults = {{
    {"fallback_application_name", "sluice"},
    {"target_session_attrs", "read-write"},
    {"connect_timeout", "3"},  // for each host
    {"keepalives_idle", "5"},
    {"keepalives_interval", "1"},
    {"keepalives_count", "5"},
    {"tcp_user_timeout", "10000"},
}};

StatusOr<std::string> ReadPassword(const Login& login) {
  const std::string& path = login.password_file;
  if (path.empty()) return "";
  env::PosixFileSystem files;
  StatusOr<std::string> text = env::ReadTextFile(files, path, kPasswordBytesMax);
  if (!text.ok()) return InvalidArgument("{}: {}", login.password_key, Message(text.status()));
  text->erase(text->find_last_not_of("\r\n") + 1);
  if (text->empty() || text->find('\n') != std::string::npos) {
    return InvalidArgument("{}: {} must contain one line, the password", login.password_key, path);
  }
  return text;
}

bool IsOneOf(std::string_view text, std::initializer_list<std::string_view> choices) {
  return std::ranges::find(choices, text) != choices.end();
}

Status CheckParameter(std::string_view name, const std::string& value) {
  if (name == "sslmode" &&
      !IsOneOf(value, {"disable", "allow", "prefer", "require", "verify-ca", "verify-full"})) {
    return InvalidArgument(
        "sslmode={} is not disable, allow, prefer, require, verify-ca or verify-full", value);
  }
  // libpq may ignore a file that is missing, and then verifies less than was intended.
  if (IsOneOf(name, {"sslrootcert", "sslcert", "sslcrl"}) && value != "system") {
    const Status found = env::PosixFileSystem().Stat(value).status();
    if (!found.ok()) return InvalidArgument("{}: {}", name, Message(found));
  }
  return {};
}

/// Whether each host that was tried is read-only.
bool AreAllReadOnly(std::string_view message) {
  const auto count = [message](std::string_view phrase) {
    int found = 0;
    for (auto at = message.find(phrase); at != message.npos; at = message.find(phrase, at + 1)) {
      ++found;
    }
    return found;
  };
  const int read_only = count("session is read-only") + count("in hot standby mode");
  return read_only > 0 && read_only == count("connection to server") + count("translate host");
}

/// libpq has no error codes for a failed connection. A message that is not recognised, such as a
/// translated one, counts as transient, which only delays the same report.
Status ExplainFailure(const PGconn* connection, const Login& login) {
  const std::string message = OneLine(PQerrorMessage(connection));
  const auto mentions = [&message](std::initializer_list<std::string_view> phrases) {
    return std::ranges::any_of(phrases, [&](auto each) { return message.find(each) != each.npos; });
  };
  const std::string password_flag =
      absl::StrReplaceAll(std::string(login.password_key), {{"_", "-"}});
  const auto refuse = [&](std::string_view advice) {
    return FailedPrecondition("cannot connect to PostgreSQL: {}. {}", message,
                              fmt::format(fmt::runtime(advice), login.url_key, password_flag));
  };
  if (PQconnectionNeedsPassword(connection) != 0 || mentions({"authentication failed"})) {
    return refuse("Check the user in --{} and the password in --{}");
  }
  if (mentions({"certificate", "does not support SSL"})) {
    return refuse("Check the host, sslmode and sslrootcert in --{}");
  }
  if (mentions({"does not exist", "no such database", "pg_hba.conf", "permission denied"})) {
    return refuse("Create the database and the user that --{} names, and allow access");
  }
  if (mentions({"invalid port", "invalid integer", " value: \""})) return refuse("Check --{}");
  if (AreAllReadOnly(message)) {
    return Unavailable(
        "cannot connect to PostgreSQL: {}. This is a read-only replica: unless a failover is in "
        "progress, name the primary in --{}",
        message, login.url_key);
  }
  return Unavailable("cannot connect to PostgreSQL: {}", message);
}

}  // namespace

std::string OneLine(std::string_view message) {
  std::string line = absl::StrReplaceAll(std::string(message), {{"\n\t", ". "}, {"\n", "; "}});
  line.erase(line.find_last_not_of(".; ") + 1);
  absl::RemoveExtraAsciiWhitespace(&line);
  return line;
}

Status CheckLogin(const Login& login) {
  SLUICE_RETURN_IF_ERROR(ReadPassword(login).status());
  SLUICE_RETURN_IF_ERROR(LoadLibrary());
  char* error = nullptr;
  const std::unique_ptr<PQconninfoOption, Release> parameters(
      PQconninfoParse(login.url.c_str(), &error));
  const std::unique_ptr<char, Release> owned_error(error);
  if (parameters == nullptr) {
    return InvalidArgument("{}: {}", login.url_key,
                           OneLine(error != nullptr ? error : "out of memory"));
  }
  for (const PQconninfoOption* each = parameters.get(); each->keyword != nullptr; ++each) {
    const Status status =
        each->val == nullptr ? Status() : CheckParameter(each->keyword, each->val);
    if (!status.ok()) return InvalidArgument("{}: {}", login.url_key, Message(status));
  }
  return {};
}

StatusOr<std::unique_ptr<PGconn, Release>> LogIn(const Login& login) {
  SLUICE_ASSIGN_OR_RETURN(const std::string password, ReadPassword(login));
  std::vector<const char*> names;
  std::vector<const char*> values;
  for (const auto& [name, value] : kDefaults) {
    names.push_back(name);
    values.push_back(value);
  }
  names.insert(names.end(), {"dbname", "password", nullptr});  // an empty value is ignored
  values.insert(values.end(), {login.url.c_str(), password.c_str(), nullptr});
  std::unique_ptr<PGconn, Release> connection(
      PQconnectdbParams(names.data(), values.data(), /*expand_dbname=*/1));
  if (PQstatus(connection.get()) != CONNECTION_OK) return ExplainFailure(connection.get(), login);
  return connection;
}

}  // namespace sluice::postgres
