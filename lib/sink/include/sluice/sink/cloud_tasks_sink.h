// SPDX-License-Identifier: Apache-2.0
#pragma once

// The entry point of the library: a sink that writes records as tasks to Cloud Tasks or Sluice.
//
//   auto target = HttpTarget::To(url).WithBody([](const Order& order) { return order.Json(); });
//   auto builder = CloudTasksSink<Order>::Builder().queue(queue).serializer(target);
//   SLUICE_ASSIGN_OR_RETURN(auto sink, builder.Build());
//   SLUICE_ASSIGN_OR_RETURN(auto writer, sink.Open());
//   for (const Order& order : orders) SLUICE_RETURN_IF_ERROR(writer.Write(order));
//   return writer.Close();
//
// A stream processor, or a program that needs exactly-once delivery, uses OpenWriter instead, and
// is then the sink's "host". An error "fails the job" if the host must restart from its last
// checkpoint (its saved state) because of it. host.h explains what a host provides.
//
// Threading: a sink is a plain value. All writers of a sink and of its copies share the serializer,
// the resolver and the functions that you pass in, and call them on their own threads. These
// objects must therefore be thread-safe if writers run on several threads.
// Failure: `Build` returns an error for the first invalid setting.

#include <concepts>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sluice/sink/client.h"
#include "sluice/sink/destination_resolver.h"
#include "sluice/sink/eager_writer.h"
#include "sluice/sink/serializer.h"
#include "sluice/sink/sink_settings.h"
#include "sluice/sink/staged/staged_committer.h"
#include "sluice/sink/staged/staged_writer.h"
#include "sluice/sink/task_writer.h"

namespace sluice::sink {

/// A configured sink for records of type `T`. It opens nothing until a writer or committer is
/// opened.
template <typename T>
class CloudTasksSink {
 public:
  class Builder;
  /// A function that returns the deduplication key of a record. The task's name is derived from the
  /// key, so the queue rejects a second task with the same key while it remembers the name. A
  /// missing or empty key fails the job.
  using TaskIdExtractor = std::function<StatusOr<std::optional<std::string>>(const T&)>;

  [[nodiscard]] const SinkSettings& settings() const { return settings_; }
  /// Returns the queue to which all records go, or null if a custom resolver chooses the queue.
  [[nodiscard]] const QueueDestination* fixed_queue() const { return resolver_->fixed_queue(); }
  [[nodiscard]] std::vector<LineageDataset> Lineage() const {
    return DescribeLineage(fixed_queue());
  }
  [[nodiscard]] std::unique_ptr<RecordMapper> NewMapper() const {
    return std::make_unique<Mapper>(resolver_, serializer_, extractor_);
  }

  /// Opens a writer that has its own connection, and delivers at least once.
  /// Errors: FAILED_PRECONDITION if the sink uses exactly-once delivery.
  template <typename = void>  // so that an explicit instantiation of the class needs no MakeClient
  [[nodiscard]] StatusOr<TaskWriter<T>> Open() const {
    return Open(MakeClient(settings_));
  }
  [[nodiscard]] StatusOr<TaskWriter<T>> Open(const SinkClient& client) const {
    if (client.is_google) SLUICE_RETURN_IF_ERROR(serializer_->CheckForGoogle());
    SLUICE_ASSIGN_OR_RETURN(auto writer, HostedWriter::Open(settings_, NewMapper(), client));
    return TaskWriter<T>(std::move(writer));
  }

  /// Opens a writer for a host. With at-least-once delivery, the writer creates tasks through
  /// `client`, which is usually MakeClient(settings()). With exactly-once delivery, the writer
  /// makes no calls: it only prepares (stages) the tasks, and a committer creates them later.
  /// While there are no records, call SinkWriter::Poll, which sends retries and the tasks that wait
  /// for their key.
  [[nodiscard]] StatusOr<std::unique_ptr<SinkWriter>> OpenWriter(const HostServices& host,
                                                                 const SinkClient& client) const {
    if (client.is_google) SLUICE_RETURN_IF_ERROR(serializer_->CheckForGoogle());
    if (settings_.guarantee == DeliveryGuarantee::kExactlyOnce) {
      return OpenStagedWriter({.mapper = NewMapper(),
                               .handler = settings_.make_handler(),
                               .options = StagedOptionsOrDefault(),
                               .host = host,
                               .is_google = client.is_google});
    }
    return OpenEagerWriter({.mapper = NewMapper(),
                            .handler = settings_.make_handler(),
                            .make_creator = client.make_creator,
                            .options = settings_.writer_options,
                            .host = host,
                            .hooks = {.keeps_order = client.keeps_order}});
  }

