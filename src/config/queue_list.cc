// SPDX-License-Identifier: Apache-2.0
#include "config/queue_list.h"

#include <cstddef>
#include <utility>

#include "config/app_engine_defaults.h"
#include "config/key_text.h"
#include "config/queue_settings.h"
#include "sluice/time.h"

namespace sluice::config {
namespace {

/// Reads the keys of one entry; `path` is that of the entry: `queues[0]`.
class QueueReader {
 public:
  QueueReader(std::string path, bool is_app_engine, YamlReader* reader, NoteCollector* notes,
              QueueDraft* draft)
      : path_(std::move(path)),
        is_app_engine_(is_app_engine),
        reader_(*reader),
        notes_(*notes),
        draft_(*draft) {}

  void Read(const YAML::Node& entry) {
    ReadGroup(entry, path_);
    if (entry.IsMap() && !has_name_key_) {
      reader_.AddError(draft_.queue.position, path_ + ".name: required");
    }
  }

  [[nodiscard]] bool is_pull() const { return is_pull_; }

 private:
  /// The entry itself or a map in it, such as `rate_limits`.
  void ReadGroup(const YAML::Node& node, const std::string& group) {
    reader_.ReadMap(
        node, group,
        [&](const std::string& path, const YAML::Node& value, const FilePosition& position) {
          const std::string key = path.substr(path_.size() + 1);
          if (const QueueSetting* setting = FindQueueSetting(key)) {
            ReadSetting(*setting, path, value, position);
          } else if (!IsQueueGroup(key)) {
            AddUnknownKey(key, position);
          } else if (!value.IsNull()) {  // all its keys may be commented out
            ReadGroup(value, path);
          }
        });
  }

  void AddUnknownKey(const std::string& key, const FilePosition& position) {
    std::vector<std::string_view> known = KeysOf(QueueSettings());
    const std::vector<std::string_view> synonyms = KeysOf(QueueSynonyms());
    known.insert(is_app_engine_ ? known.begin() : known.end(), synonyms.begin(), synonyms.end());
    if (NearestKey(key, known) == kQueueNameKey) has_name_key_ = true;
    reader_.AddUnknownKey(position, key, known);
  }

  void ReadSetting(const QueueSetting& setting, const std::string& path, const YAML::Node& value,
                   const FilePosition& position) {
    if (setting.key == kQueueNameKey) {
      has_name_key_ = true;
    } else if (is_app_engine_ && value.IsNull()) {
      return;  // App Engine treats it as omitted
    }
    if (!setting.warning.empty()) notes_.AddIgnored(position, std::string(setting.warning));
    if (setting.sets.empty()) return;
    auto& positions = draft_.queue.positions;
    if (const auto earlier = positions.find(setting.sets); earlier != positions.end()) {
      return reader_.AddError(position, fmt::format("{}: {} is already set at {}", path,
                                                    setting.sets, earlier->second.ToString()));
    }
    const std::optional<std::string> text = ReadText(setting, path, value);
    if (!text.has_value()) return;
    const FilePosition value_position = reader_.PositionOf(value.Mark());
    if (is_app_engine_ && setting.key == "mode" && (*text == "pull" || *text == "PULL")) {
      is_pull_ = true;
    } else if (const Status status = setting.set(draft_, *text); !status.ok()) {
      return reader_.AddError(value_position, fmt::format("{}: {}", path, Message(status)));
    }
    positions.emplace(setting.sets, value_position);
    draft_.queue.origin.source += fmt::format("{}={}\n", setting.key, *text);
  }

  /// What the `set` of the setting takes; nothing after an error.
  std::optional<std::string> ReadText(const QueueSetting& setting, const std::string& path,
                                      const YAML::Node& value) {
    if (setting.type != nullptr) return reader_.ReadResource(value, *setting.type, path);
    if (setting.kind != OptionKind::kList || !value.IsSequence()) {
      return reader_.ReadScalar(value, path, setting.value_form);
    }
    std::string text;
    for (const auto& item : value) {
      const std::optional<std::string> part = reader_.ReadScalar(item, path, setting.value_form);
      if (!part.has_value()) return std::nullopt;
      text += text.empty() ? *part : "," + *part;
    }
    return text;
  }

