// SPDX-License-Identifier: Apache-2.0
#include "blank.h"
#include "sluice/sink/pubsub_dead_letter_queue.h"
#include "sluice/sink/sink_settings.h"

namespace sluice::sink {

using Settings = PubSubDeadLetterSettings;

Settings::Builder& Settings::Builder::topic(std::string_view project, std::string_view topic) {
  error_.Update(CheckComponent("topic", "project", project));
  error_.Update(CheckComponent("topic", "topic id", topic));
  settings_.topic_ = fmt::format("projects/{}/topics/{}", project, topic);
  return *this;
}

Settings::Builder& Settings::Builder::service_account_key_file(std::string path) {
  error_.Update(CheckKeyFilePath(path));
  settings_.key_file_ = std::move(path);
  return *this;
}

Settings::Builder& Settings::Builder::emulator_endpoint(std::string_view host_port) {
  const auto parsed = Endpoint::Parse("emulator_endpoint", host_port);
  error_.Update(parsed.status());
  if (parsed.ok()) settings_.emulator_ = *parsed;
  return *this;
}

Settings::Builder& Settings::Builder::endpoint(std::string_view host_port) {
  return SetEndpoint("endpoint", host_port, false, "");
}

Settings::Builder& Settings::Builder::tls_endpoint(std::string_view host_port,
                                                   std::string root_file) {
  return SetEndpoint("tls_endpoint", host_port, true, std::move(root_file));
}

Settings::Builder& Settings::Builder::SetEndpoint(std::string_view setting,
                                                  std::string_view host_port, bool is_tls,
                                                  std::string root_file) {
  auto parsed = Endpoint::Parse(setting, host_port);
  error_.Update(parsed.status());
  if (parsed.ok()) settings_.endpoint_ = {*std::move(parsed), is_tls, std::move(root_file)};
  return *this;
}

Settings::Builder& Settings::Builder::max_in_flight_messages(int value) {
  if (value < -1) {
    error_.Update(InvalidArgument("max_in_flight_messages must be at least -1, not {}", value));
  }
  settings_.max_in_flight_ = value;
  return *this;
}

std::chrono::nanoseconds Settings::Builder::Timeout(std::string_view setting, TimeSpan value) {
  if (!value.fits()) {
    error_.Update(InvalidArgument("{} must be at most 292 years", setting));
  } else if (value.value().count() <= 0) {
    error_.Update(InvalidArgument("{} must be above 0 ns, not {}", setting, value.value().count()));
  }
  return value.value();
}

Settings::Builder& Settings::Builder::flush_timeout(TimeSpan value) {
  settings_.flush_timeout_ = Timeout("flush_timeout", value);
  return *this;
}

Settings::Builder& Settings::Builder::shutdown_timeout(TimeSpan value) {
  settings_.shutdown_timeout_ = Timeout("shutdown_timeout", value);
  return *this;
}

StatusOr<Settings> Settings::Builder::Build() const {
  SLUICE_RETURN_IF_ERROR(error_);
  if (settings_.topic_.empty()) return InvalidArgument("a topic must be set");
  SLUICE_RETURN_IF_ERROR(CheckPlace(settings_.emulator_, settings_.endpoint_, settings_.key_file_));
  return settings_;
}

}  // namespace sluice::sink
