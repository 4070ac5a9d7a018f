// SPDX-License-Identifier: Apache-2.0
#include "engine/command_traits.h"

#include <utility>
#include <variant>

namespace sluice::engine {
namespace {

using enum DataEffect;
using enum IfInboxFull;

CommandTraits Creates(std::string name) {
  return {.effect = kNeedsSpace, .created_name = std::move(name)};
}

// A command without a row ends here. It would otherwise be converted to one of the variants.
CommandTraits Of(const auto& command) = delete;

// --- Tasks ---
CommandTraits Of(const CreateQueue& c) { return Creates(c.name.ToString()); }
// An update creates a queue that does not exist.
CommandTraits Of(const UpdateQueue& c) { return Creates(c.name.ToString()); }
CommandTraits Of(const GetQueue&) { return {kOnlyReads}; }
CommandTraits Of(const ListQueues&) { return {kOnlyReads}; }
CommandTraits Of(const DeleteQueue&) { return {kChanges}; }
CommandTraits Of(const PauseQueue&) { return {kChanges}; }
CommandTraits Of(const ResumeQueue&) { return {kChanges}; }
CommandTraits Of(const DisableQueue&) { return {kChanges}; }
CommandTraits Of(const PurgeQueue&) { return {kChanges}; }
CommandTraits Of(const SetAccessPolicy&) { return {kNeedsSpace}; }
CommandTraits Of(const CreateTask&) { return {kNeedsSpace}; }
CommandTraits Of(const CreateTasks&) { return {kNeedsSpace}; }
CommandTraits Of(const RecordOperation&) { return {kChanges}; }
CommandTraits Of(const GetOperation&) { return {kOnlyReads}; }
CommandTraits Of(const GetTask&) { return {kOnlyReads}; }
CommandTraits Of(const DeleteTask&) { return {kChanges}; }
CommandTraits Of(const EraseTasks&) { return {kChanges}; }
CommandTraits Of(const RunTask&) { return {kChanges}; }
CommandTraits Of(const ExpediteTask&) { return {kChanges}; }
CommandTraits Of(const AddTasks& c) { return {c.is_dry_run ? kOnlyReads : kNeedsSpace}; }
CommandTraits Of(const ReadHistory& c) { return {c.query.erases ? kChanges : kOnlyReads}; }
CommandTraits Of(const ExplainTask&) { return {kOnlyReads}; }
CommandTraits Of(const ListTasks&) { return {kOnlyReads}; }
CommandTraits Of(const ListKeys&) { return {kOnlyReads}; }
// A full disk must not keep an operator from pausing or erasing a key, or from replacing a secret.
CommandTraits Of(const UpdateKey&) { return {kChanges}; }
CommandTraits Of(const ForgetKey&) { return {kChanges}; }
CommandTraits Of(const ChangeKeyTasks&) { return {kChanges}; }
CommandTraits Of(const ScanKey&) { return {kOnlyReads}; }
CommandTraits Of(const ListCompletedTasks&) { return {kOnlyReads}; }
CommandTraits Of(const ListDeadLetters&) { return {kOnlyReads}; }
CommandTraits Of(const RedriveDeadLetters&) { return {kNeedsSpace}; }
CommandTraits Of(const DeleteDeadLetters&) { return {kChanges}; }
CommandTraits Of(const CollectStats&) { return {kOnlyReads}; }

// --- Messages ---
CommandTraits Of(const CreateTopic& c) { return Creates(c.name.ToString()); }
CommandTraits Of(const UpdateTopic&) { return {kNeedsSpace}; }
CommandTraits Of(const GetTopic&) { return {kOnlyReads}; }
CommandTraits Of(const ListTopics&) { return {kOnlyReads}; }
CommandTraits Of(const DeleteTopic&) { return {kChanges}; }
CommandTraits Of(const ListTopicSubscriptions&) { return {kOnlyReads}; }
CommandTraits Of(const ListTopicSnapshots&) { return {kOnlyReads}; }
CommandTraits Of(const Publish&) { return {kNeedsSpace}; }
CommandTraits Of(const CreateSubscription& c) { return Creates(c.name.ToString()); }
CommandTraits Of(const UpdateSubscription&) { return {kNeedsSpace}; }
CommandTraits Of(const GetSubscription&) { return {kOnlyReads}; }
CommandTraits Of(const ListSubscriptions&) { return {kOnlyReads}; }
CommandTraits Of(const DeleteSubscription&) { return {kChanges}; }
CommandTraits Of(const DetachSubscription&) { return {kChanges}; }
CommandTraits Of(const Pull&) { return {kOnlyReads, kUnavailable}; }
CommandTraits Of(const Acknowledge& c) {
  return {c.ids.empty() ? kOnlyReads : kChanges, kUnavailable};
}
CommandTraits Of(const ModifyAckDeadlines&) { return {kOnlyReads, kUnavailable}; }
CommandTraits Of(const ReturnMessages&) { return {kOnlyReads}; }
CommandTraits Of(const OpenStream&) { return {kOnlyReads, kUnavailable}; }
CommandTraits Of(const SetStreamLease&) { return {kOnlyReads, kAccept}; }
CommandTraits Of(const KeepStreamAlive&) { return {kOnlyReads, kAccept}; }
CommandTraits Of(const StreamWritten&) { return {kOnlyReads, kAccept}; }
CommandTraits Of(const CloseStream&) { return {kOnlyReads, kAccept}; }
CommandTraits Of(const Seek& c) { return {c.is_preview ? kOnlyReads : kChanges}; }
// A snapshot needs space because it keeps messages from being deleted.
CommandTraits Of(const CreateSnapshot& c) { return Creates(c.name.ToString()); }
CommandTraits Of(const UpdateSnapshot&) { return {kNeedsSpace}; }
CommandTraits Of(const GetSnapshot&) { return {kOnlyReads}; }
CommandTraits Of(const ListSnapshots&) { return {kOnlyReads}; }
CommandTraits Of(const DeleteSnapshot&) { return {kChanges}; }
CommandTraits Of(const CreateSchema& c) { return Creates(c.name.ToString()); }
CommandTraits Of(const GetSchema&) { return {kOnlyReads}; }
CommandTraits Of(const ListSchemas&) { return {kOnlyReads}; }
CommandTraits Of(const CommitSchema&) { return {kNeedsSpace}; }
CommandTraits Of(const RollbackSchema&) { return {kNeedsSpace}; }
CommandTraits Of(const DeleteSchemaRevision&) { return {kChanges}; }
CommandTraits Of(const DeleteSchema&) { return {kChanges}; }
CommandTraits Of(const GetMessagePolicy&) { return {kOnlyReads}; }
CommandTraits Of(const SetMessagePolicy&) { return {kNeedsSpace}; }
CommandTraits Of(const CollectMessageStats&) { return {kOnlyReads}; }
CommandTraits Of(const PeekMessages&) { return {kOnlyReads}; }
CommandTraits Of(const ExplainSubscription&) { return {kOnlyReads}; }
CommandTraits Of(const ExplainTopic&) { return {kOnlyReads}; }
CommandTraits Of(const TailMessages&) { return {kOnlyReads}; }
CommandTraits Of(const RedriveMessages&) { return {kNeedsSpace}; }
CommandTraits Of(const DeleteMessages&) { return {kChanges}; }
CommandTraits Of(const EraseMessages&) { return {kChanges}; }
CommandTraits Of(const SetAsideMessages&) { return {kNeedsSpace}; }
CommandTraits Of(const RetryMessages&) { return {kChanges}; }
CommandTraits Of(const ListResourceNames&) { return {kOnlyReads}; }
CommandTraits Of(const ExemptFromExpiration&) { return {kChanges}; }

// --- Jobs ---
CommandTraits Of(const CreateJob& c) { return Creates(c.name); }
CommandTraits Of(const UpdateJob&) { return {kNeedsSpace}; }
CommandTraits Of(const GetJob&) { return {kOnlyReads}; }
CommandTraits Of(const DeleteJob&) { return {kChanges}; }
CommandTraits Of(const SetJobPaused&) { return {kChanges}; }
CommandTraits Of(const RunJob&) { return {kChanges}; }
CommandTraits Of(const ListJobs&) { return {kOnlyReads}; }
CommandTraits Of(const SetDeclaredJobs&) { return {kChanges}; }

// --- All three ---
CommandTraits Of(const LookAhead&) { return {kOnlyReads}; }

CommandTraits Of(const MessageCommand& command) {
  return std::visit([](const auto& c) { return Of(c); },
                    static_cast<const AnyMessageCommand&>(command));
}

CommandTraits Of(const JobCommand& command) {
  return std::visit([](const auto& c) { return Of(c); }, command);
}

}  // namespace

CommandTraits TraitsOf(const Command& command) {
  return std::visit([](const auto& c) { return Of(c); }, static_cast<const AnyCommand&>(command));
}

}  // namespace sluice::engine
