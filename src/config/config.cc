// SPDX-License-Identifier: Apache-2.0
#include "config/config.h"

#include <optional>
#include <set>
#include <utility>

#include "base/text_encoding.h"
#include "config/access_bindings.h"
#include "config/option_table.h"
#include "config/queue_list.h"
#include "config/queue_settings.h"
#include "config/yaml_reader.h"
#include "google/pubsub/v1/pubsub.pb.h"
#include "google/pubsub/v1/schema.pb.h"

namespace sluice::config {
namespace {

namespace pubsub = google::pubsub::v1;

constexpr std::string_view kQueuesKey = "queues";
constexpr std::string_view kSchemasKey = "schemas";
constexpr std::string_view kTopicsKey = "topics";
constexpr std::string_view kSubscriptionsKey = "subscriptions";

/// Fills a Config from the tree of a file.
class ConfigReader {
 public:
  ConfigReader(YamlReader* reader, Config* config) : reader_(*reader), config_(*config) {}

  void Read(const YAML::Node& root) {
    if (root.IsNull()) return;  // an empty file declares nothing
    reader_.ReadMap(
        root, "",
        [&](const std::string& key, const YAML::Node& node, const FilePosition& position) {
          MessagingDeclarations& messaging = config_.messaging;
          if (key == kQueuesKey) {
            config_.queues = ReadQueueList(node, &reader_);
          } else if (key == kSchemasKey) {
            ReadResources(node, kSchemasKey, *pubsub::Schema::descriptor(), &ReadSchema,
                          &messaging.schemas);
          } else if (key == kTopicsKey) {
            ReadResources(node, kTopicsKey, *pubsub::Topic::descriptor(), &ReadTopic,
                          &messaging.topics);
          } else if (key == kSubscriptionsKey) {
            ReadResources(node, kSubscriptionsKey, *pubsub::Subscription::descriptor(),
                          &ReadSubscription, &messaging.subscriptions);
          } else {
            ReadOption(key, node, position);
          }
        });
  }

 private:
  void ReadOption(const std::string& key, const YAML::Node& node, const FilePosition& position) {
    if (key == kAccessBindingsKey) {
      config_.bindings = ReadAccessBindings(node, &reader_);
      return;
    }
    const Option* option = FindOption(key);
    if (option == nullptr && HasGroup(Options(), key)) {
      return reader_.ReadMap(
          node, key,
          [&](const std::string& inner, const YAML::Node& value,
              const FilePosition& inner_position) { ReadOption(inner, value, inner_position); });
    }
    if (option == nullptr) return AddUnknownKey(key, position);
    if (!option->is_in_file) {
      return reader_.AddError(position, fmt::format("{}: only as {} or {}, not in the file", key,
                                                    FlagName(*option), EnvironmentName(*option)));
    }
    std::optional<std::string> value = ReadValue(*option, node, key);
    if (!value.has_value()) return;
    ServerOptions scratch;
    const FilePosition value_position = reader_.PositionOf(node.Mark());
    if (const Status status = option->set(scratch, *value); !status.ok()) {
      return reader_.AddError(value_position, fmt::format("{}: {}", key, Message(status)));
    }
    config_.settings.push_back({key, *std::move(value), value_position});
  }

  void AddUnknownKey(const std::string& key, const FilePosition& position) {
    if (FindQueueSetting(key) != nullptr || IsQueueGroup(key)) {
      return reader_.AddError(position,
                              fmt::format("{}: belongs in an entry of queues, topics "
                                          "or subscriptions, which are lists: \"- name:\"",
                                          key));
    }
    std::vector<std::string_view> known = {kQueuesKey, kSchemasKey, kTopicsKey, kSubscriptionsKey,
                                           kAccessBindingsKey};
    for (const Option& option : Options()) {
      if (option.is_in_file) known.push_back(option.key);
    }
    reader_.AddUnknownKey(position, key, known);
  }

  /// The text that the option's `set` parses; nothing after an error.
  std::optional<std::string> ReadValue(const Option& option, const YAML::Node& node,
                                       const std::string& key) {
    if (option.kind != OptionKind::kList || !node.IsSequence()) {
      return reader_.ReadScalar(node, key, option.value_form);
    }
    std::string list;
    for (const auto& item : node) {
      const std::optional<std::string> text = reader_.ReadScalar(item, key, option.value_form);
      if (!text.has_value()) return std::nullopt;
      if (text->empty()) {  // it could yield an empty list, which may allow everything
        reader_.AddError(reader_.PositionOf(item.Mark()),
                         fmt::format("{}: an entry is empty", key));
        return std::nullopt;
      }
      if (!list.empty()) list += ',';
      list += *text;
    }
    return list;
  }

