// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/dry_checks.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "env/posix/file_system.h"
#include "kafka/properties.h"
#include "postgres/login.h"
#include "sink_runner/options/sink_settings.h"
#include "sink_runner/run/checkpoint_store.h"
#include "sink_runner/run/dead_letter_file.h"
#include "sink_runner/sources/file_source.h"
#include "sluice/gcp/channel_pool.h"
#include "sluice/sink/client.h"

namespace sluice::sink_runner {
namespace {

/// Checks that a run could write to `path`, or create it. `key` is the option that names it.
Status CheckWritable(std::string_view key, const std::string& path, bool is_folder) {
  const auto can_access = [](const std::string& name, int mode) {
    return ::faccessat(AT_FDCWD, name.c_str(), mode, AT_EACCESS) == 0;
  };
  // The dot is found only in a folder.
  if (can_access(is_folder ? path + "/." : path, R_OK | W_OK)) return {};
  const bool can_be_created = errno == ENOENT && (is_folder || !path.ends_with('/'));
  const std::string name = path.substr(0, path.find_last_not_of('/') + 1);
  if (can_be_created && can_access(env::ParentPath(name) + "/.", W_OK)) return {};
  return FailedPrecondition("{} {} cannot be written: {}", key, path,
                            std::generic_category().message(errno));
}

/// A run creates its checkpoint directory before it opens its dead-letter file.
bool IsInNewCheckpointDir(const std::string& path, const std::string& dir) {
  std::error_code error;
  const auto folder = [&error](const std::string& name) {
    return std::filesystem::absolute(name + "/.", error).lexically_normal();
  };
  return !dir.empty() && !std::filesystem::exists(dir, error) &&
         folder(env::ParentPath(path)) == folder(dir);
}

Status CheckCheckpoints(const RunnerOptions& options) {
  const std::string& dir = options.checkpoint_dir;
  SLUICE_RETURN_IF_ERROR(CheckWritable("checkpoint-dir", dir, /*is_folder=*/true));
  if (std::error_code error; !std::filesystem::exists(dir, error)) return {};
  env::PosixFileSystem files;
  const StatusOr<std::optional<Checkpoint>> latest = CheckpointStore::Peek(files, dir);
  if (absl::IsNotFound(latest.status())) return {};  // a running sink has just replaced it
  SLUICE_RETURN_IF_ERROR(latest.status());
  // Beside the checkpoint of a stream, the files can only be samples.
  if (!*latest || (*latest)->is_unused() || IsJobOfStream((*latest)->job, options.queue)) return {};
  SLUICE_RETURN_IF_ERROR(CheckJob(**latest, JobName(options.queue, options.from)));
  SLUICE_ASSIGN_OR_RETURN(const auto source, FileSource::Make(options.from, options.input,
                                                              [](std::string_view /*warning*/) {}));
  return source->Seek((*latest)->source);
}

/// A client reads its files when it is made, and connects only for its first call. Google's default
/// credentials are left out, because they may have to come from a server.
Status CheckClients(const RunnerOptions& options) {
  SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
  if (!sink::UsesGoogle(settings) || settings.service_account_key_file) {
    SLUICE_RETURN_IF_ERROR(sink::MakeClient(settings).make_creator().status());
  }
  const sink::ServiceLocation& messages = options.messages_at;
  const gcp::ServiceAddress address = gcp::AddressOf({.host_port = messages.endpoint,
                                                      .is_tls = messages.is_tls,
                                                      .tls_root_file = messages.tls_root_file,
                                                      .key_file = messages.key_file},
                                                     gcp::kPubSubTarget);
  if (address.credentials.kind != gcp::Credentials::Kind::kApplicationDefault) {
    SLUICE_RETURN_IF_ERROR(gcp::ChannelPool::Make(address, 1).status());
  }
  SLUICE_RETURN_IF_ERROR(
      kafka::ReadProperties(options.kafka.properties_file, kafka::Access::kRead).status());
  if (options.postgres.url.empty()) return {};
  return postgres::CheckLogin({options.postgres.url, options.postgres.password_file, "postgres.url",
                               "postgres.password-file"});
}

}  // namespace

Status CheckFilesOfRun(const RunnerOptions& options) {
  if (!options.checkpoint_dir.empty()) SLUICE_RETURN_IF_ERROR(CheckCheckpoints(options));
  const std::string& path = options.dead_letter_file;
  if (!path.empty() && !IsInNewCheckpointDir(path, options.checkpoint_dir)) {
    SLUICE_RETURN_IF_ERROR(CheckDeadLetterFile(path));
    SLUICE_RETURN_IF_ERROR(CheckWritable("dead-letter-file", path, /*is_folder=*/false));
  }
  return CheckClients(options);
}

StatusOr<std::unique_ptr<TaskRehearsal>> TaskRehearsal::Make(const RunnerOptions& options,
                                                             const env::Warnings::Receiver& warn) {
  SLUICE_ASSIGN_OR_RETURN(sink::QueueDestination queue,
                          sink::QueueDestination::Parse(options.queue));
  SLUICE_ASSIGN_OR_RETURN(TaskBuilder builder, TaskBuilder::Make(options, warn));
  std::unique_ptr<TaskRehearsal> self(new TaskRehearsal(std::move(queue), std::move(builder)));
  if (!options.sink_options.is_exactly_once()) return self;
  SLUICE_ASSIGN_OR_RETURN(const SinkEnvironment environment, RealSinkEnvironment(options, warn));
  SLUICE_ASSIGN_OR_RETURN(self->stager_,
                          OpenTaskStager(options, environment, self->writer_metrics_.get()));
  return self;
}

StatusOr<RecordTask> TaskRehearsal::Try(Record record) {
  StatusOr<RecordTask> task = builder_.Try(std::move(record));
  if (!task.ok() || stager_ == nullptr) return task;
  TaskTemplate::Task copy = task->task;
  SLUICE_RETURN_IF_ERROR(stager_->WriteTask(queue_, copy, task->key, {}));
  SLUICE_RETURN_IF_ERROR(stager_->PrepareCommit().status());  // discards it
  return task;
}

}  // namespace sluice::sink_runner
