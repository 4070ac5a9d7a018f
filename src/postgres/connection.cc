// SPDX-License-Identifier: Apache-2.0
#include "postgres/connection.h"

#include <poll.h>

#include <array>
#include <cstddef>
#include <iomanip>
#include <sstream>

#include "base/codec.h"
#include "base/server_address.h"
#include "base/value_text.h"
#include "sluice/env/system.h"

namespace sluice::postgres {
namespace {

constexpr int kBinaryFormat = 1;
constexpr int kCancelCheckMs = 100;

std::uint64_t BigEndian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const char byte : bytes) value = value << 8U | static_cast<unsigned char>(byte);
  return value;
}

std::string_view FieldOf(const PGresult* result, int field) {
  const char* text = PQresultErrorField(result, field);
  return text != nullptr ? text : "";
}

Status StatusOf(const PGresult* result) {
  const ExecStatusType type = PQresultStatus(result);
  if (type == PGRES_COMMAND_OK || type == PGRES_TUPLES_OK) return {};
  const std::string_view state = FieldOf(result, PG_DIAG_SQLSTATE);
  const std::string message =
      "PostgreSQL: " + OneLine(state.empty() ? PQresultErrorMessage(result)
                                             : FieldOf(result, PG_DIAG_MESSAGE_PRIMARY));
  using Code = absl::StatusCode;
  constexpr std::array<std::pair<std::string_view, Code>, 12> kCodes = {{
      {"42P01", Code::kNotFound},           // undefined_table
      {"42883", Code::kNotFound},           // undefined_function
      {"42P07", Code::kAlreadyExists},      // duplicate_table
      {"42710", Code::kAlreadyExists},      // duplicate_object
      {"23505", Code::kAlreadyExists},      // unique_violation, also in the catalog
      {"P0002", Code::kOutOfRange},         // no_data_found
      {"53100", Code::kResourceExhausted},  // disk_full
      {"42", Code::kFailedPrecondition},    // syntax error or access rule violation
      {"22", Code::kFailedPrecondition},    // data exception
      {"23", Code::kFailedPrecondition},    // integrity constraint violation
      {"P0", Code::kFailedPrecondition},    // raised by a trigger
      {"3F", Code::kFailedPrecondition},    // invalid schema name
  }};
  for (const auto& [prefix, code] : kCodes) {
    if (state.starts_with(prefix)) return {code, message};
  }
  return {Code::kUnavailable, message};
}

}  // namespace

std::string EncodeInt64(std::int64_t value) {
  std::string bytes;
  ByteWriter(&bytes).OrderedU64(static_cast<std::uint64_t>(value));  // big-endian
  return bytes;
}

std::string EncodeTextArray(const std::vector<std::string_view>& elements) {
  constexpr std::size_t kTextOid = 25;
  std::string bytes;
  ByteWriter out(&bytes);
  const auto write = [&out](std::size_t n) {
    out.U32(__builtin_bswap32(static_cast<std::uint32_t>(n)));
  };
  // Dimensions, flags, type, length, lower bound.
  for (const std::size_t n : std::array<std::size_t, 5>{1, 0, kTextOid, elements.size(), 1}) {
    write(n);
  }
  for (const std::string_view element : elements) {
    write(element.size());
    out.Raw(element);
  }
  return bytes;
}

std::string_view Row::Bytes(int column) const {
  const PGresult* result = result_.get();
  if (PQntuples(result) == 0 || column >= PQnfields(result)) return {};
  return {PQgetvalue(result, 0, column), static_cast<std::size_t>(PQgetlength(result, 0, column))};
}

std::int64_t Row::Int64(int column) const {
  return static_cast<std::int64_t>(BigEndian(Bytes(column)));
}

std::vector<std::string_view> Row::Elements(int column) const {
  constexpr std::size_t kHeaderBytes = 20;  // dimensions, flags, type, length, lower bound
  ByteReader reader(Bytes(column));
  reader.Raw(kHeaderBytes);
  std::vector<std::string_view> elements;
  while (reader.ok() && !reader.done()) {
    const std::string_view element = reader.Raw(BigEndian(reader.Raw(4)));
    if (reader.ok()) elements.push_back(element);
  }
  return elements;
}

StatusOr<std::unique_ptr<Connection>> Connection::Open(const Login& login, Duration timeout,
                                                       const std::atomic<bool>& is_cancelled) {
  SLUICE_ASSIGN_OR_RETURN(auto handle, LogIn(login));
  std::unique_ptr<Connection> self(new Connection(std::move(handle), timeout, is_cancelled));
  PQsetNoticeReceiver(self->connection_.get(), OnNotice, self.get());
  if (PQsetnonblocking(self->connection_.get(), 1) != 0) return self->Broken();
  return self;
}

void Connection::OnNotice(void* self, const PGresult* notice) {
  if (FieldOf(notice, PG_DIAG_SEVERITY_NONLOCALIZED) != "WARNING") return;
  static_cast<Connection*>(self)->warning_ = FieldOf(notice, PG_DIAG_MESSAGE_PRIMARY);
}

