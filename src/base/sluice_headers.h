// SPDX-License-Identifier: Apache-2.0
#pragma once

// The headers through which clients use Sluice's extensions of Cloud Tasks
// (keys.md, history.md, results.md and signatures.md in docs/reference).

#include <array>
#include <cstddef>
#include <string_view>

namespace sluice {

// Headers of a task.
inline constexpr std::string_view kKeyHeader = "Sluice-Key";
inline constexpr std::string_view kKeyLimitsHeader = "Sluice-Key-Limits";
inline constexpr std::string_view kReferenceHeader = "Sluice-Reference";
// Header overrides of a queue.
inline constexpr std::string_view kFlowControlHeader = "Sluice-Flow-Control";
inline constexpr std::string_view kQueueOptionsHeader = "Sluice-Queue";

// A header of a task, or a header override.
inline constexpr std::string_view kSignHeader = "Sluice-Sign";

/// The header overrides that are settings of a queue.
inline constexpr std::array kQueueSettingHeaders = {kFlowControlHeader, kQueueOptionsHeader,
                                                    kSignHeader};

/// All of the above. Any other name that begins with `Sluice-` is probably a mistake.
inline constexpr std::array kSluiceHeaders = {kKeyHeader,         kKeyLimitsHeader,
                                              kFlowControlHeader, kQueueOptionsHeader,
                                              kSignHeader,        kReferenceHeader};

/// Sluice sends it with a manual run of a job. Its value is the number of the run.
inline constexpr std::string_view kManualRunHeader = "X-Sluice-Manual-Run";

// Standard Webhooks defines these.
inline constexpr std::string_view kWebhookIdHeader = "webhook-id";
inline constexpr std::string_view kWebhookTimestampHeader = "webhook-timestamp";
inline constexpr std::string_view kWebhookSignatureHeader = "webhook-signature";
inline constexpr std::string_view kSecretPrefix = "whsec_";

inline constexpr std::size_t kFlowKeyBytesMax = 256;

}  // namespace sluice
