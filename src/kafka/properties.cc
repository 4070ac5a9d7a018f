// SPDX-License-Identifier: Apache-2.0
#include "kafka/properties.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/text.h"
#include "env/posix/file_system.h"
#include "env/text_file.h"
#include "kafka/library.h"

namespace sluice::kafka {
namespace {

constexpr std::uint64_t kFileBytesMax = 1 << 20;

constexpr auto kConnectionPrefixes =
    std::to_array<std::string_view>({"security.", "ssl.", "enable.ssl.", "sasl.", "socket.",
                                     "broker.address.", "connections.", "client.id"});

/// What to write instead of the properties that begin with `prefix`.
struct JavaProperty {
  std::string_view prefix;
  std::string_view instead;
};
constexpr auto kJavaProperties = std::to_array<JavaProperty>({
    {"sasl.jaas.", "sasl.username and sasl.password"},
    {"sasl.client.callback.", "sasl.username and sasl.password"},
    {"sasl.login.", "sasl.username and sasl.password"},
    {"ssl.truststore.", "ssl.ca.location with a PEM file"},
    {"ssl.keystore.type", "ssl.keystore.location with a PKCS #12 file"},
    {"ssl.keystore.key", "ssl.key.location with a PEM file"},
    {"ssl.keystore.certificate.", "ssl.certificate.location with a PEM file"},
});

/// Other text may be a part of a secret that has slipped into a line of its own.
bool LooksLikeName(std::string_view text) {
  if (text == "acks" || text == "retries" || text == "debug") return true;
  return text.find('.') != std::string_view::npos &&
         std::ranges::all_of(text, [](char c) { return c == '.' || (c >= 'a' && c <= 'z'); });
}

Status CheckName(std::string_view name, Access access) {
  for (const auto& [prefix, instead] : kJavaProperties) {
    if (!name.starts_with(prefix)) continue;
    return InvalidArgument("{} is a property of the Java client; use {}", name, instead);
  }
  if (name == "bootstrap.servers" || name == "metadata.broker.list") {
    return InvalidArgument("remove {}: the brokers are given beside the topic", name);
  }
  if (IsForProducers(name)) {
    if (access == Access::kReadAndWrite) return {};
    return InvalidArgument("remove {}: the topic is only read", name);
  }
  const auto begins = [name](std::string_view prefix) { return name.starts_with(prefix); };
  if (std::ranges::any_of(kConnectionPrefixes, begins)) return {};
  return InvalidArgument(
      "remove {}: the file says how to connect (security.protocol, ssl.*, sasl.*, socket.*); "
      "Sluice sets the rest, since its guarantees depend on it",
      name);
}

Status CheckValue(const std::string& name, const std::string& value) {
  if (value.empty()) return InvalidArgument("{} has no value", name);
  const Configuration trial(rd_kafka_conf_new());
  ErrorText error{};  // may quote the value
  const auto result =
      rd_kafka_conf_set(trial.get(), name.c_str(), value.c_str(), error.data(), error.size());
  if (result == RD_KAFKA_CONF_OK) return {};
  if (result == RD_KAFKA_CONF_UNKNOWN || absl::StrContains(error.data(), "in this build")) {
    return InvalidArgument("this librdkafka ({}) has no property {}", rd_kafka_version_str(), name);
  }
  return InvalidArgument("{} does not take this value; quotes and comments count as part of it",
                         name);
}

Status AddLine(std::string_view line, Access access, Properties* properties) {
  if (line.empty() || line.starts_with('#') || line.starts_with('!')) return {};
  const std::size_t equals = line.find('=');
  std::string name(Trimmed(line.substr(0, equals)));
  if (equals == std::string_view::npos || !LooksLikeName(name)) {
    return InvalidArgument("the line is not NAME=VALUE with the name of a property");
  }
  const std::string value(Trimmed(line.substr(equals + 1)));
  SLUICE_RETURN_IF_ERROR(CheckName(name, access));
  SLUICE_RETURN_IF_ERROR(CheckValue(name, value));
  if (name == "sasl.mechanisms") name = "sasl.mechanism";
  if (name == "compression.codec") name = "compression.type";
  if (!properties->emplace(name, value).second) return InvalidArgument("{} is given twice", name);
  return {};
}

/// librdkafka would ignore what does not fit the protocol, and connect without it.
Status CheckProtocol(const Properties& properties) {
  const auto lower = [&properties](std::string_view name) {
    const auto found = properties.find(name);
    return found == properties.end() ? std::string() : absl::AsciiStrToLower(found->second);
  };
  const std::string protocol = lower("security.protocol");
  for (const auto& [name, value] : properties) {
    if (name.starts_with("sasl.") && !protocol.starts_with("sasl")) {
      return InvalidArgument("{} needs security.protocol=SASL_SSL or SASL_PLAINTEXT", name);
    }
    if (absl::StrContains(name, "ssl.") && !protocol.ends_with("ssl")) {
      return InvalidArgument("{} needs security.protocol=SSL or SASL_SSL", name);
    }
  }
  const std::string mechanism = lower("sasl.mechanism");
  if (!protocol.starts_with("sasl") || mechanism == "plain" || mechanism == "scram-sha-256" ||
      mechanism == "scram-sha-512" || mechanism == "gssapi" ||
      (mechanism == "oauthbearer" && lower("sasl.oauthbearer.method") == "oidc")) {
    return {};
  }
  return InvalidArgument(
      "sasl.mechanism must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, GSSAPI, or OAUTHBEARER with "
      "sasl.oauthbearer.method=oidc");
}

}  // namespace

bool IsForProducers(std::string_view name) { return name.starts_with("compression."); }

StatusOr<Properties> ParseProperties(std::string_view path, std::string_view text, Access access) {
  SLUICE_RETURN_IF_ERROR(LoadLibrary());
  Properties properties;
  for (std::size_t begin = 0, number = 1; begin < text.size(); ++number) {
    const auto line = text.substr(begin, text.find('\n', begin) - begin);
    const Status added = AddLine(Trimmed(line), access, &properties);
    if (!added.ok()) return InvalidArgument("{}:{}: {}", path, number, Message(added));
    begin += line.size() + 1;
  }
  const Status checked = CheckProtocol(properties);
  if (!checked.ok()) return InvalidArgument("{}: {}", path, Message(checked));
  return properties;
}

StatusOr<Properties> ReadProperties(const std::string& path, Access access) {
  if (path.empty()) return Properties();
  env::PosixFileSystem files;
  const StatusOr<std::string> text = env::ReadTextFile(files, path, kFileBytesMax);
  if (!text.ok()) return InvalidArgument("the properties for Kafka: {}", Message(text.status()));
  return ParseProperties(path, *text, access);
}

}  // namespace sluice::kafka