  template <typename Declaration>
  void ReadResources(const YAML::Node& node, std::string_view list,
                     const google::protobuf::Descriptor& type,
                     StatusOr<Declaration> (*read)(std::string_view),
                     std::vector<Declaration>* declared) {
    if (node.IsNull()) return;
    if (!node.IsSequence()) {
      return reader_.AddError(
          reader_.PositionOf(node.Mark()),
          fmt::format("{}: must be a list, each entry beginning with \"- name:\"", list));
    }
    std::set<std::string> names;
    std::size_t index = 0;
    for (const auto& item : node) {
      const std::string path = fmt::format("{}[{}]", list, index++);
      const std::optional<std::string> json = reader_.ReadResource(item, type, path);
      if (!json.has_value()) continue;
      const FilePosition position = reader_.PositionOf(item.Mark());
      StatusOr<Declaration> declaration = read(*json);
      if (!declaration.ok()) {
        reader_.AddError(position, fmt::format("{}: {}", path, Message(declaration.status())));
      } else if (!names.insert(declaration->name.ToString()).second) {
        reader_.AddError(position, fmt::format("{}.name: {} is already declared", path,
                                               declaration->name.ToString()));
      } else {
        declared->push_back(*std::move(declaration));
      }
    }
  }

  YamlReader& reader_;
  Config& config_;
};

}  // namespace

StatusOr<Config> ParseConfig(std::string_view text, std::string_view file_name) {
  if (text.size() > kConfigBytesMax) {
    return InvalidArgument("{}: {} bytes; a configuration file has at most {}", file_name,
                           text.size(), kConfigBytesMax);
  }
  const StatusOr<std::string> yaml = TextFileToUtf8(text);
  if (!yaml.ok()) return InvalidArgument("{}: {}", file_name, Message(yaml.status()));
  if (const std::optional<std::size_t> line = FirstInvalidUtf8Line(*yaml)) {
    return InvalidArgument("{}:{}: not UTF-8; save the file as UTF-8", file_name, *line);
  }
  Config config;
  YamlReader reader(file_name);
  SLUICE_RETURN_IF_ERROR(reader.Read(
      *yaml, [&](const YAML::Node& root) { ConfigReader(&reader, &config).Read(root); }));
  return config;
}

Status ApplySettings(const Config& config, ServerOptions* options) {
  for (const FileSetting& setting : config.settings) {
    const Option* option = FindOption(setting.key);
    SLUICE_CHECK(option != nullptr, "a parsed setting has an option");
    if (const Status status = option->set(*options, setting.value); !status.ok()) {
      return InvalidArgument("{}: {}: {}", setting.position.ToString(), setting.key,
                             Message(status));
    }
  }
  return {};
}

Status CheckQueues(const Config& config, const core::TaskLimits& limits) {
  std::string errors;
  const auto check = [&](const QueueDeclaration& queue, const auto& value, std::string_view path,
                         auto max, std::string_view limit) {
    if (!value.has_value() || *value <= max) return;
    errors += fmt::format("{}{}: {} of {}: {} is above {} {}", errors.empty() ? "" : "\n",
                          queue.positions.find(path)->second.ToString(), path,
                          queue.name.ToString(), *value, limit, max);
  };
  for (const QueueDeclaration& queue : config.queues) {
    check(queue, queue.settings.max_dispatches_per_second, "rate_limits.max_dispatches_per_second",
          limits.dispatches_per_second_max, "limits.dispatches_per_second_max");
    check(queue, queue.settings.max_concurrent_dispatches, "rate_limits.max_concurrent_dispatches",
          limits.concurrent_dispatches_max, "limits.concurrent_dispatches_max");
  }
  if (config.queues.size() > limits.queues_max) {
    errors += fmt::format("{}queues: {} declared, above limits.queues_max {}",
                          errors.empty() ? "" : "\n", config.queues.size(), limits.queues_max);
  }
  return errors.empty() ? Status() : InvalidArgument("{}", errors);
}

}  // namespace sluice::config