StatusOr<Row> Connection::Execute(const std::string& statement,
                                  std::initializer_list<std::string_view> parameters) {
  std::vector<const char*> values;
  std::vector<int> lengths;
  for (const std::string_view parameter : parameters) {
    values.push_back(parameter.empty() ? "" : parameter.data());  // a null pointer is NULL
    lengths.push_back(static_cast<int>(parameter.size()));
  }
  const std::vector<int> formats(values.size(), kBinaryFormat);
  if (PQsendQueryParams(connection_.get(), statement.c_str(), static_cast<int>(values.size()),
                        nullptr, values.data(), lengths.data(), formats.data(),
                        kBinaryFormat) == 0) {
    return Broken();
  }
  return Finish();
}

StatusOr<Row> Connection::QueryScript(const std::string& statements) {
  return PQsendQuery(connection_.get(), statements.c_str()) == 0 ? Broken() : Finish();
}

StatusOr<std::string> Connection::QuoteTextArray(const std::vector<std::string_view>& elements) {
  std::ostringstream list;
  const char* separator = "";
  for (const std::string_view element : elements) {
    list << std::exchange(separator, ",") << std::quoted(element);
  }
  const std::string array = fmt::format("{{{}}}", list.str());
  const std::unique_ptr<char, Release> quoted(
      PQescapeLiteral(connection_.get(), array.data(), array.size()));
  if (quoted == nullptr) return Broken();
  return fmt::format("{}::text[]", quoted.get());
}

bool Connection::IsQuiet() const {
  pollfd socket{PQsocket(connection_.get()), POLLIN, 0};
  return ::poll(&socket, 1, 0) <= 0;
}

StatusOr<Row> Connection::Finish() {
  warning_.clear();
  sqlstate_.clear();
  Status status;
  std::unique_ptr<PGresult, Release> last;
  while (true) {
    if (const Status exchanged = Exchange(); !exchanged.ok()) {
      return absl::IsUnavailable(status) ? status : exchanged;  // the server may have said why
    }
    std::unique_ptr<PGresult, Release> next(PQgetResult(connection_.get()));
    if (next == nullptr) break;
    if (status.ok()) sqlstate_ = FieldOf(next.get(), PG_DIAG_SQLSTATE);
    status.Update(StatusOf(next.get()));
    last = std::move(next);
  }
  SLUICE_RETURN_IF_ERROR(status);
  if (!warning_.empty()) return Unavailable("PostgreSQL: {}", warning_);
  return Row(std::move(last));
}

/// Sends and receives until PQgetResult would not block.
Status Connection::Exchange() {
  PGconn* const connection = connection_.get();
  env::MonotonicTime deadline = env::After(env::SteadyClock().Now(), timeout_);
  while (PQisBusy(connection) != 0) {
    const int has_unsent = PQflush(connection);
    if (has_unsent < 0) return Broken();
    if (PQisBusy(connection) == 0) break;  // flushing also reads
    if (is_cancelled_) return Unavailable("the connection to PostgreSQL is being closed");
    pollfd socket{PQsocket(connection), POLLIN, 0};
    if (has_unsent != 0) socket.events |= POLLOUT;
    const int ready = ::poll(&socket, 1, kCancelCheckMs);
    const env::MonotonicTime now = env::SteadyClock().Now();
    // Also without an event: the rest of a TLS record may wait in OpenSSL's buffer.
    if (PQconsumeInput(connection) == 0) return Broken();
    if (ready > 0) {
      deadline = env::After(now, timeout_);
    } else if (ready == 0 && now >= deadline) {
      return Unavailable(
          "PostgreSQL has not responded for {}: check the network, its disk and its synchronous "
          "replicas",
          DurationText(timeout_));
    }
  }
  return {};
}

bool Connection::TakeNotifications() {
  bool has_any = false;
  while (std::unique_ptr<PGnotify, Release>(PQnotifies(connection_.get())) != nullptr) {
    has_any = true;
  }
  return has_any;
}

Status Connection::AwaitInput(int wake_fd, Duration limit) {
  std::array<pollfd, 2> sources{{{PQsocket(connection_.get()), POLLIN, 0}, {wake_fd, POLLIN, 0}}};
  const auto limit_ms = absl::ToInt64Milliseconds(absl::Ceil(limit, absl::Milliseconds(1)));
  ::poll(sources.data(), sources.size(), static_cast<int>(limit_ms));
  return sources[0].revents != 0 && PQconsumeInput(connection_.get()) == 0 ? Broken() : Status();
}

bool Connection::IsRemotePlaintext() const {
  const std::string_view host = PQhost(connection_.get());
  const bool is_unix_socket = host.starts_with('/') || host.starts_with('@');
  return PQsslInUse(connection_.get()) == 0 && !is_unix_socket && !IsLoopbackHost(host);
}

Status Connection::Broken() const {
  return Unavailable("the connection to PostgreSQL is lost: {}",
                     OneLine(PQerrorMessage(connection_.get())));
}

}  // namespace sluice::postgres
