// SPDX-License-Identifier: Apache-2.0
#include "config/queue_list.h"

#include <string>
#include <utility>

#include "config/queue_settings.h"

namespace sluice::config {
namespace {

/// Reads one entry of the list; `path` is that of the entry: `queues[0]`.
class QueueReader {
 public:
  QueueReader(std::string path, YamlReader* reader, QueueDeclaration* queue)
      : path_(std::move(path)), reader_(*reader), queue_(*queue) {}

  void Read(const YAML::Node& entry) { ReadGroup(entry, path_); }

 private:
  /// The entry itself or a map in it, such as `rate_limits`.
  void ReadGroup(const YAML::Node& node, const std::string& group) {
    reader_.ReadMap(
        node, group,
        [&](const std::string& path, const YAML::Node& value, const FilePosition& position) {
          const std::string key = path.substr(path_.size() + 1);
          if (const QueueSetting* setting = FindQueueSetting(key)) {
            ReadSetting(*setting, path, value, position);
          } else if (IsQueueGroup(key)) {
            ReadGroup(value, path);
          } else {
            reader_.AddUnknownKey(position, key, KeysOf(QueueSettings()));
          }
        });
  }

  void ReadSetting(const QueueSetting& setting, const std::string& path, const YAML::Node& value,
                   const FilePosition& position) {
    if (setting.sets.empty()) return;
    const FilePosition value_position = reader_.PositionOf(value.Mark());
    if (const auto earlier = queue_.positions.find(setting.sets);
        earlier != queue_.positions.end()) {
      return reader_.AddError(position, fmt::format("{}: {} is already set at {}", path,
                                                    setting.sets, earlier->second.ToString()));
    }
    const std::optional<std::string> text =
        setting.type == nullptr ? reader_.ReadScalar(value, path, setting.value_form)
                                : reader_.ReadResource(value, *setting.type, path);
    if (!text.has_value()) return;
    if (const Status status = setting.set(queue_, *text); !status.ok()) {
      return reader_.AddError(value_position, fmt::format("{}: {}", path, Message(status)));
    }
    queue_.positions.emplace(setting.sets, value_position);
  }

  const std::string path_;
  YamlReader& reader_;
  QueueDeclaration& queue_;
};

}  // namespace

std::vector<QueueDeclaration> ReadQueueList(const YAML::Node& list, YamlReader* reader) {
  std::vector<QueueDeclaration> queues;
  if (list.IsNull()) return queues;
  if (!list.IsSequence()) {
    reader->AddError(reader->PositionOf(list.Mark()),
                     "queues: must be a list, each entry beginning with \"- name:\"");
    return queues;
  }
  std::map<QueueName, FilePosition> names;
  std::size_t index = 0;
  for (const auto& entry : list) {
    const std::string path = fmt::format("queues[{}]", index++);
    QueueDeclaration queue;
    queue.position = reader->PositionOf(entry.Mark());
    QueueReader(path, reader, &queue).Read(entry);
    if (!queue.positions.contains("name")) {
      if (entry.IsMap()) {
        reader->AddError(queue.position, path + ".name: required, but missing or invalid");
      }
      continue;
    }
    const auto [earlier, is_new] = names.emplace(queue.name, queue.position);
    if (!is_new) {
      reader->AddError(queue.position,
                       fmt::format("{}.name: {} is already declared at {}", path,
                                   queue.name.ToString(), earlier->second.ToString()));
      continue;
    }
    FinishQueue(&queue, [&](std::string_view key, const std::string& text) {
      reader->AddError(queue.positions.find(key)->second,
                       fmt::format("{}.{}: {}", path, key, text));
    });
    queues.push_back(std::move(queue));
  }
  return queues;
}

}  // namespace sluice::config
