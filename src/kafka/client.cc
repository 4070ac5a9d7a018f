// SPDX-License-Identifier: Apache-2.0
#include "kafka/client.h"

#include <chrono>
#include <future>
#include <thread>
#include <utility>

#include "env/posix/ca_bundle.h"
#include "sluice/env/system.h"

namespace sluice::kafka {
namespace {

constexpr std::chrono::milliseconds kEndWaitMax{500};

Properties Defaults(const TopicAddress& address) {
  return {
      {"bootstrap.servers", address.brokers},
      {"client.id", "sluice"},
      {"allow.auto.create.topics", "false"},
      {"log_level", "4"},  // warnings
      {"log.thread.name", "false"},
      {"socket.nagle.disable", "true"},
      {"socket.keepalive.enable", "true"},
      {"reconnect.backoff.ms", "50"},
      {"reconnect.backoff.max.ms", "1000"},
      // The brokers name a dead leader until its session ends. Only this refresh finds the next.
      {"topic.metadata.refresh.interval.ms", "1000"},
      {"topic.metadata.refresh.fast.interval.ms", "50"},
      {"metadata.max.age.ms", "900000"},           // would follow the interval
      {"topic.metadata.propagation.max.ms", "0"},  // Suspicion does the waiting
  };
}

/// Names the system's CA bundle, unless the user has chosen certificates.
void TrustSystem(Properties* properties) {
  const env::CaLocation location = env::FindCaCertificates();
  // OpenSSL reads the variables itself.
  if (location.is_from_environment || location.file == nullptr) return;
  if (!properties->contains("ssl.ca.pem"))
    properties->try_emplace("ssl.ca.location", location.file);
}

void AddWarning(env::Warnings& warnings, std::string_view text) {
  warnings.Add(fmt::format("Kafka: {}", text), env::SteadyClock().Now());
}

void OnLog(const rd_kafka_t* handle, int /*level*/, const char* /*facility*/, const char* text) {
  if (handle != nullptr) AddWarning(*static_cast<env::Warnings*>(rd_kafka_opaque(handle)), text);
}

void OnEvent(rd_kafka_t* /*handle*/, void* options) {
  static_cast<ClientOptions*>(options)->on_event();
}

}  // namespace

StatusOr<std::unique_ptr<Client>> Client::Make(rd_kafka_type_t type, ClientOptions options,
                                               Properties fixed) {
  SLUICE_RETURN_IF_ERROR(LoadLibrary());
  Properties all = std::move(fixed);
  all.merge(options.properties);
  all.merge(Defaults(options.address));
  if (all.contains("security.protocol")) TrustSystem(&all);
  Configuration configuration(rd_kafka_conf_new());
  ErrorText error{};
  for (const auto& [name, value] : all) {
    if (type != RD_KAFKA_PRODUCER && IsForProducers(name)) continue;
    if (rd_kafka_conf_set(configuration.get(), name.c_str(), value.c_str(), error.data(),
                          error.size()) != RD_KAFKA_CONF_OK) {
      return InvalidArgument("librdkafka {} refuses the property {}", rd_kafka_version_str(), name);
    }
  }
  rd_kafka_conf_set_events(configuration.get(), RD_KAFKA_EVENT_DR | RD_KAFKA_EVENT_ERROR);
  rd_kafka_conf_set_opaque(configuration.get(), options.warnings.get());
  rd_kafka_conf_set_log_cb(configuration.get(), OnLog);
  rd_kafka_conf_t* const given = configuration.release();
  rd_kafka_t* const handle = rd_kafka_new(type, given, error.data(), error.size());
  if (handle == nullptr) {
    configuration.reset(given);  // only a success takes it
    return InvalidArgument("the properties for Kafka: {}", error.data());
  }
  return std::unique_ptr<Client>(new Client(std::move(options), handle));
}

Client::Client(ClientOptions options, rd_kafka_t* handle)
    : options_(std::move(options)),
      handle_(handle),
      topic_(rd_kafka_topic_new(handle, options_.address.topic.c_str(), nullptr)),
      queue_(rd_kafka_queue_get_main(handle)) {
  SLUICE_CHECK(topic_ != nullptr, "the name of the topic was checked");
  if (options_.on_event) rd_kafka_queue_cb_event_enable(queue(), OnEvent, &options_);
}

Client::~Client() {
  options_.warnings->Close();
  rd_kafka_queue_cb_event_enable(queue(), nullptr, nullptr);
  queue_.reset();
  topic_.reset();
  // librdkafka joins its threads, and one of them may be waiting for a name server. They log until
  // they end.
  std::promise<void> end;
  const std::future<void> ended = end.get_future();
  std::thread([handle = std::move(handle_), warnings = options_.warnings,
               end = std::move(end)]() mutable {
    handle.reset();
    warnings.reset();
    end.set_value_at_thread_exit();
  }).detach();
  ended.wait_for(kEndWaitMax);
}

Event Client::Poll(Duration wait) const {
  return Event(rd_kafka_queue_poll(queue(), Milliseconds(wait)));
}

void Client::Warn(std::string_view text) const { AddWarning(*options_.warnings, text); }

Status Client::Denied(std::string_view operation) const {
  return FailedPrecondition(
      "the brokers deny access to the topic {}: allow this user the operation {} on it",
      address().topic, operation);
}

}  // namespace sluice::kafka