  const std::string path_;
  const bool is_app_engine_;
  YamlReader& reader_;
  NoteCollector& notes_;
  QueueDraft& draft_;
  bool has_name_key_ = false;  // also if it is invalid or mistyped, which is reported there
  bool is_pull_ = false;
};

}  // namespace

void QueueListReader::Read(std::string_view key, const YAML::Node& list,
                           const FilePosition& position) {
  const bool is_app_engine = key == kAppEngineQueuesKey;
  if (is_app_engine) app_engine_list_ = position;
  if (list.IsNull()) return;
  if (!list.IsSequence()) {
    return reader_.AddError(
        reader_.PositionOf(list.Mark()),
        fmt::format("{}: must be a list; begin each entry with a line such as \"- name: orders\"",
                    key));
  }
  std::size_t index = 0;
  for (const auto& entry : list) {
    ReadEntry(entry, fmt::format("{}[{}]", key, index++), is_app_engine);
  }
}

void QueueListReader::ReadEntry(const YAML::Node& entry, const std::string& path,
                                bool is_app_engine) {
  QueueDraft draft{&options_, {}};
  QueueDeclaration& queue = draft.queue;
  queue.position = reader_.PositionOf(entry.Mark());
  notes_.BeginEntry(queue.position);
  const std::size_t errors_before = reader_.error_count();
  QueueReader keys(path, is_app_engine, &reader_, &notes_, &draft);
  keys.Read(entry);
  if (!queue.positions.contains(kQueueNameKey)) return;
  if (const auto [earlier, is_new] = names_.emplace(queue.name, queue.position); !is_new) {
    return reader_.AddError(queue.position,
                            fmt::format("{}.name: {} is already declared at {}", path,
                                        queue.name.ToString(), earlier->second.ToString()));
  }
  if (keys.is_pull()) {  // the application's push queues are useful without it
    return notes_.AddIgnored(
        queue.position,
        fmt::format("the pull queue {} is not created: only push queues are supported",
                    queue.name.queue_id));
  }
  const auto refuse = [&](std::string_view rule, const FilePosition& position, Status refusal) {
    const Status status = options_.limits.compatibility.Refuse(rule, std::move(refusal));
    if (!status.ok()) reader_.AddError(position, std::string(Message(status)));
  };
  const bool has_rate = queue.settings.max_dispatches_per_second.has_value();
  if (is_app_engine && !has_rate && reader_.error_count() == errors_before) {
    refuse("queue-yaml-rate", queue.position,
           InvalidArgument("{}.rate: required for a push queue", path));
  }
  FinishQueue(&queue, [&](std::string_view key, const std::string& text) {
    reader_.AddError(queue.PositionOf(key), fmt::format("{}.{}: {}", path, key, text));
  });
  if (draft.preset != nullptr) AddPresetSettings(*draft.preset, &queue);
  notes_.AddUnknownHeaders(queue.PositionOf("http_target"), queue.header_overrides());
  queue.always_resumes = resumes_;
  if (resumes_) queue.origin.source += "resumes\n";
  if (is_app_engine) AddAppEngineDefaults(options_.limits, resumes_, &queue);
  const Duration retry_duration = queue.settings.max_retry_duration.value_or(absl::ZeroDuration());
  if (retry_duration % absl::Seconds(1) != absl::ZeroDuration()) {
    constexpr std::string_view kKey = "retry_config.max_retry_duration";
    refuse("fractional-retry-duration", queue.PositionOf(kKey),
           InvalidArgument("{}.{}: must be a whole number of seconds", path, kKey));
  }
  queues_.push_back(std::move(queue));
}

std::vector<QueueDeclaration> QueueListReader::Finish() {
  if (!app_engine_list_.has_value()) return std::move(queues_);
  QueueDeclaration queue;
  queue.name = {{options_.project, options_.location}, "default"};
  queue.position = *app_engine_list_;
  queue.is_implied = true;
  AddAppEngineDefaults(options_.limits, /*resumes=*/false, &queue);
  if (!names_.contains(queue.name)) queues_.push_back(std::move(queue));
  return std::move(queues_);
}

}  // namespace sluice::config
