// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options `sink.*`, each declared once: its key, its setter, its minimum and its help. The
// builders of options.h validate against this table, and `sluice sink` and the bridge parse with
// it. Errors name an option by its key.
//
// Threading: the table is constant. Failure: INVALID_ARGUMENT.

#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

#include "base/option_row.h"
#include "service_location.h"
#include "sluice/sink/options.h"
#include "sluice/sink/sink_settings.h"
#include "sluice/sink/time_span.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink {

/// The options that were parsed so far.
struct SinkDraft {
  SinkDraft& set_guarantee(DeliveryGuarantee value) {
    guarantee = value;
    return *this;
  }
  [[nodiscard]] bool is_exactly_once() const {
    return guarantee == DeliveryGuarantee::kExactlyOnce;
  }
  /// Checks the ranges of the options, and that they are consistent with `service`.
  [[nodiscard]] StatusOr<SinkSettings> Build(const ServiceLocation& service) const;

  DeliveryGuarantee guarantee = DeliveryGuarantee::kAtLeastOnce;
  WriterOptions::Builder writer;
  StagedOptions::Builder staged;
};

template <typename Builder, typename Value>
using SetterOf = Builder& (Builder::*)(Value);

/// Identifies an option in code: `&WriterOptions::Builder::set_startup_guard`.
using OptionSetter =
    std::variant<SetterOf<SinkDraft, DeliveryGuarantee>, SetterOf<WriterOptions::Builder, int>,
                 SetterOf<WriterOptions::Builder, bool>, SetterOf<WriterOptions::Builder, TimeSpan>,
                 SetterOf<StagedOptions::Builder, int>, SetterOf<StagedOptions::Builder, bool>,
                 SetterOf<StagedOptions::Builder, std::int64_t>,
                 SetterOf<StagedOptions::Builder, TimeSpan>,
                 SetterOf<StagedOptions::Builder, ExpiredEnvelopePolicy>>;

[[nodiscard]] std::string_view KeyOf(const OptionSetter& setter);

/// These check a value against the minimum of its option.
[[nodiscard]] Status CheckRange(const OptionSetter& setter, std::int64_t value);
[[nodiscard]] Status CheckRange(const OptionSetter& setter, TimeSpan value);

/// How a program writes the values that have a unit.
struct ValueSyntax {
  StatusOr<Duration> (*parse_duration)(std::string_view);
  StatusOr<std::int64_t> (*parse_bytes)(std::string_view);
};

/// The table as rows that parse text. Values out of range are reported by SinkDraft::Build.
[[nodiscard]] std::vector<OptionRow<SinkDraft>> SinkOptionRows(ValueSyntax syntax);

}  // namespace sluice::sink
