// SPDX-License-Identifier: Apache-2.0
#pragma once

// libpq, which is loaded on demand. A function that the linker misses needs a line in library.cc.
//
// Threading: as libpq.

#include <libpq-fe.h>

#include "sluice/status.h"

namespace sluice::postgres {

/// Must have succeeded before any function of libpq is called. Errors: FAILED_PRECONDITION.
Status LoadLibrary();

/// The deleter for libpq's objects.
struct Release {
  void operator()(PGconn* connection) const { PQfinish(connection); }
  void operator()(PGresult* result) const { PQclear(result); }
  void operator()(PQconninfoOption* options) const { PQconninfoFree(options); }
  void operator()(PGnotify* notification) const { PQfreemem(notification); }
  void operator()(char* text) const { PQfreemem(text); }
};

}  // namespace sluice::postgres
