// SPDX-License-Identifier: Apache-2.0
#pragma once

// The value of the Date header, formatted once a second.
//
// Threading: one thread.

#include <string>
#include <string_view>

#include "sluice/env/monotonic_clock.h"

namespace sluice::net {

class HttpDate {
 public:
  /// Such as `Sun, 06 Nov 1994 08:49:37 GMT`. `now` is the loop's time.
  std::string_view At(env::MonotonicTime now);

 private:
  std::string text_;
  env::MonotonicTime next_ = env::MonotonicTime::min();  // when the text changes
};

}  // namespace sluice::net
