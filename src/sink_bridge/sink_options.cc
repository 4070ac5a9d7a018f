// SPDX-License-Identifier: Apache-2.0
#include "sink_bridge/sink_options.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "sink/src/option_parsing.h"
#include "sink/src/service_location.h"
#include "sink/src/sink_option_table.h"
#include "sink_bridge/options.h"

namespace sluice::sink_bridge {
namespace {

struct Draft {
  SinkOptions result;
  sink::ServiceLocation service;
  sink::SinkDraft library;
};

std::vector<OptionRow<Draft>> SinkTable() {
  std::vector<OptionRow<Draft>> table = {
      Row("queue", StoreIn(sink::QueueDestination::Parse, &Draft::result, &SinkOptions::queue)),
      Row("client-metrics", StoreIn(sink::ParseBool, &Draft::result, &SinkOptions::counts_calls)),
  };
  sink::AppendRows(sink::ServiceLocationRows(), &Draft::service, &table);
  sink::AppendRows(sink::SinkOptionRows({.parse_duration = ParseNanoseconds,
                                         .parse_bytes = sink::ParseInteger<std::int64_t>}),
                   &Draft::library, &table);
  return table;
}

}  // namespace

StatusOr<SinkOptions> ParseSinkOptions(const OpenRequest& request) {
  Draft draft;
  SLUICE_RETURN_IF_ERROR(SetOptions(SinkTable(), request.options, &draft));
  SinkOptions& result = draft.result;
  SLUICE_ASSIGN_OR_RETURN(result.settings, draft.library.Build(draft.service));
  SLUICE_RETURN_IF_ERROR(sink::CheckSettings(result.settings, result.queue.has_value()));
  if (request.role == Role::kCommitter && !result.is_exactly_once()) {
    return InvalidArgument("only exactly-once delivery has a committer");
  }
  return std::move(result);
}

}  // namespace sluice::sink_bridge
