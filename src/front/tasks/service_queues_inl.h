// SPDX-License-Identifier: Apache-2.0
#pragma once

// The queue methods of the task service; included by service_versions.cc only.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "api/errors.h"
#include "api/field_mask.h"
#include "core/tasks/commands/google_rules.h"
#include "core/tasks/commands/target_config.h"
#include "core/tasks/flows/queue_options.h"
#include "front/access/hidden_credentials.h"
#include "front/access/order_question.h"
#include "front/tasks/engine_call.h"
#include "front/tasks/methods.h"
#include "front/tasks/names.h"
#include "front/tasks/queue_codec.h"
#include "front/tasks/service.h"
#include "front/tasks/service_policy_inl.h"

namespace sluice::front {
namespace internal {

/// The fields of a queue that a response includes.
struct ShownFields {
  api::FieldSelection mask;
  bool has_stats = false;  // only if the mask names them
};

/// Errors: INVALID_ARGUMENT for an unknown path.
template <typename Api, typename Request>
StatusOr<ShownFields> DecodeReadMask(const Request& request) {
  ShownFields shown;
  if constexpr (requires { request.read_mask(); }) {
    SLUICE_ASSIGN_OR_RETURN(
        shown.mask,
        api::FieldSelection::Resolve(request.read_mask(), *Api::Queue::descriptor(), "read_mask"));
    shown.has_stats = request.read_mask().paths_size() > 0 && shown.mask.Overlaps("stats");
  }
  return shown;
}

/// For a caller who may only create tasks. The other header overrides can be secrets.
template <typename Queue>
void EncodeOnlyOrder(const core::Queue& queue, Queue* out) {
  const auto options = core::ParseQueueOptions(queue.config.targets.http().headers);
  if (!options.ok() || !options->is_ordered) return;
  auto* const header = out->mutable_http_target()->add_header_overrides()->mutable_header();
  header->set_key(std::string(kFlowControlHeader));
  header->set_value("ordered");
}

template <typename Api>
StatusOr<engine::CreateQueue> DecodeCreateQueue(const typename Api::CreateQueueRequest& request,
                                                const Compatibility& compatibility) {
  SLUICE_ASSIGN_OR_RETURN(const LocationName parent, ReadLocationName(request.parent(), "parent"));
  if (!request.has_queue()) return api::AtField("queue", InvalidArgument("queue is required"));
  engine::CreateQueue command;
  SLUICE_ASSIGN_OR_RETURN(command.name, ReadQueueName(request.queue().name(), "queue.name"));
  if (command.name.location != parent) {
    return api::AtField("queue.name",
                        InvalidArgument("queue.name: the location of the request (\"{}\") "
                                        "is not the location in the queue's name (\"{}\")",
                                        request.parent(), request.queue().name()));
  }
  SLUICE_ASSIGN_OR_RETURN(command.settings,
                          DecodeQueueSettings(request.queue(), {}, compatibility));
  return command;
}

/// REST converts paths to snake_case, so capitals can only come from a gRPC client.
inline Status CheckSnakeCase(const google::protobuf::FieldMask& mask) {
  for (const std::string& path : mask.paths()) {
    if (std::ranges::none_of(path, absl::ascii_isupper)) continue;
    return api::AtField(
        "update_mask",
        InvalidArgument("update_mask: \"{}\" must be in snake_case over gRPC", path));
  }
  return absl::OkStatus();
}

/// Validates the HTTP target of `queue` as if it replaced the stored one.
template <typename Queue>
Status CheckWholeHttpTarget(const Queue& queue, const QueueName& name) {
  Queue target_only;
  *target_only.mutable_http_target() = queue.http_target();
  const Compatibility strict(true);
  const std::string owner = fmt::format("queue {}", name.ToString());
  SLUICE_ASSIGN_OR_RETURN(const auto patch, DecodeQueueTargets(target_only, {}, strict));
  SLUICE_RETURN_IF_ERROR(core::MergeTargets(owner, name.location, {}, *patch).status());
  return core::CheckTargetsAsGoogle(owner, *patch, strict);
}

template <typename Api>
StatusOr<engine::UpdateQueue> DecodeUpdateQueue(const typename Api::UpdateQueueRequest& request,
                                                const Compatibility& compatibility) {
  if (!request.has_queue()) return api::AtField("queue", InvalidArgument("queue is required"));
  engine::UpdateQueue command;
  SLUICE_ASSIGN_OR_RETURN(command.name, ReadQueueName(request.queue().name(), "queue.name"));
  SLUICE_ASSIGN_OR_RETURN(const api::FieldSelection selection,
                          api::FieldSelection::Resolve(request.update_mask(),
                                                       *Api::Queue::descriptor(), "update_mask"));
  SLUICE_RETURN_IF_ERROR(
      compatibility.Refuse("camel-case-mask", CheckSnakeCase(request.update_mask())));
  const bool changes_nothing =
      request.has_update_mask() && request.update_mask().paths().empty() &&
      compatibility.Follow("empty-mask", "an update_mask without paths would change nothing");
  if (request.queue().has_http_target() &&
      (changes_nothing || !selection.Includes("http_target"))) {
    SLUICE_RETURN_IF_ERROR(compatibility.Refuse(
        "target-outside-mask", CheckWholeHttpTarget(request.queue(), command.name)));
  }
  if (changes_nothing) return command;
  SLUICE_ASSIGN_OR_RETURN(command.patch,
                          DecodeQueueSettings(request.queue(), selection, compatibility));
  return command;
}

}  // namespace internal

template <typename Api>
void TasksService<Api>::ShowQueue(const Context& context, const core::Queue& queue,
                                  typename Api::Queue* out) const {
  EncodeQueue(queue, out);
  if (!flow_.MayReadCredentials(*context.call, "cloudtasks.queues.update", out->name(),
                                queue.policy.bytes, compatibility_))
    HideCredentialsOfQueue(out);
}

template <typename Api>
void TasksService<Api>::SubmitForQueue(const Context& context, engine::Command command,
                                       typename Api::Queue& response) {
  SubmitCommand(*engine_, flow_, context, std::move(command), kQueueType,
                [this, &response](const Context& last_context, engine::Result& result) {
                  ShowQueue(last_context, Expect<core::Queue>(result), &response);
                  flow_.End(last_context, absl::OkStatus());
                });
}

template <typename Api>
template <typename Command, typename Request>
void TasksService<Api>::QueueCall(const Method& method, Request& request,
                                  typename Api::Queue& response, Call& call) {
  flow_.Begin(method, request.name(), call, [this, &request, &response](const Context& context) {
    StatusOr<QueueName> name = ReadQueueName(request.name(), "name");
    if (!name.ok()) return flow_.End(context, name.status());
    SubmitForQueue(context, Command{*std::move(name)}, response);
  });
}

template <typename Api>
template <typename Then>
void TasksService<Api>::WithStats(const Context& context, bool is_wanted,
                                  std::vector<QueueName> queues, Then then) {
  if (!is_wanted || queues.empty()) return then(context, std::vector<engine::NamedStats>());
  SubmitCommand(
      *engine_, flow_, context, engine::CollectStats{std::move(queues)}, kQueueType,
      [then = std::move(then)](const Context& next_context, engine::Result& result) mutable {
        then(next_context, std::move(Expect<std::vector<engine::NamedStats>>(result)));
      });
}

template <typename Api>
template <typename Then>
void TasksService<Api>::WithTargets(const Context& context, QueueName queue, Then then) {
  using Targets = StatusOr<core::QueueTargets>;
  QueueTargetCache& cache = access_->queue_targets();
  std::uint64_t epoch = 0;
  if (std::optional<core::QueueTargets> cached = cache.Find(context.resource, &epoch)) {
    return then(context, Targets(*std::move(cached)));
  }
  engine_->Submit(engine::GetQueue{std::move(queue)},
                  [&cache, context, epoch, then = std::move(then)](engine::Reply reply) mutable {
                    if (!reply.ok()) {
                      return then(context, Targets(WithResourceInfo(reply.status(), kQueueType,
                                                                    context.resource)));
                    }
                    const core::QueueTargets& targets = Expect<core::Queue>(*reply).config.targets;
                    cache.Put(context.resource, targets, epoch);
                    then(context, Targets(targets));
                  });
}

template <typename Api>
void TasksService<Api>::GetQueue(typename Api::GetQueueRequest& request,
                                 typename Api::Queue& response, Call& call) {
  flow_.Begin(
      kTasksMethods<Api>[kGetQueue], request.name(), call,
      [this, &request, &response](const Context& context) {
        StatusOr<QueueName> name = ReadQueueName(request.name(), "name");
        if (!name.ok()) return flow_.End(context, name.status());
        StatusOr<internal::ShownFields> shown = internal::DecodeReadMask<Api>(request);
        if (!shown.ok()) return flow_.End(context, shown.status());
        auto show = [this, &response, shown = *std::move(shown)](const Context& next_context,
                                                                 engine::Result& result) {
          const auto& queue = Expect<core::Queue>(result);
          if (IsOrderQuestion(*next_context.method->rule, next_context.call->request()) &&
              !flow_.IsHeld(next_context, "cloudtasks.queues.get", internal::StoredPolicy(queue))) {
            internal::EncodeOnlyOrder(queue, &response);
            return flow_.End(next_context, absl::OkStatus());
          }
          ShowQueue(next_context, queue, &response);
          WithStats(
              next_context, shown.has_stats, {queue.name},
              [this, &response, mask = shown.mask](const Context& last_context, const auto& stats) {
                if (!stats.empty()) EncodeQueueStats(stats.front().stats, &response);
                mask.Trim(&response);
                flow_.End(last_context, absl::OkStatus());
              });
        };
        SubmitCommand(*engine_, flow_, context, engine::GetQueue{*std::move(name)}, kQueueType,
                      std::move(show));
      });
}

template <typename Api>
void TasksService<Api>::PurgeQueue(typename Api::PurgeQueueRequest& request,
                                   typename Api::Queue& response, Call& call) {
  QueueCall<engine::PurgeQueue>(kTasksMethods<Api>[kPurgeQueue], request, response, call);
}

template <typename Api>
void TasksService<Api>::PauseQueue(typename Api::PauseQueueRequest& request,
                                   typename Api::Queue& response, Call& call) {
  QueueCall<engine::PauseQueue>(kTasksMethods<Api>[kPauseQueue], request, response, call);
}

template <typename Api>
void TasksService<Api>::ResumeQueue(typename Api::ResumeQueueRequest& request,
                                    typename Api::Queue& response, Call& call) {
  QueueCall<engine::ResumeQueue>(kTasksMethods<Api>[kResumeQueue], request, response, call);
}

template <typename Api>
void TasksService<Api>::CreateQueue(typename Api::CreateQueueRequest& request,
                                    typename Api::Queue& response, Call& call) {
  flow_.Begin(
      kTasksMethods<Api>[kCreateQueue], request.parent(), call,
      [this, &request, &response](const Context& context) {
        StatusOr<engine::CreateQueue> command =
            internal::DecodeCreateQueue<Api>(request, compatibility_);
        if (!command.ok()) return flow_.End(context, command.status());
        auto& patch = command->settings.targets;
        Status status = accounts_.Check(context, patch.get());
        if (status.ok()) status = accounts_.CheckQueueChange(context, command->name, {}, &patch);
        if (!status.ok()) return flow_.End(context, std::move(status));
        core::QueueTopics topics = NewTopics(command->name, {}, patch.get());
        std::string queue = command->name.ToString();
        auto submit = [this, &request, &response,
                       create = *std::move(command)](const Context& next_context) mutable {
          SubmitCommand(
              *engine_, flow_, next_context, std::move(create),
              [&request](absl::StatusCode) { return Subject{kQueueType, request.queue().name()}; },
              [this, &response](const Context& last_context, engine::Result& result) {
                ShowQueue(last_context, Expect<core::Queue>(result), &response);
                flow_.End(last_context, absl::OkStatus());
              });
        };
        flow_.IfMayPublish(context, std::move(queue), std::move(topics), std::move(submit));
      });
}

template <typename Api>
void TasksService<Api>::UpdateQueue(typename Api::UpdateQueueRequest& request,
                                    typename Api::Queue& response, Call& call) {
  const auto work = [this, &request, &response](const Context& context) {
    StatusOr<engine::UpdateQueue> command =
        internal::DecodeUpdateQueue<Api>(request, compatibility_);
    if (!command.ok()) return flow_.End(context, command.status());
    if (Status status = accounts_.Check(context, command->patch.targets.get()); !status.ok()) {
      return flow_.End(context, std::move(status));
    }
    const core::TargetPatch* const patch = command->patch.targets.get();
    const bool checks_topic = access_ != nullptr && !NewTopics(command->name, {}, patch).empty();
    if (!checks_topic && (!SetsUriOrToken(patch) || !accounts_.IsRestricted(context))) {
      return SubmitForQueue(context, *std::move(command), response);
    }
    QueueName queue = command->name;
    auto check_and_submit = [this, &response, update = *std::move(command)](
                                const Context& next_context,
                                StatusOr<core::QueueTargets> present) mutable {
      if (absl::IsNotFound(present.status())) present = core::QueueTargets();  // it is created
      if (!present.ok()) return flow_.End(next_context, present.status());
      Status status =
          accounts_.CheckQueueChange(next_context, update.name, *present, &update.patch.targets);
      if (!status.ok()) return flow_.End(next_context, std::move(status));
      core::QueueTopics topics = NewTopics(update.name, *present, update.patch.targets.get());
      std::string name = update.name.ToString();
      flow_.IfMayPublish(
          next_context, std::move(name), std::move(topics),
          [this, &response, update = std::move(update)](const Context& last_context) mutable {
            SubmitForQueue(last_context, std::move(update), response);
          });
    };
    WithTargets(context, std::move(queue), std::move(check_and_submit));
  };
  flow_.Begin(kTasksMethods<Api>[kUpdateQueue], request.queue().name(), call, work);
}

template <typename Api>
void TasksService<Api>::DeleteQueue(typename Api::DeleteQueueRequest& request,
                                    google::protobuf::Empty& /*response*/, Call& call) {
  flow_.Begin(kTasksMethods<Api>[kDeleteQueue], request.name(), call,
              [this, &request](const Context& context) {
                StatusOr<QueueName> name = ReadQueueName(request.name(), "name");
                if (!name.ok()) return flow_.End(context, name.status());
                SubmitCommand(*engine_, flow_, context, engine::DeleteQueue{*std::move(name)},
                              kQueueType, [this](const Context& last_context, engine::Result&) {
                                flow_.End(last_context, absl::OkStatus());
                              });
              });
}

}  // namespace sluice::front