  /// Opens the committer, which creates the tasks that an exactly-once writer has staged. It first
  /// checks that the queue keeps task names long enough, unless the options turn this check off or
  /// the service is an emulator.
  /// Requires: `host` does not share its mailbox or its metric group with the writer.
  /// Errors: FAILED_PRECONDITION if the sink uses at-least-once delivery; any error from checking
  /// the queue or opening the client (see OpenStagedCommitter).
  [[nodiscard]] StatusOr<std::unique_ptr<SinkCommitter>> OpenCommitter(
      const HostServices& host, const SinkClient& client) const {
    if (settings_.guarantee != DeliveryGuarantee::kExactlyOnce) {
      return FailedPrecondition("only exactly-once delivery has a committer");
    }
    return OpenStagedCommitter({.queue = *fixed_queue(),
                                .writer = settings_.writer_options,
                                .staged = StagedOptionsOrDefault(),
                                .keeps_order = client.keeps_order},
                               client.make_reader, client.make_creator, host);
  }

  /// Wraps a record for SinkWriter::Write, which does not know the record's type. `record` must
  /// outlive that call.
  [[nodiscard]] static AnyRecord Erase(const T& record, const WriteContext& context = {}) {
    return {.value = &record, .context = context};
  }

 private:
  class Mapper final : public RecordMapper {
   public:
    Mapper(std::shared_ptr<DestinationResolver<T>> resolver,
           std::shared_ptr<TaskSerializer<T>> serializer, TaskIdExtractor extractor)
        : resolver_(std::move(resolver)),
          serializer_(std::move(serializer)),
          extractor_(std::move(extractor)) {}
    [[nodiscard]] Status Open(const HandlerContext& context) override {
      return serializer_->Open(context);
    }
    [[nodiscard]] StatusOr<const QueueDestination*> Resolve(const AnyRecord& record) override {
      return resolver_->Resolve(Typed(record), record.context);
    }
    [[nodiscard]] StatusOr<bool> Serialize(const AnyRecord& record,
                                           google::cloud::tasks::v2::Task& task) override {
      return serializer_->Serialize(Typed(record), task);
    }
    [[nodiscard]] bool has_task_ids() const override { return extractor_ != nullptr; }
    [[nodiscard]] StatusOr<std::optional<std::string>> TaskKey(const AnyRecord& record) override {
      return extractor_(Typed(record));
    }
    [[nodiscard]] const QueueDestination* fixed_queue() const override {
      return resolver_->fixed_queue();
    }

   private:
    static const T& Typed(const AnyRecord& record) { return *static_cast<const T*>(record.value); }
    std::shared_ptr<DestinationResolver<T>> resolver_;
    std::shared_ptr<TaskSerializer<T>> serializer_;
    TaskIdExtractor extractor_;
  };

  CloudTasksSink() = default;

  [[nodiscard]] StagedOptions StagedOptionsOrDefault() const {
    return settings_.staged_options.value_or(StagedOptions());
  }

