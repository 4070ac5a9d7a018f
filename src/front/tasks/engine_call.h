// SPDX-License-Identifier: Apache-2.0
#pragma once

// Submits the command of a validated request to the engine, for all services.
//
// Threading: SubmitCommand runs on the thread of the caller, its callbacks on the engine's lane.

#include <string_view>
#include <utility>
#include <variant>

#include "engine/commands.h"
#include "engine/engine.h"
#include "front/call_flow.h"
#include "front/tasks/names.h"
#include "sluice/status.h"

namespace sluice::front {

/// The resource of an error, as named in the request.
struct Subject {
  std::string_view type;
  std::string_view name;
};

/// Returns the result of type `T`, which depends on the command (engine/commands.h).
template <typename T>
T& Expect(engine::Result& result) {
  T* value = std::get_if<T>(&result);
  SLUICE_CHECK(value != nullptr, "the result must have the type of the command");
  return *value;
}

/// Ends the call and returns true if the client has cancelled it.
inline bool EndIfCancelled(CallFlow& flow, const CallFlow::Context& context) {
  if (!context.call->IsCancelled()) return false;
  flow.End(context, Cancelled("{}: the client went away before the call was carried out",
                              context.method->name));
  return true;
}

inline void NoteChange(const engine::Result& result, CallChange* change) {
  change->removed += result.removed;
  if (const auto* queue = std::get_if<core::Queue>(&result))
    change->resource = queue->name.ToString();
  const auto* schema = std::get_if<core::Schema>(std::get_if<engine::MessageResult>(&result));
  if (schema != nullptr) change->resource = schema->name;
}

/// Submits a command unless the client has cancelled the call. An error ends the call and names the
/// resource `subject_of(code)`. After success, `then(context, result)` must end the call.
template <typename SubjectOf, typename Then>
void SubmitCommand(engine::Engine& engine, CallFlow& flow, const CallFlow::Context& context,
                   engine::Command command, SubjectOf subject_of, Then then) {
  if (EndIfCancelled(flow, context)) return;
  command.client = context.call->client_wait();
  engine.Submit(std::move(command), [&flow, context, subject_of = std::move(subject_of),
                                     then = std::move(then)](engine::Reply reply) mutable {
    if (!reply.ok()) {
      const Subject subject = subject_of(reply.status().code());
      return flow.End(context, WithResourceInfo(reply.status(), subject.type, subject.name));
    }
    if (context.method->is_administrative) NoteChange(*reply, &context.call->change());
    then(context, *reply);
  });
}

/// The same for commands whose errors always concern the resource of the call.
template <typename Then>
void SubmitCommand(engine::Engine& engine, CallFlow& flow, const CallFlow::Context& context,
                   engine::Command command, std::string_view type, Then then) {
  SubmitCommand(
      engine, flow, context, std::move(command),
      [type, name = context.resource](absl::StatusCode) { return Subject{type, name}; },
      std::move(then));
}

}  // namespace sluice::front
