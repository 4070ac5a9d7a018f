// SPDX-License-Identifier: Apache-2.0
#include "postgres/library.h"

#include "env/posix/on_demand.h"

namespace sluice::postgres {
namespace {

const env::SharedLibrary& Library() {
  static const env::SharedLibrary kLibrary("libpq.so.5",
                                           "PostgreSQL needs libpq (in Debian: libpq5)");
  return kLibrary;
}

}  // namespace

Status LoadLibrary() { return Library().status(); }

}  // namespace sluice::postgres

#define FORWARD(name, count) SLUICE_FORWARD(sluice::postgres::Library(), name, count)

extern "C" {

FORWARD(PQbackendPID, 1)
FORWARD(PQclear, 1)
FORWARD(PQconnectdbParams, 3)
FORWARD(PQconnectionNeedsPassword, 1)
FORWARD(PQconninfoFree, 1)
FORWARD(PQconninfoParse, 2)
FORWARD(PQconsumeInput, 1)
FORWARD(PQerrorMessage, 1)
FORWARD(PQescapeLiteral, 3)
FORWARD(PQfinish, 1)
FORWARD(PQflush, 1)
FORWARD(PQfreemem, 1)
FORWARD(PQgetlength, 3)
FORWARD(PQgetResult, 1)
FORWARD(PQgetvalue, 3)
FORWARD(PQhost, 1)
FORWARD(PQisBusy, 1)
FORWARD(PQnfields, 1)
FORWARD(PQnotifies, 1)
FORWARD(PQntuples, 1)
FORWARD(PQresultErrorField, 2)
FORWARD(PQresultErrorMessage, 1)
FORWARD(PQresultStatus, 1)
FORWARD(PQsendQuery, 2)
FORWARD(PQsendQueryParams, 8)
FORWARD(PQsetnonblocking, 2)
FORWARD(PQsetNoticeReceiver, 3)
FORWARD(PQsocket, 1)
FORWARD(PQsslInUse, 1)
FORWARD(PQstatus, 1)

}  // extern "C"

#undef FORWARD
