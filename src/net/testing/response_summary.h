// SPDX-License-Identifier: Apache-2.0
#pragma once

// Puts everything that an HttpResponseReader has found into one line, for comparisons in tests.

#include <fmt/format.h>

#include <array>
#include <string>
#include <utility>

#include "net/client/http_response_reader.h"

namespace sluice::net::testing {

/// Returns a line such as `200 complete reusable A=b body=ok`.
inline std::string Summary(const HttpResponseReader& response) {
  constexpr std::array kProblems = {"",           " not-http",  " malformed",
                                    " long-head", " long-body", " cut-off"};
  std::string summary = std::to_string(response.status());
  summary += response.is_complete() ? " complete" : response.is_done() ? " abandoned" : " open";
  summary += kProblems.at(std::to_underlying(response.problem()));
  if (response.keeps_connection()) summary += " reusable";
  for (const HttpHeader& header : response.Headers())
    summary += fmt::format(" {}={}", header.name, header.value);
  if (!response.body().empty()) summary += " body=" + response.body();
  return summary;
}

}  // namespace sluice::net::testing
