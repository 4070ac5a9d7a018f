// SPDX-License-Identifier: Apache-2.0
#pragma once

// The one call that either of two permissions allows: the GetQueue with which a sink asks whether
// its queue is ordered (base/ordered_batch.h).
//
// Pure functions; any thread.

#include "access/call_rules.h"
#include "base/ordered_batch.h"
#include "google/protobuf/field_mask.pb.h"
#include "google/protobuf/message.h"

namespace sluice::front {

/// The permission that allows the question, besides that of GetQueue.
inline constexpr access::Permission kMayAskOrder("cloudtasks.tasks.create");

[[nodiscard]] inline bool MayBeOrderQuestion(const access::CallRule& rule) {
  return rule.method == "GetQueue";
}

[[nodiscard]] inline bool IsOrderQuestion(const access::CallRule& rule,
                                          const google::protobuf::Message* request) {
  if (!MayBeOrderQuestion(rule) || request == nullptr) return false;
  const auto* const field = request->GetDescriptor()->FindFieldByName("read_mask");
  if (field == nullptr) return false;
  google::protobuf::FieldMask mask;
  mask.CopyFrom(request->GetReflection()->GetMessage(*request, field));
  return mask.paths_size() == 1 && mask.paths(0) == kOrderQuestionMask;
}

}  // namespace sluice::front