  SinkSettings settings_;
  std::shared_ptr<DestinationResolver<T>> resolver_;
  std::shared_ptr<TaskSerializer<T>> serializer_;
  TaskIdExtractor extractor_;
};

/// Collects the settings of a sink. A serializer and a queue (or a resolver) are required.
template <typename T>
class CloudTasksSink<T>::Builder {
 public:
  /// Sends all records to `queue`. This function and `destination_resolver` replace each other, so
  /// the last call wins.
  Builder& queue(QueueDestination queue) {
    sink_.resolver_ = std::make_shared<FixedDestination<T>>(std::move(queue));
    return *this;
  }
  Builder& destination_resolver(std::shared_ptr<DestinationResolver<T>> resolver) {
    Require(resolver != nullptr, "destination_resolver");
    sink_.resolver_ = std::move(resolver);
    return *this;
  }
  Builder& serializer(std::shared_ptr<TaskSerializer<T>> serializer) {
    Require(serializer != nullptr, "serializer");
    sink_.serializer_ = std::move(serializer);
    return *this;
  }
  /// Takes a serializer by value, such as the result of HttpTarget::WithBody.
  template <std::derived_from<TaskSerializer<T>> Schema>
  Builder& serializer(Schema schema) {
    return serializer(std::make_shared<Schema>(std::move(schema)));
  }
  /// Names each task after a key of its record, so that the queue rejects duplicates. Without an
  /// extractor, tasks are unnamed with at-least-once delivery, and get random names with
  /// exactly-once delivery.
  Builder& task_id_extractor(TaskIdExtractor extractor) {
    Require(extractor != nullptr, "task_id_extractor");
    sink_.extractor_ = std::move(extractor);
    return *this;
  }
  Builder& writer_options(WriterOptions options) {
    sink_.settings_.writer_options = std::move(options);
    return *this;
  }
  Builder& staged_options(StagedOptions options) {
    sink_.settings_.staged_options = std::move(options);
    return *this;
  }
  Builder& delivery_guarantee(DeliveryGuarantee guarantee) {
    sink_.settings_.guarantee = guarantee;
    return *this;
  }
  Builder& failed_task_handler(HandlerFactory make_handler) {
    Require(make_handler != nullptr, "failed_task_handler");
    if (make_handler) sink_.settings_.make_handler = std::move(make_handler);
    return *this;
  }
  /// Sets the path of a service account key. The file is not read until a writer or committer needs
  /// it.
  Builder& service_account_key_file(std::string path) {
    error_.Update(CheckKeyFilePath(path));
    sink_.settings_.service_account_key_file = std::move(path);
    return *this;
  }
  Builder& emulator_endpoint(std::string_view host_port) {
    const auto parsed = Endpoint::Parse("emulator_endpoint", host_port);
    error_.Update(parsed.status());
    if (parsed.ok()) sink_.settings_.emulator_endpoint = *parsed;
    return *this;
  }
  /// Sets the address of the service, such as a Sluice server, as `host:port` or a URL. The
  /// connection is plaintext unless the address begins with https:// or is one of Google's. This
  /// function and `tls_endpoint` replace each other, so the last call wins.
  Builder& endpoint(std::string_view host_port) {
    return SetEndpoint("endpoint", host_port,
                       {.address = {}, .is_tls = false, .tls_root_file = ""});
  }
  /// Works like `endpoint`, but always uses TLS. The client trusts the certificates in the PEM file
  /// `root_file`, or the system's certificates if `root_file` is empty.
  Builder& tls_endpoint(std::string_view host_port, std::string root_file = "") {
    return SetEndpoint("tls_endpoint", host_port,
                       {.address = {}, .is_tls = true, .tls_root_file = std::move(root_file)});
  }

  [[nodiscard]] StatusOr<CloudTasksSink> Build() const {
    SLUICE_RETURN_IF_ERROR(error_);
    if (sink_.serializer_ == nullptr) return FailedPrecondition("a serializer must be set");
    if (sink_.resolver_ == nullptr) {
      return FailedPrecondition("a queue or a destination_resolver must be set");
    }
    SLUICE_RETURN_IF_ERROR(CheckFixedQueue(sink_.resolver_->fixed_queue()));
    SLUICE_RETURN_IF_ERROR(
        CheckSettings(sink_.settings_, sink_.resolver_->fixed_queue() != nullptr));
    return sink_;
  }

 private:
  void Require(bool is_set, std::string_view name) {
    if (!is_set) error_.Update(InvalidArgument("{} must not be null", name));
  }
  Builder& SetEndpoint(std::string_view setting, std::string_view host_port,
                       ServiceEndpoint endpoint) {
    auto parsed = Endpoint::Parse(setting, host_port);
    error_.Update(parsed.status());
    if (!parsed.ok()) return *this;
    endpoint.address = *std::move(parsed);
    sink_.settings_.endpoint = std::move(endpoint);
    return *this;
  }

  CloudTasksSink sink_;
  Status error_;
};

}  // namespace sluice::sink
